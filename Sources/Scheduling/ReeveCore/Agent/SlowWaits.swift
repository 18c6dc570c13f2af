import ReeveModel

/// The attempts that wait for a program of the node, such as a driver's clean-up or a prolog.
struct SlowWaits: Sendable {
  /// The instants at which the waits count as slow.
  private var becomesSlowAt: [AttemptID: Instant] = [:]
  private(set) var slow: Set<AttemptID> = []
  private var hasChanged = false

  /// Shorter waits aren't reported, because each task would cost two more reports.
  private static let slowAfter = TimeSpan.seconds(1)

  mutating func begin(_ attempt: AttemptID, at now: Instant) { becomesSlowAt[attempt] = now + Self.slowAfter }

  mutating func end(_ attempt: AttemptID) {
    guard !becomesSlowAt.isEmpty || !slow.isEmpty else { return }
    becomesSlowAt[attempt] = nil
    if slow.remove(attempt) != nil { hasChanged = true }
  }

  /// Notes that the rack knows of no waits.
  mutating func beginSession() { hasChanged = !slow.isEmpty }

  /// `nil`: there is nothing to report.
  var reportDue: Instant? { hasChanged ? Instant(microseconds: .min) : becomesSlowAt.values.min() }

  /// Updates `slow`.
  /// - Returns: whether it has changed since the last call.
  mutating func takeChange(at now: Instant) -> Bool {
    for (attempt, dueAt) in becomesSlowAt where dueAt <= now {
      (becomesSlowAt[attempt], hasChanged) = (nil, true)
      slow.insert(attempt)
    }
    defer { hasChanged = false }
    return hasChanged
  }
}
