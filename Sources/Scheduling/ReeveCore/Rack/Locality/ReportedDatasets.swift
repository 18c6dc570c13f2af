import OrderedCollections
import ReeveModel

/// Data sets that the master asked about, with the size last reported.
struct ReportedDatasets: Sendable {
  /// Bytes by data set, in the order of the requests. `nil`: not reported yet.
  private var reported: OrderedDictionary<String, Int64?> = [:]
  private var isAsked = false
  /// Maximum number of data sets. A master asks about fewer.
  private static let setsMax = 2_000

  mutating func ask(_ sets: [String]) {
    for set in sets {
      if reported.count == Self.setsMax { reported.removeFirst() }
      reported[set] = .some(nil)
    }
    isAsked = isAsked || !sets.isEmpty
  }

  /// Sizes to report: first answers, and changes since the last report.
  mutating func news(changed: Set<String>, _ bytes: (String) -> Int64) -> [HeldSet] {
    let candidates = isAsked ? Array(reported.keys) : changed.sorted()
    isAsked = false
    return candidates.compactMap { set in
      guard let last = reported[set] else { return nil }
      let now = bytes(set)
      guard last != now else { return nil }
      reported[set] = now
      return HeldSet(set, bytes: now)
    }
  }
}
