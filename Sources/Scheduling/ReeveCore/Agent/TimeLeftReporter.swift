import ReeveModel

/// Keeps the attribute `time-left` of a node that ends at a known time.
///
/// Each value holds until the next one is reported, so it is a little less than the real time.
struct TimeLeftReporter: Sendable {
  private let workEnd: Instant
  private(set) var attribute = NodeLifetime.attribute(.zero)
  /// When the next value is due. `nil`: no time is left.
  private(set) var nextDeadline: Instant?

  init(workEnd: Instant, at now: Instant) {
    self.workEnd = workEnd
    nextDeadline = now
    _ = update(at: now)
  }

  /// Lowers the value by one per cent, but at least by a second and at most by a minute.
  /// - Returns: whether a new value was due.
  mutating func update(at now: Instant) -> Bool {
    guard let dueAt = nextDeadline, dueAt <= now else { return false }
    let secondsLeft = (workEnd - now).microseconds / 1_000_000
    let step = min(60, max(1, secondsLeft / 100))
    attribute = NodeLifetime.attribute(.seconds(max(0, secondsLeft - step)))
    nextDeadline = secondsLeft > step ? now + .seconds(step) : nil
    return true
  }
}

extension AgentCore {
  /// Reports the remaining time of the node if that is due.
  mutating func reportTimeLeft(at now: Instant) {
    if identity.timeLeft?.update(at: now) == true { outbox.enqueue(attributes: identity.announced) }
  }
}
