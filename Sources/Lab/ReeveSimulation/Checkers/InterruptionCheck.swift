import ReeveCore
import ReeveModel

/// Checks that an interrupted attempt costs its task nothing, and that it is over before the next one begins.
struct InterruptionCheck: Checker {
  static let invariant =
    "an interruption uses no retry, counts as no loss, and doesn't overlap the next attempt"
  private var agentsByRunningAttempt: [AttemptID: Int] = [:]
  /// The node of each attempt whose start is in the journal.
  private var nodesByAttempt: [AttemptID: NodeNumber] = [:]
  /// The names of the nodes whose interruption is in the journal.
  private var interruptedNodeNames: Set<String> = []
  private var declaredLost: Set<String> = []
  /// The tasks that were requeued after an interruption.
  private var requeuedTasks: Set<TaskNumber> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .spawned(let agent, let spawn, _, _, _): agentsByRunningAttempt[spawn.attempt] = agent
    case .exited(_, let end): agentsByRunningAttempt[end.attempt] = nil
    case .nodeDied(let agent, _): agentsByRunningAttempt = agentsByRunningAttempt.filter { $0.value != agent }
    case .declaredLost(let node, _, _, _): declaredLost.insert(ledger.nodeNames[node] ?? "")
    case .durable(let entry): return observe(entry, ledger)
    default: break
    }
    return []
  }

  func inspect(_ core: MasterCore, at now: Now) -> [String] {
    requeuedTasks.isEmpty ? [] : requeuedTasks.sorted().compactMap { costs(of: $0, in: core.state) }
  }

  private mutating func observe(_ entry: JournalEntry, _ ledger: ReferenceLedger) -> [String] {
    switch entry {
    case .started(let starts): for start in starts { nodesByAttempt[start.attempt] = start.node }
    case .poolChanged(.machineSet(let machine)):
      if machine.isInterrupted {
        interruptedNodeNames.insert(machine.node)
      } else {
        interruptedNodeNames.remove(machine.node)
      }
    case .lost(let attempts, _):
      // A gang can lose another node than its first one.
      return attempts.filter { ledger.gangs[$0.task] == nil }.filter {
        interruptedNodeNames.contains(nodesByAttempt[$0.attempt].flatMap { ledger.nodeNames[$0] } ?? "")
      }
      .map { "\($0.attempt) counts as lost, although its node was interrupted" }
    case .ended(let ends):
      requeuedTasks.subtract(ends.map(\.task))
      return ends.filter { $0.reason == .interrupted && ledger.task($0.task)?.template.onNodeLoss != .fail }
        .map { "task \($0.task) ends with its interrupted attempt" }
    case .retried(let retriedEnds):
      let ends = retriedEnds.filter { $0.reason == .interrupted }
      requeuedTasks.formUnion(ends.map(\.task).filter { ledger.task($0)?.template.onNodeLoss != .fail })
      return ends.compactMap { end in
        guard let agent = agentsByRunningAttempt[end.attempt], !declaredLost.contains("n\(agent)") else {
          return nil
        }
        return "task \(end.task) is requeued while \(end.attempt) runs on node \(agent)"
      }
    default: break
    }
    return []
  }

  /// Only the other attempts of a task can have used retries or counted as losses.
  private func costs(of task: TaskNumber, in state: ClusterState) -> String? {
    guard let retryState = state.retryStates[task] else { return nil }
    let uninterruptedAttempts =
      Int(retryState.attempts) - retryState.pastAttempts.count { $0.reason == .interrupted }
    guard Int(retryState.retries) + Int(retryState.losses) > uninterruptedAttempts else { return nil }
    return
      "task \(task) has \(retryState.retries) retries and \(retryState.losses) losses after \(uninterruptedAttempts) other attempts"
  }
}
