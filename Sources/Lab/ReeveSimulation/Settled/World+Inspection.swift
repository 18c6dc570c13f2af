import ReeveCore
import ReeveModel

/// The checks of scheduling decisions, with the commands of the master that they depend on.
struct SchedulingChecks: Sendable {
  var idleNodes = IdleNodeCheck()
  var preemptions = PreemptionCheck()
  var passing = PassingCheck()
  var gangs = GangProgressCheck()
  var shapes: [ShapeNumber: Shape] = [:]
  var closedNodes: [SessionNumber: [NodeNumber]] = [:]
}

// Compares the decisions of a settled cluster with the true state of its machines.
extension World {
  private static var inspectionInterval: TimeSpan { .seconds(1) }

  mutating func inspect() {
    queue.schedule(.inspection, at: now + Self.inspectionInterval)
    guard let cluster = settledCluster else {
      scheduling.idleNodes = IdleNodeCheck()
      scheduling.gangs = GangProgressCheck()
      return noteCommand()
    }
    let time = clock(of: .master)
    var core = master.core
    let idle = scheduling.idleNodes.inspect(cluster, &invariants.tally) {
      cluster.ledger.selector(at: $0).flatMap { core.explanation(of: $0, at: time) }
    }
    // A dropped grant also leaves its node idle. That finding would end the world before the one under test.
    if let idle, !isPlanted(.dropsGrants) { reportViolation(IdleNodeCheck.invariant, idle) }
    if let violations = scheduling.preemptions.inspect(cluster, &invariants.tally) {
      reportViolation(violations.invariant, violations.sentence)
    }
    if options.hasWindows { checkNodesAreBack() }
    if options.hasGangs { inspectGangs(cluster) }
    if let passingViolation = scheduling.passing.inspect(cluster) {
      reportViolation(PassingCheck.invariant, passingViolation)
    }
  }

  /// `nil`: faults may still have effects.
  private var settledCluster: SettledCluster? {
    guard faults.settlesAt <= now, master.lifecycle.isUp, master.ledSince + FaultPlan.settlingTime <= now,
      areRacksRegistered, !bitFlips.hasLosses
    else { return nil }
    let tasks = invariants.ledger.tasks
    var roles: [String] = []
    for i in tasks.indices where !tasks[i].state.isTerminal && !tasks[i].isOfFramework {
      if !roles.contains(tasks[i].role) { roles.append(tasks[i].role) }
    }
    return SettledCluster(
      now: now,
      nodes: agents.indices.compactMap(settledNode),
      ledger: invariants.ledger,
      registry: master.core.state.registry,
      running: Set(agents.flatMap { $0.machine.running.map { $0.spawn.attempt } }),
      queueRoles: roles.map { master.core.state.frameworks.role(named: $0) },
      frameworkShapes: frameworks.filter { !$0.isDone }.map { $0.template.shape }
    )
  }

  private var areRacksRegistered: Bool {
    let registry = master.core.state.registry
    return registry.rackList.filter { registry[$0].isInUse }.allSatisfy { rack in
      racks.contains {
        $0.lifecycle.isUp && $0.rack == rack && $0.masterSession != nil
          && $0.registeredSession == $0.masterSession
      }
    }
  }

  /// `nil`: the node isn't in service, or its rack scheduler may have reasons to avoid it.
  private func settledNode(_ agentIndex: Int) -> SettledNode? {
    guard let location = agents[agentIndex].location, let rack = Int(location.address),
      let session = racks[rack].master.flatMap({ connections[$0.index].server.session }),
      racks[rack].core.distrustedNodes == 0,
      racks[rack].nodes.contains(where: { $0.connection == agents[agentIndex].rack }),
      let health = agents[agentIndex].core?.health, health.isHealthy, health.interruption == nil,
      master.core.state.registry.has(location.node),
      master.core.state.registry[location.node].rack == location.rack,
      master.core.state.registry.drains[location.node] == nil, !master.core.state.hasBars(on: location.node)
    else { return nil }
    return SettledNode(
      number: location.node,
      rack: location.rack,
      attributes: NodeAttributes(
        node: agents[agentIndex].name,
        rack: "",
        reported: agents[agentIndex].attributes
      ),
      total: agents[agentIndex].total,
      units: agents[agentIndex].units,
      processes: agents[agentIndex].machine.running,
      startCount: agents[agentIndex].machine.nextSerial,
      changedAt: agents[agentIndex].machine.changedAt,
      hasLaunches: agents[agentIndex].launchedOn.keys.contains { invariants.ledger.isUnstarted($0) },
      isClosed: scheduling.closedNodes[session]?.contains(location.node) ?? false
    )
  }

  /// Notes the reservations, preemptions and commands of one turn of the master.
  mutating func noteDecisions(_ effects: [MasterEffect]) {
    var hasReservations = master.sessions.contains { scheduling.closedNodes[$0.session]?.isEmpty == false }
    for case .order(let session, let commands) in effects {
      for defined in commands.shapes { scheduling.shapes[defined.number] = defined.shape }
      if let nodes = commands.closedNodes { scheduling.closedNodes[session] = nodes }
      if commands.closedNodes != nil || !commands.reservationUses.isEmpty { hasReservations = true }
      for request in commands.reservations where faults.settlesAt <= now {
        guard let shape = scheduling.shapes[request.shape] else { continue }
        scheduling.preemptions.noteRequest(request, for: shape, at: now)
      }
    }
    for case .record(let entry) in effects {
      switch entry {
      case .assigned(_, let first, _) where !hasReservations:
        observe(.assignedWithoutReservations(first: first))
      case .calledOff, .endOrdered, .held, .prioritySet, .jobAmended, .resized, .seriesBegan, .policySet,
        .roleSet,
        .limitChanged,
        .nodeDrained, .nodeResumed, .windowsSet, .filesDeleted,
        .nodePlaced, .rackGranted:
        noteCommand()
      case .ended(let ends), .retried(let ends):
        if ends.contains(where: { $0.reason == .dataMissing }) { noteCommand() }
      default: break
      }
    }
    if options.hasGangs { notePlans(after: effects) }
  }

  private mutating func noteCommand() {
    scheduling.preemptions.noteCommand(at: now)
    scheduling.passing.noteCommand()
    scheduling.gangs.noteCommand()
  }

  mutating func noteVictims(in report: RackReport) {
    if !report.lostReservations.isEmpty { scheduling.preemptions.noteRefusal(at: now) }
    for node in report.offer?.nodes ?? [] where node.availability == .paused {
      scheduling.preemptions.notePause(of: node.node, losing: report.lostReservations)
    }
    guard !report.preempted.isEmpty, let cluster = settledCluster else { return }
    scheduling.preemptions.noteVictims(report.preempted, in: cluster, &invariants.tally)
  }

  mutating func noteStart(of task: TaskNumber) {
    guard faults.settlesAt <= now, invariants.findings.isEmpty else { return }
    guard !bitFlips.hasLosses else { return }
    let ledger = invariants.ledger
    scheduling.preemptions.noteStart(of: task.index - 1, ledger, at: now)
    scheduling.gangs.noteStart(of: task.index - 1, ledger, &invariants.tally)
    scheduling.passing.noteStart(of: task.index - 1, ledger, &invariants.tally)
  }
}
