import ReeveModel

/// Counts events in consecutive windows of equal length.
struct EventRate: Sendable {
  private let window: TimeSpan
  private var windowEnd = Instant(microseconds: 0)
  private var currentCount = 0
  private var previousCount = 0

  init(per window: TimeSpan = .milliseconds(100)) { self.window = window }

  mutating func add(_ ends: Int, at time: Instant) {
    advanceWindow(to: time)
    currentCount += ends
  }

  /// The number of events per window: the last full window or the current one, if that has more.
  func current(at time: Instant) -> Int {
    var rate = self
    rate.advanceWindow(to: time)
    return max(rate.previousCount, rate.currentCount)
  }

  private mutating func advanceWindow(to time: Instant) {
    guard time >= windowEnd else { return }
    previousCount = time < windowEnd + window ? currentCount : 0
    currentCount = 0
    windowEnd = time + window
  }
}
