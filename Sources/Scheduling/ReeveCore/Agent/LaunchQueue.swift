import DequeModule
package import ReeveModel

/// Launches that wait for free resources, in the order of their arrival.
///
/// Each starts as soon as enough attempts have ended, without a round trip to the rack. Waiting launches have
/// no resources, and registrations don't contain them. The rack then sends them again.
package struct LaunchQueue: Sendable {
  private var queuedSpawns = Deque<QueuedSpawn>()

  private struct QueuedSpawn: Sendable {
    let spawn: AgentEffect.Spawn
    /// The time at which the launch returns to the rack.
    let due: Instant
  }

  package init() {}

  package var isEmpty: Bool { queuedSpawns.isEmpty }
  package var count: Int { queuedSpawns.count }
  /// The template of the first launch. No other launch may pass it.
  package var need: SharedTemplate? { queuedSpawns.first?.spawn.shared }
  package func has(_ attempt: AttemptID) -> Bool { queuedSpawns.contains { $0.spawn.attempt == attempt } }
  /// The time at which the first launch returns to the rack.
  package var nextDeadline: Instant? { queuedSpawns.first?.due }

  package mutating func append(_ spawn: AgentEffect.Spawn, until dueAt: Instant) {
    queuedSpawns.append(QueuedSpawn(spawn: spawn, due: dueAt))
  }

  package mutating func popFirst() -> AgentEffect.Spawn? { queuedSpawns.popFirst()?.spawn }

  /// Removes a launch.
  /// - Returns: its task. `nil`: it wasn't in the queue.
  package mutating func remove(_ attempt: AttemptID) -> TaskNumber? {
    guard let i = queuedSpawns.firstIndex(where: { $0.spawn.attempt == attempt }) else { return nil }
    return queuedSpawns.remove(at: i).spawn.task
  }

  /// Removes and returns the launches that have waited too long.
  package mutating func takeOverdue(at now: Instant) -> [TaskAttempt] {
    var overdue: [TaskAttempt] = []
    while let first = queuedSpawns.first, first.due <= now {
      overdue.append(TaskAttempt(attempt: first.spawn.attempt, task: first.spawn.task))
      queuedSpawns.removeFirst()
    }
    return overdue
  }

  package mutating func removeAll() { queuedSpawns.removeAll() }

  /// Removes and returns all launches.
  package mutating func takeAll() -> [TaskAttempt] {
    defer { queuedSpawns.removeAll() }
    return queuedSpawns.map { TaskAttempt(attempt: $0.spawn.attempt, task: $0.spawn.task) }
  }
}
