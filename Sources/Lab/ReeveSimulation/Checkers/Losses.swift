import ReeveCore
import ReeveModel

/// Checks that a running attempt is lost only if its node was declared lost after the assignment.
struct Losses: Checker {
  static let invariant = "what runs is not given up while its node is there"
  private var agentsByRunningAttempt: [AttemptID: Int] = [:]
  /// The number of declarations at the time when each attempt was assigned.
  private var assignedAt: [AttemptID: Int] = [:]
  private var declaredAt: [String: Int] = [:]
  private var declarations = 0

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.assigned(_, let first, let tasks)):
      for offset in tasks.indices { assignedAt[first.advanced(by: offset)] = declarations }
    case .durable(.lost(let attempts, _)): return attempts.compactMap { hasNoCause($0.attempt) }
    case .durable(.gangAssigned(_, let first, let nodes)):
      for rank in nodes.indices { assignedAt[first.advanced(by: rank)] = declarations }
    case .durable(.membersEnded(let ends)): return ends.compactMap { hasNoCause($0.attempt) }
    case .declaredLost(let node, _, _, _):
      declarations += 1
      if let name = ledger.nodeNames[node] { declaredAt[name] = declarations }
    case .spawned(let agent, let spawn, _, _, _): agentsByRunningAttempt[spawn.attempt] = agent
    case .exited(_, let end): agentsByRunningAttempt[end.attempt] = nil
    case .nodeDied(let agent, _): agentsByRunningAttempt = agentsByRunningAttempt.filter { $0.value != agent }
    default: break
    }
    return []
  }

  private func hasNoCause(_ attempt: AttemptID) -> String? {
    guard let agent = agentsByRunningAttempt[attempt], let assigned = assignedAt[attempt] else { return nil }
    if let declared = declaredAt["n\(agent)"], declared > assigned { return nil }
    return "\(attempt) is given up, and runs on node \(agent), which nobody has taken for lost"
  }
}
