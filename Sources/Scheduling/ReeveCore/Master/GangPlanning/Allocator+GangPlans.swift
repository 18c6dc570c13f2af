import OrderedCollections
import ReeveModel

// Gives blocked gangs their plans. A plan is made again whenever its gang is served, and after each start in a pass that can change it.
extension Allocator {
  /// The plan of a gang that has claims.
  func plan(of request: RequestKey) -> GangPlan? {
    claims.nodes(of: request).isEmpty ? nil : waits[request]?.plan
  }

  /// Notes that a gang was next and can't start. Gangs that suit too few nodes are ignored.
  ///
  /// Behind a blocked request for the same nodes, it only gets a plan when it is passed. Backlogs need all nodes.
  mutating func blockGang(
    _ request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    guard cluster.suffice(suitability.suitableNodes(for: request.shape, in: cluster), for: request.shape)
    else {
      return
    }
    let victimRules = [
      reclaimRule(for: request, cluster, queue, frameworks),
      priorityRule(for: request, at: round.now, cluster, queue),
    ].compactMap(\.self)
    let isDue =
      request.key.demandKey == nil
      || starvation.hasWaited(request.key, for: settings.claimAfter, at: round.now)
    let isFirst = isDue && !pass.blockedNodes.intersects(request.nodes)
    for rule in victimRules where mayPlan(request, cluster) {
      preempt(forGang: request, by: rule, cluster, queue, &frameworks)
    }
    let hasPlan = plan(of: request.key) != nil
    block(request, cluster, &queue, frameworks)
    guard !hasPlan, plan(of: request.key) == nil else { return }
    if !victimRules.isEmpty || isFirst && !pass.defersSearch(for: request.key) { planGang(request, cluster) }
  }

  private func mayPlan(_ request: AllocationRequest, _ cluster: Cluster) -> Bool {
    plan(of: request.key) != nil
      || maySearchNodes(for: request.key) && claimsLeft(for: request.task, cluster) > 0
  }

  /// Chooses the nodes of a blocked gang, unless other waiting tasks get too many of them first.
  ///
  /// If it `isPassed` by a later request, it may stand in line for these.
  mutating func planGang(_ request: AllocationRequest, isPassed: Bool = false, _ cluster: Cluster) {
    guard mayPlan(request, cluster) else { return }
    let keepsNodes = !maySearchNodes(for: request.key) && !isPreempting(request.key)
    beginSearch(for: request)
    let rule = gangRule(for: request, cluster)
    let plan = choosePlan(by: rule, for: request, keepsNodes: keepsNodes, isPassed: isPassed, cluster)
    guard let plan else { return claims.trim(request.key, to: 0) }
    replaceClaims(of: request.key, by: rule.claims(for: plan))
    claims.setRank(of: request.task, start: plan.backfillEnd)
    enforceClaimLimit(for: request.task, cluster)
    waits[request.key]?.plan = plan
    waits[request.key]?.placementCount = pass.placementCount + round.placementCount
    waits[request.key]?.reviewAt = plan.endlessFrom ?? .distantFuture
    waits[request.key]?.obstacle = nil
    if plan.hasAlternatives, !pass.flexibleGangs.contains(request.key) {
      pass.flexibleGangs.append(request.key)
    }
  }

  /// Tries ever larger sets of nodes. The present ones are in each, so that the start never gets later.
  private mutating func choosePlan(
    by rule: GangRule,
    for request: AllocationRequest,
    keepsNodes: Bool,
    isPassed: Bool,
    _ cluster: Cluster
  ) -> GangPlan? {
    var nodes = NodeBitset()
    for node in claims.nodes(of: request.key) { nodes[node] = request.nodes[node] }
    guard !keepsNodes else { return rule.plan(among: memberOptions(on: nodes, for: request, cluster)) }
    let (unclaimed, awaited) = claimableNodes(for: request, cluster)
    let additions = isPassed && mayStandInLine(request, on: awaited) ? [unclaimed, awaited] : [unclaimed]
    for addition in additions {
      nodes.formUnion(addition)
      if let plan = rule.plan(among: memberOptions(on: nodes, for: request, cluster)) {
        return plan
      }
    }
    return nil
  }

  /// Makes the plans again that could avoid the tasks which have started since.
  mutating func reviseGangPlans(_ cluster: Cluster) {
    guard round.kind != .short else { return }
    let placementCount = pass.placementCount + round.placementCount
    for key in pass.flexibleGangs where maySearchNodes(for: key) && plan(of: key)?.hasAlternatives == true {
      guard let wait = waits[key], wait.placementCount < placementCount else { continue }
      planGang(wait.request, cluster)
    }
  }

  func isPreempting(_ request: RequestKey) -> Bool {
    gangs.victims.values.contains { $0.preemptor == request }
  }

  private func gangRule(for request: AllocationRequest, _ cluster: Cluster) -> GangRule {
    let shape = cluster.shapes[request.shape]
    var rule = GangRule(for: request.task, size: shape.nodes, needsOneRack: shape.sameRack)
    rule.promisedStart = plan(of: request.key)?.start
    rule.nearRacks = request.scope.nearRacks
    // A backlog can fill a node before its rack learns of a new claim.
    rule.keepsNodes = cluster.racks.rows.contains { !$0.backlog.isEmpty }
    // With a limit of reservations, the policy is the textbook one.
    if cluster.state.policy.reservationsMax == nil, let wait = waits[request.key],
      round.now < wait.rackDeadline ?? .distantFuture
    {
      rule.rackPatience = isPreempting(request.key) ? .ifAsEarly : .since(wait.since)
    }
    return rule
  }

  /// Empty: the nodes are too few.
  private mutating func memberOptions(
    on nodes: NodeBitset,
    for request: AllocationRequest,
    _ cluster: Cluster
  ) -> [GangRule.Option] {
    guard cluster.suffice(nodes, for: request.shape) else { return [] }
    let planned = claims.nodes(of: request.key)
    let own = Set(planned)
    var options: [GangRule.Option] = []
    for node in cluster.nodes.awaitable(among: nodes.members(), planned: planned, in: cluster.state.registry)
    {
      guard let start = outlook(of: request, on: node, cluster)?.start else { continue }
      // The room of a rack's victims belongs to their preemptor.
      let isPreempting = cluster.nodes.rows[node].offer.availability == .preempting
      let bound = isPreempting ? StartBound(shortage: 1) : start
      var option = GangRule.Option(node: node, rack: cluster.nodes.rows[node].rack, start: bound)
      option.deadline = deadline(for: request.task, on: node, cluster)
      guard start.time ?? round.now <= option.deadline else { continue }
      let isExclusive = cluster.nodes.rooms[node].extras.exclusiveCount > 0
      option.shortage = isExclusive ? 1 : cluster.nodes.rooms[node].shortage(of: request.task.needs)
      option.isClaimed = own.contains(node)
      options.append(option)
    }
    return options
  }
}
