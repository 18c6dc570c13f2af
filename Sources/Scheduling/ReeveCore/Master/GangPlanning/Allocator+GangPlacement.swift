import ReeveModel

// Chooses the nodes of gangs that can start now.
extension Allocator {
  /// Assigns the first gang of a request, or offers its nodes. If it doesn't fit, the request is blocked.
  mutating func placeGang(
    of request: AllocationRequest,
    by preference: NodePreference? = nil,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) throws(WaitReason) {
    var (search, nodes): (NodeSearch, [Int])
    do throws(WaitReason) {
      (search, nodes) = try searchGangNodes(for: request, by: preference, cluster, queue, frameworks)
    } catch {
      blockGang(request, cluster, &queue, &frameworks)
      throw error
    }
    if let key = request.key.demandKey {
      offerGang(on: nodes, to: request, for: key, cluster, &frameworks)
    } else {
      guard let task = takeGang(of: request, cluster, &queue, &frameworks) else { return }
      if plan(of: request.key) != nil {
        gangs.launched.append(TaskAttempt(attempt: cluster.state.firstFreeAttempt, task: task))
      }
      for node in nodes { _ = charge(1, to: node, in: &search, &cluster) }
      decide(.assignGang(task, nodes.map { cluster.nodes.rooms[$0].number }))
    }
    noteGrant(of: 1, to: request, cluster, &queue)
    round.gangCount += 1
    claims.trim(request.key, to: 0)
    waits[request.key] = nil
  }

  /// Lets the allocator wait for all members of some gangs, if further gangs wait.
  mutating func pauseAllocation(
    forEndsOf tasks: [TaskNumber],
    at now: Instant,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard (queue.ready.readyShapes + frameworks.shapes).contains(where: cluster.shapes.isGang)
    else { return }
    for task in tasks {
      guard let gang = cluster.state.gangs[task], gang.ends.isEmpty else { continue }
      gangs.pause.add(TaskAttempt(attempt: gang.first, task: task), at: now)
    }
  }

  /// The members that have ended, of the planned gangs that a rack has returned.
  mutating func returnedMembers(_ cluster: Cluster) -> [ReturnedGangRule.Member] {
    gangs.launched.removeAll { cluster.state.current($0.task, $0.attempt)?.hasStarted != false }
    var members: [ReturnedGangRule.Member] = []
    for task in gangs.launched.map(\.task) {
      guard let gang = cluster.state.gangs[task], gang.ends.contains(where: \.isReturnedMember) else {
        continue
      }
      let shape = cluster.state.shape(of: cluster.state.template(of: task))
      for member in gang.members where member.hasEnded && cluster.state.registry.has(member.node) {
        let rack = cluster.state.registry[member.node].rack
        guard let node = cluster.nodes.index(of: member.node, in: rack) else { continue }
        members.append((node, TaskNeeds(shape.resources, shape.placement)))
      }
    }
    return members
  }

  private mutating func takeGang(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> TaskNumber? {
    let isReady = queue.readiness(as: request.shape, in: cluster).isReady
    let framework = request.key.framework
    if let run = request.run { return queue.ready.accept(run, count: 1, isReady: isReady).first }
    let task = frameworks[framework].returned.takeTasks(1, of: request.shape, isReady: isReady).first
    if let task { frameworks[framework].recordChangedTask(task) }
    return task
  }

  /// The nodes for all members, by rank.
  private mutating func searchGangNodes(
    for request: AllocationRequest,
    by preference: NodePreference?,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) -> (NodeSearch, [Int]) {
    let shape = cluster.shapes[request.shape]
    let admitted = try admit(request, cluster, queue, frameworks)
    let search = searchNodes(admitted, for: request, by: preference, cluster)
    let usable = search.rankedNodes.filter { cluster.nodes.takesMembers($0, in: cluster.state.registry) }
    var dependable = usable.filter { cluster.nodes.isDependable($0) }
    if let (preferred, deadline) = request.scope.preferred {
      let free = dependable.filter(preferred.contains)
      if let nodes = cluster.nodes.inFewestRacks(among: free, for: shape) { return (search, nodes) }
      if round.now < deadline, !cluster.nodes.domains(of: Array(preferred), for: shape).isEmpty {
        scheduleRound(at: deadline)
        throw .awaitingPreferredNodes
      }
      dependable = free + dependable.filter { !preferred.contains($0) }
    }
    let near = dependable.filter { request.scope.nearRacks.contains(cluster.nodes.rows[$0].rack) }
    for candidates in [near, dependable, usable] {
      guard let nodes = cluster.nodes.inFewestRacks(among: candidates, for: shape) else { continue }
      guard !awaitsPlan(request, ratherThan: nodes, cluster, queue) else {
        throw .awaitingRack
      }
      return (search, nodes)
    }
    throw .noRoom
  }

  /// Whether a gang that could start waits for the fewer racks of its plan.
  private mutating func awaitsPlan(
    _ request: AllocationRequest,
    ratherThan nodes: [Int],
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> Bool {
    guard let plan = plan(of: request.key), plan.isCompact, let wait = waits[request.key],
      cluster.nodes.rackCount(of: plan.nodes) < cluster.nodes.rackCount(of: nodes),
      !cluster.state.policy.preempts || request.run.flatMap({ preemption(for: $0, cluster, queue) }) == nil
    else { return false }
    let deadline =
      wait.rackDeadline
      ?? GangRule.latestCompactStart(
        ratherThan: round.now,
        waitingSince: wait.since,
        limit: request.task.bound
      )
    waits[request.key]?.rackDeadline = deadline
    guard round.now < deadline else { return false }
    scheduleRound(at: deadline)
    return true
  }
}
