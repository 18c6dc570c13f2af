package import ReeveModel

/// Rate at which each node frees slots. Delay scheduling derives its waiting time from it.
///
/// Zaharia, Borthakur, Sen Sarma, Elmeleegy, Shenker and Stoica, "Delay Scheduling" (EuroSys 2010): a launch
/// that can't start near its data lets others go first for a while. The paper limits the number of skipped
/// turns. Here, the limit is a time: twice the mean interval between ends on the nodes with the data. If ends
/// are random, a slot becomes free in this time with a probability of 86 %.
///
/// A longer wait hardly saves transfers and leaves other nodes idle, because a launch that goes elsewhere
/// takes its data along for later ones. If not even one end is expected within the longest wait, the shortest
/// wait applies.
package struct SlotReleaseRates: Sendable {
  private var releaseRates: [ReleaseRate] = []

  private struct ReleaseRate: Sendable {
    var lastEnd: Instant?
    /// Smoothed interval between ends in microseconds. `nil`: fewer than two ends.
    var interval: Double?
  }

  /// Weight of the latest interval in the smoothed one.
  private static let smoothingWeight = 0.3
  /// Wait in mean intervals: -ln(1 - 0.86).
  private static let waitInMeanIntervals = 2.0
  /// Approximate duration of a fetch on a busy node, with lookup, connection and checksum.
  private static let typicalFetchTime = TimeSpan.milliseconds(200)

  package init() {}

  package mutating func ended(on node: Int, at now: Instant) {
    while releaseRates.count <= node { releaseRates.append(ReleaseRate()) }
    if let last = releaseRates[node].lastEnd {
      let interval = Double((now - last).microseconds)
      releaseRates[node].interval =
        releaseRates[node].interval.map { $0 + Self.smoothingWeight * (interval - $0) } ?? interval
    }
    releaseRates[node].lastEnd = now
  }

  /// Time to wait for a free slot on one of these nodes. If no rate is known: `longest`.
  package func wait(for nodes: some Sequence<Int>, atMost longest: TimeSpan, at now: Instant) -> TimeSpan {
    var rate = 0.0
    var isKnown = false
    for node in nodes {
      guard node < releaseRates.count, let interval = releaseRates[node].interval,
        let last = releaseRates[node].lastEnd
      else {
        continue
      }
      isKnown = true
      // If the last end is longer ago than usual, ends have become rarer.
      rate += 1 / max(1, interval, Double((now - last).microseconds))
    }
    guard isKnown else { return longest }
    guard 1 / rate <= Double(longest.microseconds) else { return min(longest, Self.typicalFetchTime) }
    return min(
      longest,
      max(Self.typicalFetchTime, .microseconds(Int64((Self.waitInMeanIntervals / rate).rounded())))
    )
  }
}
