import DequeModule
package import ReeveModel

/// Launches that wait for free resources, in the order of their arrival.
///
/// Each starts as soon as enough attempts have ended, without a round trip to the rack. Waiting launches have
/// no resources, and registrations don't contain them. The rack then sends them again.
package struct LaunchQueue: Sendable {
  private var waiting = Deque<QueuedSpawn>()

  private struct QueuedSpawn: Sendable {
    let spawn: AgentEffect.Spawn
    /// The time at which the launch returns to the rack.
    let due: Instant
  }

  package init() {}

  package var isEmpty: Bool { waiting.isEmpty }
  package var count: Int { waiting.count }
  /// The template of the first launch. No other launch may pass it.
  package var need: SharedTemplate? { waiting.first?.spawn.shared }
  package func has(_ attempt: AttemptID) -> Bool { waiting.contains { $0.spawn.attempt == attempt } }
  /// The time at which the first launch returns to the rack.
  package var nextDeadline: Instant? { waiting.first?.due }

  package mutating func append(_ spawn: AgentEffect.Spawn, until dueAt: Instant) {
    waiting.append(QueuedSpawn(spawn: spawn, due: dueAt))
  }

  package mutating func popFirst() -> AgentEffect.Spawn? { waiting.popFirst()?.spawn }

  /// Removes a launch.
  /// - Returns: its task. `nil`: it wasn't in the queue.
  package mutating func remove(_ attempt: AttemptID) -> TaskNumber? {
    guard let i = waiting.firstIndex(where: { $0.spawn.attempt == attempt }) else { return nil }
    return waiting.remove(at: i).spawn.task
  }

  /// Removes and returns the launches that have waited too long.
  package mutating func takeOverdue(at now: Instant) -> [TaskAttempt] {
    var overdue: [TaskAttempt] = []
    while let first = waiting.first, first.due <= now {
      overdue.append(TaskAttempt(attempt: first.spawn.attempt, task: first.spawn.task))
      waiting.removeFirst()
    }
    return overdue
  }

  package mutating func removeAll() { waiting.removeAll() }

  /// Removes and returns all launches.
  package mutating func takeAll() -> [TaskAttempt] {
    defer { waiting.removeAll() }
    return waiting.map { TaskAttempt(attempt: $0.spawn.attempt, task: $0.spawn.task) }
  }
}
