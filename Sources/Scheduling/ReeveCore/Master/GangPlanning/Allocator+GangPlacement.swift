import ReeveModel

// Chooses the nodes of gangs that can start now.
extension Allocator {
  /// Assigns the first gang of a request, or offers its nodes. If it doesn't fit, the request is blocked.
  /// - Returns: whether the order of the requests has changed.
  mutating func placeGang(
    of request: AllocationRequest,
    by preference: NodePreference? = nil,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> Bool {
    let unplannedRun = gangPlan?.request.key == request.key ? nil : request.run
    // A gang yields even if it fits, because all tasks of another user may have ended at once.
    if let unplannedRun, queue.ready.yieldLead(of: unplannedRun) { return true }
    guard
      case (var search, let nodes)? = searchGangNodes(
        for: request,
        by: preference,
        &cluster,
        queue,
        frameworks
      )
    else {
      if let unplannedRun, queue.ready.yieldTurn(of: unplannedRun) { return true }
      blockGang(request, &cluster, queue, &frameworks)
      return false
    }
    if let key = request.name.key {
      offerGang(on: nodes, for: key, in: &search, at: round.now, &cluster, &frameworks)
    } else {
      guard let task = takeGang(of: request, cluster, &queue, &frameworks) else { return true }
      if gangPlan?.request.key == request.key {
        gangs.launched.append(TaskAttempt(attempt: cluster.state.firstFreeAttempt, task: task))
      }
      for node in nodes {
        _ = charge(1, to: node, in: &search, &cluster)
        cluster.racks[cluster.nodes.rows[node].rack].noteGangStart()
      }
      decide(.assignGang(task, nodes.map { cluster.nodes.rooms[$0].number }))
    }
    round.shares.addUsage(cluster.shapes.amounts(of: request.shape), request.name.framework)
    round.gangCount += 1
    holds.trim(request.key, to: 0)
    gangs.waiting[request.key] = nil
    return true
  }

  /// Lets the allocator wait for all members of some gangs, if further gangs are queued.
  mutating func pauseAllocation(
    forEndsOf tasks: [TaskNumber],
    at now: Instant,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) {
    guard queue.ready.readyShapes.contains(where: cluster.shapes.isGang) else { return }
    for task in tasks {
      guard let gang = cluster.state.gangs[task], gang.ends.isEmpty else { continue }
      gangs.pause.add(TaskAttempt(attempt: gang.first, task: task), at: now)
    }
  }

  /// Keeps the nodes of a planned gang that a rack has returned, until its last member has ended.
  ///
  /// Otherwise later tasks would take them before the gang is back in the queue.
  mutating func chargeReturnedGangs(_ cluster: inout Cluster) {
    guard !gangs.launched.isEmpty else { return }
    gangs.launched = gangs.launched.filter {
      cluster.state.current($0.task, $0.attempt)?.hasStarted == false
    }
    for task in gangs.launched.map(\.task) {
      guard let gang = cluster.state.gangs[task], gang.ends.contains(where: \.isReturnedMember) else {
        continue
      }
      let shape = cluster.shapes.number(of: cluster.state.shape(of: cluster.state.template(of: task)))
      for member in gang.members where member.hasEnded && cluster.state.registry.has(member.node) {
        let rack = cluster.state.registry[member.node].rack
        guard let node = cluster.nodes.index(of: member.node, in: rack) else { continue }
        let charge = NodeCharge(owner: .round, shape: shape, count: 1, node: node)
        cluster.nodes.charge(charge, cluster.shapes.needs(of: shape), to: rack)
      }
    }
  }

  private mutating func takeGang(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> TaskNumber? {
    let (isReady, framework) = (
      queue.readiness(as: request.shape, in: cluster).isReady, request.name.framework
    )
    if let run = request.run { return queue.ready.accept(run, count: 1, isReady: isReady).first }
    let task = frameworks[framework].returned.takeTasks(1, of: request.shape, isReady: isReady).first
    if let task { frameworks[framework].recordChangedTask(task) }
    return task
  }

  /// The nodes for all members, by rank. `nil`: too few have room now.
  private mutating func searchGangNodes(
    for request: AllocationRequest,
    by preference: NodePreference?,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (NodeSearch, nodes: [Int])? {
    let shape = cluster.shapes[request.shape]
    let fitting = cluster.nodes.fittingNodes(for: request.shape, in: cluster.shapes, by: .pack).map(\.index)
    // A gang that doesn't fit passes no other request, so it must cause no reservations.
    guard !cluster.nodes.domains(of: fitting, for: shape).isEmpty,
      var search = searchNodes(for: request, by: preference, &cluster, queue, frameworks)
    else { return nil }
    let usable = search.rankedNodes.filter {
      cluster.nodes.takesMembers($0, in: cluster.state.registry) && room(on: $0, in: &search, &cluster) > 0
    }
    let dependable = usable.filter { cluster.nodes.isDependable($0) }
    let preferred = dependable.filter { preference?.racks.contains(cluster.nodes.rows[$0].rack) ?? false }
    for candidates in [preferred, dependable, usable] {
      if let nodes = cluster.nodes.inFewestRacks(among: candidates, for: shape) { return (search, nodes) }
    }
    return nil
  }
}
