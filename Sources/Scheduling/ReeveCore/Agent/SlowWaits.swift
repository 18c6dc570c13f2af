import ReeveModel

/// The attempts that wait for one cause, such as a driver's clean-up or a prolog.
struct SlowWaits: Sendable {
  /// The instants at which the waits count as slow.
  private var becomesSlowAt: [AttemptID: Instant] = [:]
  private(set) var slow: Set<AttemptID> = []
  private var hasChanged = false

  /// Shorter waits aren't reported, because each task would cost two more reports.
  private static let slowAfter = TimeSpan.seconds(1)

  /// Does nothing if the attempt already waits.
  mutating func begin(_ attempt: AttemptID, at now: Instant) {
    guard becomesSlowAt[attempt] == nil, !slow.contains(attempt) else { return }
    becomesSlowAt[attempt] = now + Self.slowAfter
  }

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
      becomesSlowAt[attempt] = nil
      hasChanged = true
      slow.insert(attempt)
    }
    defer { hasChanged = false }
    return hasChanged
  }
}

extension AgentCore {
  /// All waits that the rack must know, sorted. `nil`: they haven't changed.
  mutating func takeWaits(at now: Instant) -> [AttemptWait]? {
    let changes = [
      files.imageStaging.takeChange(), files.cleanUps.takeChange(at: now),
      files.inputWaits.takeChange(at: now),
      hooks?.waits.takeChange(at: now) == true,
    ]
    guard changes.contains(true) else { return nil }
    var waits = (files.imageStaging.attempts + files.cleanUps.slow).map { AttemptWait($0, for: .driver) }
    waits += files.inputWaits.slow.map { AttemptWait($0, for: .inputs) }
    waits += (hooks?.waits.slow ?? []).map { AttemptWait($0, for: .hook) }
    return waits.sorted { ($0.attempt, $0.cause.rawValue) < ($1.attempt, $1.cause.rawValue) }
  }
}
