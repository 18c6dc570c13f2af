import ReeveCore
import ReeveModel

/// Checks that no task starts on a node that has lost the files of one of its dependencies in a power cut.
struct LostFiles: Checker {
  static let invariant = "no task runs on files that a power cut has destroyed"
  /// The agent that has lost the files of each attempt.
  private var agentsByLostAttempt: [AttemptID: Int] = [:]
  /// The results of tasks in their current series, by their numbers.
  private var resultsByTask: [Int: TaskEnd] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .filesLost(let agent, let attempts): for attempt in attempts { agentsByLostAttempt[attempt] = agent }
    // A node without its disk can't report a power cut, and a forgotten one returns as a new node.
    case .nodeDied(let agent, wiped: true):
      agentsByLostAttempt = agentsByLostAttempt.filter { $0.value != agent }
    case .durable(.nodeForgotten(let node)): resultsByTask = resultsByTask.filter { $0.value.node != node }
    case .durable(.ended(let ends)): for end in ends { resultsByTask[end.task.index] = end }
    case .durable(.seriesBegan(let runs)):
      for task in ledger.tasks(in: runs) { resultsByTask[task.index] = nil }
    case .spawned(let agent, let spawn, _, _, _): return check(spawn, on: agent, ledger)
    default: break
    }
    return []
  }

  private func check(_ spawn: AgentEffect.Spawn, on agent: Int, _ ledger: ReferenceLedger) -> [String] {
    guard let task = ledger.task(spawn.task), ledger.isCurrent(spawn.attempt), !task.isEndOrdered else {
      return []
    }
    return task.edges.flatMap { edge in edge.wholeJob.flatMap { ledger.jobs[$0]?.tasks } ?? edge.targets }
      .filter { dependencyNumber in
        guard let end = resultsByTask[dependencyNumber], agentsByLostAttempt[end.attempt] == agent else {
          return false
        }
        let usesOutputs = task.readsData && !ledger.tasks[dependencyNumber - 1].template.outputs.isEmpty
        return end.reason.outcome != .cancelled && !usesOutputs
      }
      .map { "task \(spawn.task) starts on node \(agent), which has lost the files of task \($0)" }
  }
}
