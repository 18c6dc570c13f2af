import DequeModule
import ReeveModel

/// Shares over the last hour by name, as means per minute.
///
/// Values count as constant between two notes. So an idle master needs no timer.
struct ShareRecorder: Sendable {
  private var values: [String: SharePair] = [:]
  private var since: Instant?
  private var minutes = Deque<Minute>()

  private struct Minute: Sendable {
    let start: Instant
    /// Microseconds.
    var length: Int64 = 0
    /// Shares multiplied by microseconds.
    var sums: [String: SharePair] = [:]
  }

  private static let minute = TimeSpan.seconds(60)
  private static let minutesMax = 60
  private static let interval = TimeSpan.seconds(5)

  /// Whether the next note is due.
  func isDue(at now: Instant) -> Bool { since.map { $0 + Self.interval <= now } ?? true }

  /// Records the shares that apply from now on.
  mutating func recordShares(_ shares: [String: SharePair], at now: Instant) {
    advance(until: now)
    values = shares
  }

  private mutating func advance(until now: Instant) {
    // Only the last hour is kept.
    let hour = TimeSpan(microseconds: Self.minute.microseconds * Int64(Self.minutesMax))
    var time = max(since ?? now, now - hour)
    while time < now {
      if minutes.last.map({ $0.start + Self.minute <= time }) ?? true { minutes.append(Minute(start: time)) }
      let last = minutes.count - 1
      let span = min(now, minutes[last].start + Self.minute) - time
      minutes[last].length += span.microseconds
      for (name, pair) in values {
        minutes[last].sums[name, default: SharePair()].share += pair.share * Double(span.microseconds)
        minutes[last].sums[name, default: SharePair()].fairShare += pair.fairShare * Double(span.microseconds)
      }
      time = time + span
    }
    minutes.removeFirst(max(0, minutes.count - Self.minutesMax))
    since = now
  }

  func history(of name: String, at now: Instant) -> ShareHistory {
    var current = self
    current.advance(until: now)
    let sums = current.minutes.map { $0.sums[name] ?? SharePair() }
    let total = sums.reduce(SharePair()) {
      SharePair(share: $0.share + $1.share, fairShare: $0.fairShare + $1.fairShare)
    }
    let length = current.minutes.reduce(0) { $0 + $1.length }
    return ShareHistory(
      mean: total.over(length),
      minutes: zip(sums, current.minutes).map { $0.over($1.length) }
    )
  }
}

extension SharePair {
  fileprivate func over(_ microseconds: Int64) -> SharePair {
    let length = Double(max(1, microseconds))
    return SharePair(share: share / length, fairShare: fairShare / length)
  }
}
