import ReeveCore
import ReeveModel

/// Checks that orders stay within the limits, and that a provider only hears of durable decisions.
struct MachineOrders: Checker {
  static let invariant = "machines are ordered within the limits, and each order has its own key"
  private var table = PoolTable()
  /// The size of each order that was ever made, by key.
  private var orderSizesByKey: [String: Int] = [:]
  private var stopping: Set<String> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.poolChanged(let change)): return observe(change)
    case .left(.provider(let call)):
      switch call.operation {
      case .list: return []
      case .start(let count, let key):
        return orderSizesByKey[key] == count
          ? [] : ["\(count) machines are started with the key \(key) of no such order"]
      case .stop(let ids):
        return ids.filter { !stopping.contains($0) }.map { "machine \($0) is stopped without an entry" }
      }
    default: return []
    }
  }

  private mutating func observe(_ change: PoolChange) -> [String] {
    if case .machineSet(let machine) = change, machine.phase == .stopping { stopping.insert(machine.id) }
    guard case .orderSet(let machineOrder) = change, table.order(machineOrder.key) == nil else {
      table.apply(change)
      return []
    }
    table.apply(change)
    if orderSizesByKey.updateValue(machineOrder.count, forKey: machineOrder.key) != nil {
      return ["the key of \(machineOrder) is reused"]
    }
    guard let record = table[machineOrder.pool], !record.isRemoved else {
      return ["\(machineOrder) has no pool"]
    }
    return table.countedSize(of: record.pool) <= record.pool.machinesMax
      && table.countedSize <= table.limit.machines
      ? [] : ["\(machineOrder) exceeds a limit, with \(table.size) machines in the cluster"]
  }
}

/// Checks that a node isn't removed while its machine has a current attempt, or the only copy of the
/// outputs of an unfinished job.
struct Shrinking: Checker {
  static let invariant = "shrinking loses no work and no outputs"
  /// The attempts that have started on machines that still have their disk.
  private var attempts: [AttemptID: (agent: Int, job: JobID, hasOutputs: Bool)] = [:]
  private var succeededAttempts: Set<AttemptID> = []
  /// Agents whose outputs Reeve can't keep, because their machine is taken away.
  private var interruptedAgents: Set<Int> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .spawned(let agent, let spawn, _, _, _):
      attempts[spawn.attempt] = (agent, spawn.job, !spawn.template.outputs.isEmpty)
    case .nodeDied(let agent, wiped: true): attempts = attempts.filter { $0.value.agent != agent }
    case .interrupted(let agent): interruptedAgents.insert(agent)
    case .filesSaved(let agent, let running):
      for (attempt, trackedAttempt) in attempts
      where trackedAttempt.agent == agent && !running.contains(attempt) {
        attempts[attempt]?.hasOutputs = false
      }
    case .durable(.ended(let ends)):
      succeededAttempts.formUnion(ends.filter { $0.reason == .none }.map(\.attempt))
    case .durable(.nodeForgotten(let node)): return losses(with: ledger.nodeNames[node] ?? "", ledger)
    default: break
    }
    return []
  }

  private func losses(with node: String, _ ledger: ReferenceLedger) -> [String] {
    attempts.filter { "n\($0.value.agent)" == node }.sorted { $0.key < $1.key }.compactMap {
      attempt,
      trackedAttempt in
      if ledger.isCurrent(attempt) { return "node \(node) is removed with attempt \(attempt)" }
      let isUnfinished = TaskState.allCases.contains {
        !$0.isTerminal && ledger.count($0, of: trackedAttempt.job) > 0
      }
      guard trackedAttempt.hasOutputs, succeededAttempts.contains(attempt), isUnfinished,
        !interruptedAgents.contains(trackedAttempt.agent)
      else { return nil }
      return "node \(node) is removed with outputs of the unfinished job \(trackedAttempt.job)"
    }
  }
}
