/// A token bucket in the form of one time (generic cell rate algorithm).
package struct RateLimit: Sendable {
  /// The time at which all costs so far are paid off.
  package private(set) var paidOff = Instant(microseconds: 0)
  private let burst: TimeSpan

  /// - Parameter burst: The costs that are admitted at once after a pause.
  package init(burst: TimeSpan) { self.burst = burst }

  /// The time from which the costs so far are within the burst.
  package var debtEnd: Instant { paidOff - burst }

  /// Adds a cost if it fits now.
  /// - Returns: `nil` if it fits, otherwise the time until it does.
  package mutating func admit(_ cost: TimeSpan, at now: Instant) -> TimeSpan? {
    let end = max(paidOff, now) + cost
    guard end <= now + burst else { return end - (now + burst) }
    paidOff = end
    return nil
  }

  /// Adds a cost in any case.
  /// - Returns: The time to wait for it. Debts beyond `longest` are dropped.
  package mutating func charge(_ cost: TimeSpan, at now: Instant, longest: TimeSpan) -> TimeSpan {
    paidOff = min(max(paidOff, now) + cost, now + burst + longest)
    return max(.zero, paidOff - (now + burst))
  }
}
