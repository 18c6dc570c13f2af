import ReeveModel

// Plans the start of the first blocked gang, so that later tasks never delay it (EASY backfilling).
//
// The plan reserves one node per member, all for the same time. They are chosen again after each change.
extension Allocator {
  var gangPlan: GangPlan? {
    gangs.plan.flatMap { holds.nodes(of: $0.request.key).isEmpty ? nil : $0 }
  }

  /// Notes that a gang was next and can't start. Gangs that suit too few nodes are ignored.
  ///
  /// Behind blocked tasks on one node, it only gets a plan when it is passed. Their backlogs need all nodes.
  mutating func blockGang(
    _ request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    guard !gangDomains(for: request, &cluster).isEmpty else { return }
    if mayPlan(request) {
      let victimRules = [
        reclaimRule(for: request, cluster, frameworks),
        priorityRule(for: request, at: round.now, &cluster, queue),
      ]
      .compactMap(\.self)
      let isDue =
        request.name.key == nil
        || starvation.hasWaited(request.name, for: settings.reserveAfter, at: round.now)
      let hasPlan = gangPlan?.request.key == request.key
      if !victimRules.isEmpty || hasPlan
        || isDue && round.blocked.allSatisfy({ cluster.shapes.isGang($0.shape) })
      {
        // A new plan passes all blocked requests, so these choose first.
        if !hasPlan || request.run.map(round.hasUnreservedLane(before:)) == true {
          reserveNodes(before: request, &cluster, queue, frameworks)
        }
        for rule in victimRules where mayPlan(request) {
          preempt(forGang: request, by: rule, &cluster, queue, &frameworks)
        }
        planGang(request, &cluster)
      }
    }
    round.block(request, reserved: [])
  }

  /// Gives a blocked gang the plan, unless another one comes first.
  mutating func planGang(_ request: AllocationRequest, _ cluster: inout Cluster) {
    if mayPlan(request) { choosePlan(for: request, &cluster) }
  }

  /// Ends the plan if another task of its owner takes a planned node, because the owner has had its turn.
  ///
  /// Otherwise the plan would keep other users off idle nodes for as long as its owner delays it.
  mutating func forfeitGangPlan(on node: Int, takenBy taker: AllocationRequest.Key) {
    guard let key = gangPlan?.request.key, holds[node]?.request == key, key != taker,
      key.owner == taker.owner
    else { return }
    holds.trim(key, to: 0)
  }

  func mayPlan(_ request: AllocationRequest) -> Bool {
    guard round.plannedAfter == nil else { return false }
    guard let key = gangPlan?.request.key, let node = holds.nodes(of: key).first else { return true }
    return !isBound(request, byReservationOn: node)
  }

  /// Chooses the nodes of the plan again if tasks have started since.
  mutating func refreshGangPlan(_ cluster: inout Cluster) {
    guard let plannedAfter = round.plannedAfter, plannedAfter < round.placementCount, round.plansLeft > 0,
      let plan = gangPlan, plan.isProvisional
    else { return }
    round.plansLeft -= 1
    choosePlan(for: plan.request, &cluster)
  }

  /// The sets of nodes among which a gang can wait for all of its members.
  mutating func gangDomains(for request: AllocationRequest, _ cluster: inout Cluster) -> [[Int]] {
    let suitable = cluster.suitableNodes(for: request.shape).members()
    var nodes = cluster.nodes.awaitable(
      among: suitable,
      planned: holds.nodes(of: request.key),
      in: cluster.state.registry
    )
    if !request.racks.isEmpty { nodes = nodes.filter { cluster.isAllowed($0, for: request) } }
    return cluster.nodes.domains(of: nodes, for: cluster.shapes[request.shape])
  }

  /// Whether a node's next free resources belong to a task that comes before a gang.
  func isPromised(_ node: Int, before request: AllocationRequest, _ cluster: Cluster) -> Bool {
    cluster.nodes.rows[node].offer.availability == .preempting
      || isBound(request, byReservationOn: node) && holds[node]?.request != request.key
  }

  /// Inside a mutating function, this loop would copy the core for each node.
  @inline(never) private func unpromised(
    among nodes: [Int],
    before request: AllocationRequest,
    _ cluster: Cluster
  ) -> [Int] { nodes.filter { !isPromised($0, before: request, cluster) } }

  private mutating func choosePlan(for request: AllocationRequest, _ cluster: inout Cluster) {
    let count = cluster.shapes[request.shape].nodes
    let reserved = Set(holds.nodes(of: request.key))
    let choices = memberForecasts(for: request, &cluster).map { forecasts in
      let earliest = forecasts.earliest(count, preferring: reserved)
      let shortage = earliest.reduce(0.0) { $0 + $1.shortage }
      let newCount = earliest.count { !reserved.contains($0.node) }
      let start = earliest.last?.ready?.microseconds ?? .max
      return (all: forecasts, earliest: earliest, order: (start, shortage, newCount))
    }
    guard let best = choices.min(by: { $0.order < $1.order }), let last = best.earliest.last else {
      return reserve([], forGang: request)
    }
    let timely = last.ready.map { start in best.all.filter { $0.ready.map { $0 <= start } ?? false } }
    let chosen = busiest(count, of: (timely ?? best.earliest).map(\.node), for: request, cluster)
    let nodes = unpromised(among: chosen, before: request, cluster)
    if let former = gangs.plan?.request, former.key != request.key {
      reserve([], forGang: former)
    }
    let unlimited = best.earliest.last { $0.endlessFrom != nil }
    let plan = GangPlan(
      request: request,
      start: last.ready,
      backfillEnd: unlimited == nil ? best.earliest.compactMap(\.ready).max() ?? round.now : nil,
      last: unlimited ?? last,
      isProvisional: nodes.count < count || timely?.count ?? 0 > count
    )
    reserve(nodes, forGang: request)
    if plan.start != gangs.plan?.start { for node in nodes { holds.windows[node] = nil } }
    (gangs.plan, round.plannedAfter) = (plan, round.placementCount)
    if let time = best.earliest.compactMap(\.endlessFrom).min() { scheduleRound(at: time) }
  }

  /// Chooses among nodes that are all ready in time. The free ones that are left over are in few racks.
  private func busiest(_ count: Int, of nodes: [Int], for request: AllocationRequest, _ cluster: Cluster)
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
    let kept = Set(nodes)
    for node in holds.nodes(of: request.key) {
      round.unbind(node)
      if !kept.contains(node) { holds.release(node) }
    }
    for node in nodes {
      if holds[node]?.request != request.key {
        holds.reserve(node, ReservationPlan.ReservedNode(request: request.key))
      }
      holds[node]?.protectedRank = request.run?.cappedRank ?? 0
      round.bind(node)
    }
  }

  /// Number of tasks of a request that leave a planned node ready in time.
  mutating func backfillCount(
    of request: AllocationRequest,
    on node: Int,
    beside plan: GangPlan,
    at now: Instant,
    _ cluster: inout Cluster
  ) -> Int {
    if let limit = request.run?.limit, plan.backfillEnd.map({ now + limit <= $0 }) ?? true { return .max }
    let revision = cluster.revision(of: node)
    if holds.windows[node]?.revision != revision {
      let needs = cluster.shapes.needs(of: plan.request.shape)
      let window = memberTimeline(of: node, at: now, &cluster).backfillWindow(
        for: needs,
        notBefore: plan.start
      )
      holds.windows[node] = (window, revision)
    }
    return holds.windows[node]?.limits.spare.count(of: cluster.shapes.needs(of: request.shape)) ?? 0
  }

  /// Forgets the gangs that no longer wait, and the victims that have ended.
  mutating func settleGangs(_ cluster: Cluster) {
    guard gangs.plan != nil || !gangs.waiting.isEmpty || !gangs.victims.isEmpty
    else { return }
    gangs.plan = gangPlan
    gangs.victims = gangs.victims.filter {
      cluster.state.current($0.key, $0.value) != nil
    }
    guard !round.isCutShort else { return }
    let blocked = Set(round.blocked.map(\.key))
    gangs.waiting = gangs.waiting.filter { blocked.contains($0.key) }
  }
}
