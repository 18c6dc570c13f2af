import ReeveCore
import ReeveModel

/// Checks that the journaled result of an attempt is the true end of its process.
struct TrueEnds: Checker {
  static let invariant = "an end on record is the end of that very attempt"
  private var ends: [AttemptID: TaskEnd] = [:]
  private var agentsBySpawnedAttempt: [AttemptID: Int] = [:]
  private var interruptedAgents: Set<Int> = []
  /// The results that each agent still keeps, and those that it kept when its machine died.
  private var keptResults: [Int: Set<AttemptID>] = [:]
  private var strandedResults: Set<AttemptID> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .exited(let agent, let end) = event {
      ends[end.attempt] = end
      keptResults[agent, default: []].insert(end.attempt)
    }
    if case .forgotten(let agent, let attempt) = event { keptResults[agent]?.remove(attempt) }
    if case .nodeDied(let agent, _) = event { strandedResults.formUnion(keptResults[agent] ?? []) }
    if case .spawned(let agent, let spawn, _, _, _) = event { agentsBySpawnedAttempt[spawn.attempt] = agent }
    if case .interrupted(let agent) = event { interruptedAgents.insert(agent) }
    let recorded: [TaskEnd] =
      switch event {
      case .durable(.ended(let ends)): ends.filter { ledger.gangs[$0.task] == nil }
      case .durable(.membersEnded(let ends)):
        ends.filter {
          $0.started != .none && $0.reason != .interrupted && agentsBySpawnedAttempt[$0.attempt] != nil
        }
      default: []
      }
    return recorded.compactMap { end in
      switch end.reason {
      case .cancelled, .jobStopped, .nodeLost, .dependencyFailed, .notNeeded: return nil
      case .interrupted where wasLostAfterNotice(end.attempt): return nil
      case .dataMissing
      where ends[end.attempt]?.reason == FailureReason.none
        && ledger.task(end.task).map(ledger.mayRejectRepeat) == true:
        return nil
      case .dataMissing, .dataUnavailable:
        // The inputs never arrived, so the attempt can't have started.
        return agentsBySpawnedAttempt[end.attempt] != nil
          ? "task \(end.task) ends with \(end.reason), and \(end.attempt) was begun" : nil
      default: break
      }
      guard let earlierEnd = ends[end.attempt] else {
        return "task \(end.task) ends with \(end.reason), and \(end.attempt) has not ended on any node"
      }
      guard earlierEnd.reason == end.reason, earlierEnd.status == end.status, earlierEnd.task == end.task
      else {
        return
          "\(end.attempt) ended with \(earlierEnd.reason), \(earlierEnd.status); on record with \(end.reason), \(end.status)"
      }
      return nil
    }
  }

  /// Whether an attempt or its result went down with a machine whose end was announced. That is part of the interruption.
  private func wasLostAfterNotice(_ attempt: AttemptID) -> Bool {
    guard let agent = agentsBySpawnedAttempt[attempt], interruptedAgents.contains(agent) else { return false }
    guard let reason = ends[attempt]?.reason else { return true }
    return reason == .nodeLost || reason == .exitUnknown || strandedResults.contains(attempt)
  }
}
