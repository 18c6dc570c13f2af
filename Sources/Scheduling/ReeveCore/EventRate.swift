import ReeveModel

/// Counts events in consecutive windows of equal length.
struct EventRate: Sendable {
  private let window: TimeSpan
  private var windowEnd = Instant(microseconds: 0)
  private var now = 0
  private var previousCount = 0

  init(per window: TimeSpan = .milliseconds(100)) { self.window = window }

  mutating func add(_ ends: Int, at time: Instant) {
    roll(to: time)
    now += ends
  }

  /// The number of events per window: the last full window or the current one, if that has more.
  mutating func current(at time: Instant) -> Int {
    roll(to: time)
    return max(previousCount, now)
  }

  private mutating func roll(to time: Instant) {
    guard time >= windowEnd else { return }
    previousCount = time < windowEnd + window ? now : 0
    now = 0
    windowEnd = time + window
  }
}
