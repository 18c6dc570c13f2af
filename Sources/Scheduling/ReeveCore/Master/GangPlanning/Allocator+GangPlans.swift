import ReeveModel

// Plans the starts of blocked gangs, so that later tasks never delay them (backfilling).
//
// A plan holds one node per member, all for the same time. They are chosen again after each change.
extension Allocator {
  /// For the fewest racks, a gang accepts this multiple of its wait, or of the work that its victims lose.
  static let rackTolerance = 3.0

  /// Notes that a gang was next and can't start. Gangs that suit too few nodes are ignored.
  ///
  /// Behind a blocked request for the same nodes, it only gets a plan when it is passed. Backlogs need all nodes.
  mutating func blockGang(
    _ request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    let nodes = holdableNodes(for: request, &cluster)
    guard suffice(nodes, for: request, &cluster) else { return }
    let victimRules = [
      reclaimRule(for: request, &cluster, queue, frameworks),
      priorityRule(for: request, at: round.now, &cluster, queue),
    ].compactMap(\.self)
    let hasPlan = holds.plan(of: request.key) != nil
    let isDue =
      request.key.demandKey == nil
      || starvation.hasWaited(request.key, for: settings.reserveAfter, at: round.now)
    if mayPlan(request, &cluster),
      !victimRules.isEmpty || hasPlan || gangs.successor?.key == request.key
        || isDue
          && !round.blocked.contains(where: { holdableNodes(for: $0, &cluster).intersects(nodes) })
    {
      // A new plan passes all blocked requests, so these choose first.
      if !hasPlan || request.run.map({ round.hasUnreservedLane(before: $0) }) == true {
        reserveNodes(before: request, &cluster, queue, frameworks)
      }
      for rule in victimRules where mayPlan(request, &cluster) {
        preempt(forGang: request, by: rule, &cluster, queue, &frameworks)
      }
      planGang(request, &cluster, queue, frameworks)
    }
    // Two incomplete plans could wait for each other's nodes.
    if hasPlan, holds.nodes(of: request.key).count < cluster.shapes[request.shape].nodes,
      !round.planned.contains(where: { $0.request.key == request.key })
    {
      reserve([], forGang: request)
      scheduleRound(at: round.now + .microseconds(1))
    }
    queue.ready.shares.noteWait(of: request.member)
    keepHeldLimits(for: request, &cluster)
    round.block(request, reserved: holds.nodes(of: request.key).filter { !round.binding[$0] })
  }

  /// Gives a blocked gang a plan, unless earlier ones need its nodes.
  mutating func planGang(
    _ request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard mayPlan(request, &cluster) else { return }
    guard choosePlan(for: request, &cluster, queue, frameworks) else { return }
    round.planned.append((request, round.placementCount))
    round.plansLeft -= 1
    round.plannedNodes.formUnion(holdableNodes(for: request, &cluster))
    guard round.planned.count == cluster.state.policy.reservationsMax ?? .max else {
      return
    }
    // An earlier gang takes the plan of a later one.
    for (key, hold) in holds.byOwner
    where hold.plan != nil && !round.planned.contains(where: { $0.request.key == key }) {
      if !isBound(request, byReservationOn: hold.nodes[0]) { holds.trim(key, to: 0) }
    }
  }

  private func mayPlan(_ request: AllocationRequest, _ cluster: inout Cluster) -> Bool {
    guard round.planned.count < cluster.state.policy.reservationsMax ?? .max,
      !round.planned.contains(where: { $0.request.key == request.key })
    else { return false }
    // Many gangs for one kind of node must not use up the plans for others.
    guard
      round.plansLeft > 0
        || holdableNodes(for: request, &cluster).members(besides: round.plannedNodes).count
          >= cluster.shapes[request.shape].nodes
    else { return false }
    guard let successor = gangs.successor, successor.key != request.key, holds.plan(of: request.key) == nil
    else { return true }
    return request.run?.cappedRank ?? 0 < successor.rank
      || !holdableNodes(for: request, &cluster).intersects(successor.nodes)
  }

  /// Makes a request without a hold the `successor` of a rival's plan, if its own side takes its turn.
  mutating func noteSuccessor(
    _ blocked: AllocationRequest,
    passedBy overtaker: AllocationRequest,
    _ cluster: inout Cluster
  ) {
    guard gangs.successor == nil, holds.byOwner[blocked.key] == nil, blocked.role == overtaker.role else {
      return
    }
    let nodes = holdableNodes(for: blocked, &cluster)
    let hasRival = round.planned.contains { rival, _ in
      (rival.role != blocked.role || rival.account != blocked.account && overtaker.account == blocked.account)
        && holds.nodes(of: rival.key).contains { nodes[$0] }
    }
    if hasRival { gangs.successor = (blocked.key, blocked.run?.cappedRank ?? 0, nodes) }
  }

  /// Chooses the nodes of plans again if tasks have started since.
  mutating func refreshGangPlans(
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    for index in round.planned.indices
    where round.planned[index].placementCount < round.placementCount && round.revisionsLeft > 0 {
      let request = round.planned[index].request
      guard holds.plan(of: request.key)?.isProvisional ?? true else { continue }
      round.revisionsLeft -= 1
      round.planned[index].placementCount = round.placementCount
      choosePlan(for: request, &cluster, queue, frameworks)
    }
  }

  /// The sets of nodes among which a gang can wait for all of its members, besides those of earlier plans.
  mutating func gangDomains(
    for request: AllocationRequest,
    within sample: NodeBitset? = nil,
    _ cluster: inout Cluster
  ) -> [[Int]] {
    var taken = NodeBitset()
    for (earlier, _) in round.planned.prefix(while: { $0.request.key != request.key }) {
      for node in holds.nodes(of: earlier.key) { taken[node] = true }
    }
    let holdable = holdableNodes(for: request, &cluster)
    let suitable = (sample?.intersection(holdable) ?? holdable).members(besides: taken)
    let nodes = cluster.nodes.awaitable(
      among: suitable,
      planned: holds.nodes(of: request.key),
      in: cluster.state.registry
    )
    return cluster.nodes.domains(of: nodes, for: cluster.shapes[request.shape])
  }

  /// Whether a node's next free resources belong to a task that comes before a gang.
  func isPromised(_ node: Int, before request: AllocationRequest, _ cluster: inout Cluster) -> Bool {
    cluster.nodes.rows[node].offer.availability == .preempting
      || isBound(request, byReservationOn: node) && holds[node]?.request != request.key
  }

  /// Inside a mutating function, this loop would copy the core for each node.
  @inline(never) private func unpromised(
    among nodes: [Int],
    before request: AllocationRequest,
    _ cluster: inout Cluster
  ) -> [Int] { nodes.filter { !isPromised($0, before: request, &cluster) } }

  /// - Returns: whether enough nodes are worth waiting for.
  @discardableResult private mutating func choosePlan(
    for request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    let count = cluster.shapes[request.shape].nodes
    guard let (best, isCompact) = bestChoice(for: request, &cluster, queue, frameworks),
      let last = best.earliest.last
    else {
      // An earlier gang may have waited for these nodes.
      if holds.plan(of: request.key) != nil { scheduleRound(at: round.now + .microseconds(1)) }
      reserve([], forGang: request)
      return false
    }
    let timely = last.ready.map { start in best.all.filter { $0.ready.map { $0 <= start } ?? false } }
    let chosen = busiest(count, of: (timely ?? best.earliest).map(\.node), for: request, &cluster)
    let nodes = unpromised(among: chosen, before: request, &cluster)
    let unlimited = best.earliest.last { $0.endlessFrom != nil }
    let plan = GangPlan(
      request: request,
      start: last.ready,
      backfillEnd: unlimited == nil ? best.earliest.compactMap(\.ready).max() ?? round.now : nil,
      last: unlimited ?? last,
      isProvisional: nodes.count < count || timely?.count ?? 0 > count,
      isCompact: isCompact
    )
    reserve(nodes, forGang: request)
    holds.setPlan(plan, of: request.key)
    if let time = best.earliest.compactMap(\.endlessFrom).min() { scheduleRound(at: time) }
    return true
  }

  /// The nodes for which a gang waits. Each preference applies only if it keeps a start that was planned before.
  private mutating func bestChoice(
    for request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (NodeChoice, isCompact: Bool)? {
    let (count, held) = (cluster.shapes[request.shape].nodes, Set(holds.nodes(of: request.key)))
    let (maintenance, rooms) = (holds.maintenance, cluster.nodes.rooms)
    // A node that is free now must still be clear of its maintenance window when the last one is ready.
    func choose(among set: [MemberForecast]) -> NodeChoice? {
      let choice = NodeChoice(count, among: set, held: held)
      guard !maintenance.isEmpty, let start = choice?.start else { return choice }
      let end = start + request.timeNeed.span
      let clear = set.filter { maintenance.isClear(rooms[$0.node].number, until: end) }
      return clear.count == set.count ? choice : choose(among: clear)
    }
    func earliest(of sets: [[MemberForecast]]) -> NodeChoice? {
      sets.compactMap(choose).min { $0.order < $1.order }
    }
    guard var best = earliest(of: memberForecasts(for: request, &cluster)),
      let gang = gangs.waiting[request.key]
    else { return nil }
    // With a limit of reservations, the policy is the textbook one.
    guard cluster.state.policy.reservationsMax == nil else { return (best, false) }
    let former = holds.plan(of: request.key)
    let promise = former?.start.map { max($0, best.start ?? $0) }
    // The owner's next gangs get its own nodes anyway, so only others raise its share.
    if queue.ready.shares.isBehind(request.account, by: cluster.shapes.amounts(of: request.shape)),
      waitingCount(of: request, &cluster, queue, frameworks) > 1,
      let others = earliest(of: [best.all.filter { !$0.isOwn }]), others.starts(by: promise),
      others.start != nil || best.start == nil
    {
      best = others
    }
    guard gang.rackDeadline.map({ round.now < $0 }) ?? true else { return (best, false) }
    let sets = cluster.nodes.compactSets(of: best.all, count: count) { $0.node }
    let nearSets = sets.filter { set in
      set.contains { request.scope.nearRacks.contains(cluster.nodes.rows[$0.node].rack) }
    }
    let isPreempting = gangs.victims.values.contains { $0.preemptor == request.key }
    let latest =
      isPreempting
      ? best.start : promise ?? best.start.map { gang.latestStart(ratherThan: $0, limit: request.run?.limit) }
    for case let compact? in [earliest(of: nearSets), earliest(of: sets)] where compact.starts(by: latest) {
      return (compact, true)
    }
    return (best, false)
  }

  /// Chooses among nodes that are all ready in time. The free ones that are left over are in few racks.
  private func busiest(
    _ count: Int,
    of nodes: [Int],
    for request: AllocationRequest,
    _ cluster: inout Cluster
  )
    -> [Int]
  {
    guard nodes.count > count else { return nodes }
    let needs = cluster.shapes.needs(of: request.shape)
    var freeCounts: [RackNumber: Int] = [:]
    for node in nodes where cluster.nodes.rooms[node].fits(needs) {
      freeCounts[cluster.nodes.rows[node].rack, default: 0] += 1
    }
    // A backlog can fill a node before its rack learns of a new reservation.
    let mayMove = cluster.racks.rows.allSatisfy { $0.backlog.isEmpty }
    let keys = nodes.map { node -> (Int, Double, Int, RackNumber) in
      let (room, rack) = (cluster.nodes.rooms[node], cluster.nodes.rows[node].rack)
      let isKept = !mayMove && holds[node]?.request == request.key
      let shortage = room.claimed.exclusiveCount > 0 ? 1 : room.shortage(of: needs)
      return (isKept ? 0 : 1, -shortage, freeCounts[rack] ?? 0, rack)
    }
    return nodes.indices.sorted { keys[$0] < keys[$1] }.prefix(count).map { nodes[$0] }
  }

  /// Replaces the reserved nodes of a gang.
  private mutating func reserve(
    _ nodes: [Int],
    forGang request: AllocationRequest
  ) {
    let dropped = Set(holds.nodes(of: request.key)).subtracting(nodes)
    for node in holds.nodes(of: request.key) { round.unbind(node) }
    for node in nodes {
      if holds[node]?.request != request.key {
        holds.reserve(node, HeldNode(request: request.key), role: request.role)
      }
      holds[node]?.protectedRank = request.run?.cappedRank ?? 0
      if request.gpuDuty != nil { holds[node]?.leavesGPURoom = true }
      round.bind(node)
    }
    for node in dropped { holds.release(node) }
  }

  /// Number of tasks of a request that leave a planned node ready in time.
  mutating func backfillCount(
    of request: AllocationRequest,
    on node: Int,
    beside plan: GangPlan,
    at now: Instant,
    _ cluster: inout Cluster
  ) -> Int {
    if let limit = request.run?.limit, plan.backfillEnd.map({ now + limit <= $0 }) ?? true {
      return .max
    }
    let revision = cluster.revision(of: node)
    if holds.windows[node]?.revision != revision {
      let needs = cluster.shapes.needs(of: plan.request.shape)
      let window = memberTimeline(of: node, &cluster).backfillWindow(
        for: needs,
        notBefore: plan.start
      )
      holds.windows[node] = (window, revision)
    }
    return holds.windows[node]?.limits.spare.count(of: cluster.shapes.needs(of: request.shape)) ?? 0
  }

  /// Forgets the gangs that no longer wait, and the victims that have ended.
  mutating func settleGangs(_ cluster: inout Cluster) {
    // Without a plan in its way, the successor has had its chance.
    if let (key, _, nodes) = gangs.successor,
      holds.byOwner[key] != nil || !round.isCutShort && !round.blocked.contains(where: { $0.key == key })
        || !round.planned.contains(where: { holds.nodes(of: $0.request.key).contains { nodes[$0] } })
    {
      gangs.successor = nil
    }
    guard !gangs.waiting.isEmpty || !gangs.victims.isEmpty
    else { return }
    gangs.victims = gangs.victims.filter {
      cluster.state.current($0.key, $0.value.attempt) != nil
    }
    guard !round.isCutShort else { return }
    let blocked = Set(round.blocked.map(\.key))
    gangs.waiting = gangs.waiting.filter { blocked.contains($0.key) }
  }
}
