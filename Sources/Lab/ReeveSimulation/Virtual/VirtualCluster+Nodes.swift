import ReeveCore
import ReeveModel

// Performs the effects of agents: starts, kills and fetches.
extension VirtualCluster {
  /// Creates an agent whose address is its index.
  static func agent(of node: NodeBlueprint, index: Int, at now: Now) -> AgentCore {
    AgentCore(
      name: "node-\(index)",
      address: "\(index)",
      incarnation: UInt64(index) + 1,
      total: node.resources,
      attributes: node.attributes,
      units: node.units,
      data: node.files.map { HeldData($0, isCopy: false) },
      at: now
    )
  }

  /// - Returns: whether any agent had a turn.
  func runAgents() -> Bool {
    let dueAgents = agents.deliverEvents(at: time.boot)
    for node in dueAgents {
      for effect in agents.runTurn(of: node, at: time) { perform(effect, on: node) }
    }
    return !dueAgents.isEmpty
  }

  func endDueAttempts() {
    while let dueAt = plannedEnds.nextTime, dueAt <= time.boot,
      let attempt = plannedEnds.popFirst()?.happening
    {
      end(attempt, reason: .none)
    }
  }

  private func perform(_ effect: AgentEffect, on node: Int) {
    switch effect {
    case .state(let session, let registration):
      rackSchedulers.send(.nodeConnected(session, registration), to: nodes[node].rack, at: time.boot)
    case .report(let session, let report):
      let number = NodeNumber(UInt32(node) + 1)
      rackSchedulers.send(.nodeReported(session, number, report), to: nodes[node].rack, at: time.boot)
    case .spawn(let spawns): for spawn in spawns { start(spawn, on: node) }
    case .kill(let attempt, let reason, _): end(attempt, reason: reason)
    case .fetch(let item, let address):
      guard let source = Int(address) else { preconditionFailure("no node has the address \(address)") }
      let transfer = ObservedTransfer(item: item, source: source, target: node)
      transfers.append(transfer)
      agents.send(.fetched(item), to: node, at: time.boot + transferTime(transfer))
    case .disconnect(_, let reason): preconditionFailure("node \(node) has left its rack: \(reason)")
    default: break
    }
  }

  private func start(_ spawn: AgentEffect.Spawn, on node: Int) {
    let attempt = ObservedAttempt(spawn: spawn, node: node, start: now)
    runningIndices[spawn.attempt] = attempts.count
    attempts.append(attempt)
    agents.send(.started(spawn.attempt, time.wall), to: node, at: time.boot)
    if spawn.runsCommand, let span = runTime(spawn) {
      plannedEnds.schedule(spawn.attempt, at: time.boot + span)
    }
    onAttempt?(attempt)
  }

  /// Ends an attempt if it still runs. A killed attempt obeys SIGTERM at once.
  private func end(_ id: AttemptID, reason: FailureReason) {
    guard let index = runningIndices.removeValue(forKey: id) else { return }
    attempts[index].end = now
    attempts[index].reason = reason
    let attempt = attempts[index]
    let isKilled = reason != .none
    let result = TaskEnd(
      attempt: id,
      task: attempt.spawn.task,
      reason: reason,
      status: isKilled ? -15 : 0,
      started: WallTime(microseconds: time.wall.microseconds - now.microseconds + attempt.start.microseconds),
      ended: time.wall,
      detail: isKilled ? TaskEnd.Detail() : nil
    )
    if !isKilled, !frameworks.contains(where: { $0.id == attempt.spawn.job }) { unfinished -= 1 }
    lastProgress = max(lastProgress, now)
    agents.send(.ended(result), to: attempt.node, at: time.boot)
    onAttempt?(attempt)
  }
}
