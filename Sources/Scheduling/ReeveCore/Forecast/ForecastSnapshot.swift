package import ReeveModel

/// A copy of a leading master, for forecasts on another thread. It shares its memory until either side changes.
package struct ForecastSnapshot: Sendable {
  package let now: Now
  /// The fractions of their work that running tasks have reported.
  package var reportedProgress: [TaskNumber: Double] = [:]
  /// Run times that replace all other estimates of a likely forecast.
  package var knownRunTimes: [TaskNumber: TimeSpan] = [:]
  let master: MasterCore

  package init(_ master: MasterCore, at now: Now) {
    self.master = master
    self.now = now
  }

  package var state: ClusterState { _read { yield master.cluster.state } }

  /// Whether all racks and nodes have reported. After a fail-over, the others count as absent.
  package var isComplete: Bool {
    zip(state.registry.racks, master.cluster.racks.rows).allSatisfy { rack, row in
      rack.nodeCount == 0 || row.isSynchronized && !row.nodes.values.contains { $0.state == .unknown }
    }
  }

  /// The master without its clients, schedules and pools, and with new sessions for virtual racks.
  func isolatedMaster(into effects: inout [MasterEffect]) -> MasterCore {
    var copy = master
    copy.membership = Membership()
    copy.timers = ScheduleTimers()
    copy.subscriptions = Subscriptions()
    // Frameworks keep their tasks, and get no others.
    for number in state.frameworks.live {
      if let session = copy.frameworks[number].session {
        copy.handle(.frameworkDisconnected(session), at: now, into: &effects)
      }
      copy.frameworks[number].disconnectedSince = nil
    }
    let allocator = copy.allocator
    let racks = master.cluster.racks
    for session in racks.rows.compactMap({ $0.session }) + racks.standbys.map({ $0.session }) {
      copy.handle(.rackDisconnected(session), at: now, into: &effects)
    }
    for rack in state.registry.rackList where racks[rack].isSynchronized {
      let hello = RackHello(
        rack: state.registry[rack].name,
        address: "",
        incarnation: state.registry[rack].incarnation
      )
      copy.handle(.rackConnected(SessionNumber(peer: rack.index - 1), hello), at: now, into: &effects)
      copy.cluster.racks[rack].inheritPace(from: racks[rack])
    }
    copy.allocator.beginForecast(continuing: allocator)
    return copy
  }

  /// The nodes that get a virtual agent. A suspect node is expected back.
  var reachableNodes: [NodeStatus] {
    state.registry.nodes.enumerated().compactMap { index, node in
      guard !node.isForgotten, master.cluster.racks[node.rack].isSynchronized,
        let status = master.cluster.racks[node.rack].nodes[NodeNumber(UInt32(index) + 1)]
      else { return nil }
      return status.state == .up || status.state == .suspect ? status : nil
    }
  }

  /// The attempts of a node, as its agent would find them after a restart. Unstarted members start now.
  func recover(_ attempts: [(task: TaskNumber, attempt: ActiveTask)], on node: NodeStatus)
    -> [RecoveredAttempt]
  {
    var pool = CustomResourcePool(node.units)
    for (task, active) in attempts {
      if let grant = state.unitGrants[task], grant.attempt == active.attempt {
        pool.recover(grant.units, of: active.attempt)
      }
    }
    return attempts.sorted { $0.attempt.attempt < $1.attempt.attempt }.map { task, active in
      let template = state.templates[active.template.index]
      let rank = state.gangs[task]?.rank(of: active.attempt)
      let started = active.started == .none ? now.wall : min(active.started, now.wall)
      // The master knows the IDs of units only for the first member of a gang.
      let known = pool[active.attempt]
      let units = template.placement.units
      return RecoveredAttempt(
        start: TaskStart(attempt: active.attempt, task: task, node: node.number, started: started),
        memberRank: rank,
        resources: template.resources,
        units: known.isEmpty ? pool.grant(units, to: active.attempt) : units.map { known[$0.name] ?? $0 },
        isExclusive: template.placement.isExclusive,
        antiAffinity: template.placement.antiAffinity,
        timeLimit: (rank ?? 0) == 0 ? state.templates[state.template(of: task).index].timeLimit : nil,
        grace: template.grace
      )
    }
  }

  func agent(of node: NodeStatus, running attempts: [RecoveredAttempt]) -> AgentCore {
    var settings = AgentSettings(needsInputs: false)
    settings.needsValues = false
    let timeLeft = node.attributes.first { $0.name == NodeLifetime.attribute }
    settings.workEnd = timeLeft.flatMap { NodeLifetime.time($0.value) }.map {
      now.boot + min($0, Limits.timeLimit)
    }
    var agent = AgentCore(
      name: node.name,
      address: node.address,
      incarnation: max(1, node.incarnation),
      total: node.total,
      attributes: node.attributes.filter { $0 != timeLeft && $0.name != NodeBar.attribute },
      units: node.units,
      running: attempts,
      settings: settings,
      at: now
    )
    if !node.health.isHealthy, state.registry.drains[node.number]?.isMaintenance != true {
      agent.checked(.supervisor, node.health.problem)
    }
    return agent
  }
}
