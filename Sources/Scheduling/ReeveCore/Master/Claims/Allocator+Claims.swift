import OrderedCollections
import ReeveModel

// Runs the rules, keeps their claims up to date, and tells racks about them.
extension Allocator {
  /// The number of tasks that can start on a node now, as far as claims are concerned.
  mutating func admission(of task: Applicant, on node: Int, _ cluster: Cluster) -> (
    count: Int, claim: Int?
  ) {
    guard claims.nodes[node] else { return (.max, nil) }
    updateClaims(on: node, cluster)
    return claims.admission(of: task, on: node, at: round.now)
  }

  @inline(__always) mutating func updateClaims(on node: Int, _ cluster: Cluster) {
    let revision = cluster.revision(of: node)
    guard claims.isOutdated(node, revision: revision) else { return }
    let timeline = timeline(of: node, cluster)
    claims.update(node, from: timeline, revision: revision)
  }

  mutating func makeStandingClaims(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    if cluster.total.hasGPUs { findGPUDemands(cluster, &queue, frameworks) }
    var inputs = claimInputs(cluster)
    inputs.gpuDemands = pass.gpuDemands
    claims.replaceStanding(by: standingClaims(from: inputs), inputs.rooms)
    if barred.until <= round.now { barred.nodes = NodeBitset() }
  }

  /// Makes the standing claims of some nodes again, and all that have an end. The demands for GPUs stay.
  mutating func renewStandingClaims(on changed: NodeBitset, _ cluster: Cluster, _ queue: SchedulingQueue) {
    var nodes = changed
    nodes.formUnion(claims.brieflyClaimedNodes)
    guard !nodes.isEmpty else { return }
    var inputs = claimInputs(cluster)
    inputs.nodes = nodes.members()
    for var demand in pass.gpuDemands {
      demand.nodes = demand.nodes.intersection(nodes)
      guard !demand.nodes.isEmpty else { continue }
      if demand.owner.lane != nil {
        demand.count = min(demand.count, queue.ready.readyCount(demand.owner.shape))
      }
      let keptCount = claims.standingTaskCount(of: demand.owner.shape, besides: nodes) / demand.nodesPerTask
      demand.limitedCount = max(0, demand.limitedCount - max(0, keptCount - demand.count))
      demand.count = max(0, demand.count - keptCount)
      inputs.gpuDemands.append(demand)
    }
    claims.replaceStanding(on: nodes, by: standingClaims(from: inputs), inputs.rooms)
  }

  private func standingClaims(from inputs: ClaimInputs) -> [Claim] {
    sparingPlannedStarts(standingRules.flatMap { $0.claims(in: inputs) })
  }

  private mutating func claimInputs(_ cluster: Cluster) -> ClaimInputs {
    var inputs = ClaimInputs(rooms: cluster.nodes.rooms, at: round.clock)
    inputs.racks = cluster.nodes.racks.map(\.nodes)
    inputs.windows = cluster.state.registry.windows
    inputs.offeredGangs = offers.gangs.map {
      OfferRule.Offer(to: $0.name, of: cluster.shapes.needs(of: $0.shape), on: $0.members)
    }
    inputs.returnedMembers = returnedMembers(cluster)
    return inputs
  }

  /// Finds the nodes for which a request can wait.
  /// - Throws: if claims leave too few, so that the request keeps neither nodes nor limits.
  mutating func findNodes(
    of request: inout AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) {
    request.nodes = suitability.suitableNodes(for: request.shape, in: cluster)
    // The shapes of tasks have a constraint for bars, but those of demands don't.
    if request.key.demandKey != nil { request.nodes.subtract(cluster.barredNodes(forOwnerOf: request.job)) }
    guard claims.hasBarriers else { return }
    let span = timeNeed(of: request, cluster, queue, frameworks).span { span in
      var task = request.task
      task.boundWithStop = span
      let openNodes = request.nodes.subtracting(claims.nodes(barring: task, at: round.now))
      return cluster.suffice(openNodes, for: request.shape)
    }
    request.task.boundWithStop = span
    let barredNodes = claims.nodes(barring: request.task, at: round.now).intersection(request.nodes)
    guard let node = barredNodes.first else { return }
    request.nodes.subtract(barredNodes)
    // The tasks of an offer may reach their rack much later.
    barred.nodes.formUnion(barredNodes)
    barred.until = round.now + settings.offerExpiry
    guard cluster.suffice(request.nodes, for: request.shape) else {
      let claim = claims.deadline(for: request.task, on: node, ofSize: cluster.nodes.rooms[node].total)?.claim
      throw claim.map(WaitReason.init) ?? .noRoom
    }
  }

  private func timeNeed(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> TimeNeed {
    if let lane = request.key.lane { return queue.ready.timeNeed(at: lane) ?? TimeNeed() }
    // A demand doesn't say how long its tasks run.
    guard request.key.demandKey == nil,
      let front = frameworks[request.key.framework].returned.front(of: request.shape),
      queue.readiness(as: request.shape, in: cluster).isReady(front.first, front)
    else { return TimeNeed() }
    return cluster.state.timeNeed(of: front.first)
  }

  /// The time by which a task must start on a node.
  func deadline(for task: Applicant, on node: Int, _ cluster: Cluster) -> Instant {
    claims.deadline(for: task, on: node, ofSize: cluster.nodes.rooms[node].total)?.time ?? .distantFuture
  }

  /// Gives the claims of waiting tasks their present ranks, and releases those that are gone or in vain.
  mutating func renewClaims(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    var singles: [AllocationRequest] = []
    for key in claims.nodesByRequest.keys where !claims.nodes(of: key).isEmpty {
      guard let request = renewedRequest(key, cluster, &queue, frameworks) else {
        claims.trim(key, to: 0)
        continue
      }
      for node in claims.nodes(of: key)
      where !request.nodes[node]
        || cluster.antiAffinityLimit(key.shape, on: cluster.nodes.rows[node].rack) == 0
      {
        claims.displace(key, from: node)
      }
      // Plans must hold. Other claims that bound earlier requests would freeze an order that the shares have changed.
      let isGang = cluster.shapes.isGang(key.shape)
      claims.setRank(of: request.task, start: plan(of: key)?.backfillEnd, firmCount: isGang ? .max : 0)
      if !isGang { singles.append(request) }
    }
    round.steps += claims.nodesByRequest.count
    for request in longestWaits(among: singles) { claims.setRank(of: request.task, start: nil, firmCount: 1) }
  }

  /// Lets the claims of the requests that a slice has yet to serve bind only later ones.
  mutating func suspendUnservedClaims(_ cluster: Cluster, _ queue: SchedulingQueue) {
    let longestWaits = longestWaits()
    for key in claims.nodesByRequest.keys where !cluster.shapes.isGang(key.shape) {
      guard !(key.lane.map(queue.ready.isPassedOver) ?? pass.passedFrameworkRequests.contains(key)) else {
        continue
      }
      claims.suspend(key, firmCount: longestWaits.contains(key) ? 1 : 0) { _ in true }
    }
    round.steps += claims.nodesByRequest.count / Self.claimsPerStep
  }

  /// The requests whose first claim binds all others between the slices of a pass.
  mutating func longestWaits() -> Set<RequestKey> {
    if let known = pass.longestWaits { return known }
    let singles = claims.nodesByRequest.keys.compactMap {
      waits[$0].flatMap { $0.plan == nil ? $0.request : nil }
    }
    let keys = Set(longestWaits(among: singles).map(\.key))
    pass.longestWaits = keys
    return keys
  }

  /// One claim binds all requests, so that no task starves: that of the longest wait for a set of nodes.
  ///
  /// A queue gets one for each part of the cluster. Otherwise constraints could buy a user any number of them.
  private func longestWaits(among requests: [AllocationRequest]) -> [AllocationRequest] {
    let starts = requests.map { waits[$0.key]?.since ?? round.now }
    var nodeSets: Set<NodeBitset> = []
    var nodesByOwner: [ShareTree.Member.Source: NodeBitset] = [:]
    var longest: [AllocationRequest] = []
    for index in requests.indices.sorted(by: { starts[$0] < starts[$1] }) {
      let key = requests[index].key
      guard let node = claims.nodes(of: key).first, nodesByOwner[key.owner]?[node] != true,
        nodeSets.insert(requests[index].nodes).inserted
      else { continue }
      longest.append(requests[index])
      nodesByOwner[key.owner, default: NodeBitset()].formUnion(requests[index].nodes)
    }
    return longest
  }

  /// A request of an earlier round, as it is now. `nil`: it is gone, or has no nodes.
  private mutating func renewedRequest(
    _ key: RequestKey,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> AllocationRequest? {
    guard let former = waits[key]?.request else { return nil }
    var request: AllocationRequest
    if let lane = key.lane {
      guard let run = queue.firstReady(at: lane, in: cluster), run.shape == key.shape else { return nil }
      request = AllocationRequest(run, of: former.member, former.account, cluster.shapes)
    } else {
      request = AllocationRequest(key, in: former.job, of: former.member, former.account, cluster.shapes)
      request.scope = scope(of: key, cluster, frameworks)
    }
    request.scope.nearRacks = former.scope.nearRacks
    do { try findNodes(of: &request, cluster, queue, frameworks) } catch { return nil }
    rankAgainstGPUs(&request, cluster, queue, frameworks)
    return request
  }

  /// Lets a request that still waits choose its nodes again.
  mutating func reviseClaims(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard !claims.nodes(of: request.key).isEmpty else { return }
    if cluster.shapes.isGang(request.shape) {
      planGang(request, cluster)
    } else {
      moveClaims(of: request, cluster, queue, frameworks)
    }
  }

  /// Releases the claims that the served requests no longer need, and after a pass those of all others.
  /// - Returns: the nodes that these requests still claim.
  mutating func settleClaims(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> NodeBitset {
    var settledNodes = NodeBitset()
    claims.confirmAll()
    if round.kind != .short { pass.longestWaits = nil }
    guard !waits.isEmpty else { return settledNodes }
    var neededCounts: [RequestKey: Int] = [:]
    for key in round.grantedWaits {
      neededCounts[key] = round.completesPass ? 0 : key.lane.map(queue.ready.count) ?? .max
    }
    for key in round.postponed where waits[key] != nil { neededCounts[key] = .max }
    for request in round.blocked where waits[request.key] != nil {
      neededCounts[request.key] =
        cluster.shapes.isGang(request.shape) ? .max : waitingCount(of: request, cluster, queue, frameworks)
    }
    for key in round.completesPass ? Array(waits.keys) : Array(neededCounts.keys) {
      var count = neededCounts[key] ?? (pass.waiting.contains(key) ? .max : 0)
      if let lane = key.lane, queue.firstReady(at: lane, in: cluster)?.shape != key.shape { count = 0 }
      claims.trim(key, to: count)
      if count == 0 { waits[key] = nil }
      for node in claims.nodes(of: key) { settledNodes[node] = true }
      if !claims.nodes(of: key).isEmpty, let time = waits[key]?.reviewAt { scheduleReview(at: time) }
    }
    // A request that came earlier may be able to use a released node.
    if round.completesPass, let count = pass.releaseCountAtRefusal, count < claims.releaseCount {
      scheduleRound(at: round.now + .microseconds(1))
    }
    return settledNodes
  }

  /// The nodes on which racks start only the master's suggestions.
  ///
  /// A claim without an owner closes its node only while it bars a task. Otherwise a distant window would stop all backlogs.
  var closedNodes: NodeBitset {
    var nodes = barred.nodes.intersection(claims.nodes)
    nodes.formUnion(claims.ownedNodes)
    return nodes
  }

  /// Tells racks which of their nodes are closed, and suggests the nodes of this round's launches there.
  mutating func announceClosedNodes(_ cluster: inout Cluster) {
    let closed = closedNodes
    let changed = closed.members(besides: announcedNodes) + announcedNodes.members(besides: closed)
    for rack in Set(changed.map { cluster.nodes.rows[$0].rack }) {
      let nodes = cluster.nodes.nodes(of: rack).filter { closed[$0] }
      cluster.racks.close(nodes: nodes.map { cluster.nodes.rooms[$0].number }, on: rack)
    }
    announcedNodes = closed
    for (first, placement) in round.launches where placement.cause != nil || closed[placement.node] {
      cluster.suggest(placement, from: first)
    }
  }
}
