import ReeveModel

// Reserves nodes for blocked tasks, so that later ones never delay them (backfilling).
//
// Nodes are reserved only when a later request is about to get resources. Until then the order alone protects
// a blocked task, and racks can use their backlogs on all nodes.
extension Allocator {
  /// The first interval after which a reservation moves if its shortage hasn't fallen.
  private static let firstReviewDelay = TimeSpan.seconds(2)

  /// Reserves nodes for the blocked tasks whose room a request could take.
  mutating func reserveNodes(
    before overtaker: AllocationRequest,
    staysInGPURooms: Bool = false,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    refreshGangPlans(&cluster, queue, frameworks)
    guard !round.unreserved.isEmpty, round.bindingCount < cluster.nodes.rows.count else { return }
    let nodes = cluster.suitableNodes(for: overtaker.shape)
    let unrelatedCount = round.unrelatedCounts[overtaker.shape] ?? 0
    let start = round.unreserved.partitioningIndex { $0 >= unrelatedCount }
    var (unreserved, firstRelated) = ([Int](), round.blocked.count)
    for index in round.unreserved[start...] {
      let blocked = round.blocked[index]
      let isRelated = holdableNodes(for: blocked, &cluster).intersects(nodes)
      let isPassed = isRelated && !(staysInGPURooms && blocked.gpuDuty != nil)
      if !isPassed || !deservesHold(blocked, before: overtaker, &cluster)
        || reserveNodes(for: blocked, before: overtaker, &cluster, queue, frameworks)
      {
        unreserved.append(index)
        if isRelated { firstRelated = min(firstRelated, index) }
      }
    }
    round.unreserved.replaceSubrange(start..., with: unreserved)
    round.unrelatedCounts[overtaker.shape] = firstRelated
  }

  /// The policy decides between the jobs of a role. Others get holds at the latest after `reserveAfter`.
  private func deservesHold(
    _ blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: inout Cluster
  ) -> Bool {
    if blocked.run != nil && overtaker.run != nil {
      if cluster.state.policy.backfills || cluster.shapes.isGang(blocked.shape) { return true }
      if blocked.role == overtaker.role { return false }
    }
    return starvation.hasWaited(blocked.key, for: settings.reserveAfter, at: round.now)
  }

  /// The nodes for which a request can wait.
  func holdableNodes(for request: AllocationRequest, _ cluster: inout Cluster) -> NodeBitset {
    var nodes = cluster.suitableNodes(for: request.shape)
    nodes.subtract(request.scope.barredNodes)
    if let duty = request.gpuDuty { nodes.subtract(duty.excludedNodes) }
    return nodes
  }

  /// Reserves a node for each task of a request that comes before another request.
  /// - Returns: whether a still later request may need more reservations for it.
  mutating func reserveNodes(
    for blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    guard !cluster.shapes.isGang(blocked.shape) else {
      planGang(blocked, &cluster, queue, frameworks)
      noteSuccessor(blocked, passedBy: overtaker, &cluster)
      return false
    }
    defer {
      if !round.planned.isEmpty, !queue.ready.shares.accounts[blocked.account].hasUse {
        noteSuccessor(blocked, passedBy: overtaker, &cluster)
      }
    }
    let limit = blocked.run == nil ? .max : cluster.state.policy.reservationsMax ?? .max
    guard round.forecastsLeft > 0, round.bindingCount < min(limit, cluster.nodes.rows.count) else {
      return false
    }
    // Each later request can come here for each blocked one.
    if isOverloaded { round.forecastsLeft -= 1 }
    let waiting = waitingCount(of: blocked, &cluster, queue, frameworks)
    let reservationCount = min(waiting, count(of: blocked, before: overtaker, &cluster, queue))
    let missingCount = min(
      reservationCount - holds.nodes(of: blocked.key).count,
      limit - round.bindingCount
    )
    guard missingCount > 0 else { return reservationCount < waiting }
    let unbound = holdableNodes(for: blocked, &cluster).subtracting(round.binding)
    let allowed = cluster.allowedNodes(among: unbound, for: blocked.shape, within: blocked.scope)
    var candidates = allowed
    for node in allowed.intersection(holds.nodes).members() {
      if isBound(blocked, byReservationOn: node) { candidates[node] = false }
    }
    // Another owner may use up its reservation in this round. Its next task must not renew it out of turn.
    if candidates.isEmpty { return !allowed.isEmpty && holds.nodes(of: blocked.key).isEmpty }
    let raisesShare =
      reservationCount < waiting && blocked.key.owner != overtaker.key.owner
      && (blocked.account == overtaker.account
        || queue.ready.shares.isBehind(blocked.account, by: cluster.shapes.amounts(of: blocked.shape)))
    candidates.subtract(holds.hopelessNodes(for: blocked.shape))
    let nodes = sample(of: candidates, toChoose: missingCount, &cluster).members()
    let best = rankForReservation(nodes, for: blocked.key, raisesShare: raisesShare, &cluster, queue).prefix(
      missingCount
    )
    for forecast in best {
      if holds.count >= limit, !holds.nodes[forecast.node] {
        // An earlier task takes the reservation of a later one.
        guard
          let laterNode = holds.nodes.members().last(where: {
            !isBound(blocked, byReservationOn: $0)
          })
        else { return false }
        holds.release(laterNode)
      }
      holds.reserve(
        forecast.node,
        forecast.reservation(for: blocked.key, reviewedAfter: Self.firstReviewDelay, at: round.now),
        role: blocked.role
      )
      holds[forecast.node]?.leavesGPURoom = blocked.gpuDuty != nil
      round.bind(forecast.node)
    }
    return best.count == missingCount && reservationCount < waiting
  }

  /// Number of tasks of a blocked request that would start before a later request, if they fitted.
  private func count(
    of blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue
  ) -> Int {
    let amounts = cluster.shapes.amounts(of: blocked.shape)
    let levelCount = queue.ready.shares.count(
      of: amounts,
      levelling: blocked.account,
      with: overtaker.account
    )
    guard let run = blocked.run, let laterRun = overtaker.run, blocked.role == overtaker.role else {
      return levelCount
    }
    let isSameQueue = blocked.member == overtaker.member
    let isMoreUrgent = queue.ready.shares.fullSharePenalty == 0 && run.cappedRank < laterRun.cappedRank
    let count = queue.ready.tasks(at: run.laneIndex).count(
      before: isSameQueue ? laterRun.front.position : run.front.position.endOfRank,
      atMost: min(cluster.nodes.rows.count, isSameQueue || isMoreUrgent ? .max : levelCount)
    )
    return max(1, count)
  }

  /// Whether a request must respect the reservation of a node. Otherwise it comes first and may take the node.
  @inline(__always) func isBound(_ request: AllocationRequest, byReservationOn node: Int) -> Bool {
    holds.nodes[node] && (round.binding[node] || isProtected(node, from: request))
  }

  /// Whether the reservation of a node binds a request even if that comes first in the round.
  @inline(__always) func isProtected(_ node: Int, from request: AllocationRequest) -> Bool {
    guard let row = holds[node], let rank = row.protectedRank, row.request.owner != request.key.owner else {
      return false
    }
    return row.request.lane == nil || row.role != request.role || request.run?.cappedRank ?? rank >= rank
  }

  /// Number of tasks of a request that don't delay the task for which a node is reserved.
  mutating func backfillCount(of request: AllocationRequest, on node: Int, _ cluster: inout Cluster) -> Int {
    guard let row = holds[node] else { return .max }
    let count = backfillCount(of: request, on: node, heldFor: row.request, &cluster)
    guard row.leavesGPURoom, cluster.nodes.rooms[node].gpuCount > 0 else { return count }
    let needs = cluster.shapes.needs(of: request.shape)
    if needs.gpuMillis > 0 {
      guard fits(row.request.shape, besideGPUsOf: node, usedBy: request, &cluster) else { return count }
      return max(count, countInGPURoom(of: request, on: node, &cluster))
    }
    // The holder can't count on the end of tasks with GPUs, because the next such tasks get their room.
    let kept =
      cluster.shapes.needs(of: row.request.shape).resources + (holds.gpuRooms[node]?.resources ?? .zero)
    return min(count, needs.resources.count(in: (cluster.nodes.rooms[node].free - kept).orZero))
  }

  private mutating func backfillCount(
    of request: AllocationRequest,
    on node: Int,
    heldFor owner: RequestKey,
    _ cluster: inout Cluster
  ) -> Int {
    if cluster.shapes.isGang(owner.shape), let plan = holds.plan(of: owner) {
      return backfillCount(of: request, on: node, beside: plan, at: round.now, &cluster)
    }
    // Without backfilling, a hold doesn't bind the jobs of its own role.
    guard
      cluster.state.policy.backfills || owner.lane == nil || request.run == nil
        || holds.byOwner[owner]?.role != request.role
    else { return .max }
    let revision = cluster.revision(of: node)
    if holds.windows[node]?.revision != revision {
      let limits = round.timeline(of: node, in: &cluster).backfillWindow(
        for: cluster.shapes.needs(of: owner.shape)
      )
      holds.windows[node] = (limits, revision)
    }
    let end = request.run?.limit.map { round.now + $0 }
    return holds.windows[node]?.limits.admittedCount(
      of: cluster.shapes.needs(of: request.shape),
      until: end
    ) ?? 0
  }

  /// Sorts nodes by the expected start of a task. Nodes on which it may never start are left out.
  ///
  /// With `raisesShare`, nodes come last on which the task would only replace one of the same owner.
  private mutating func rankForReservation(
    _ nodes: [Int],
    for request: RequestKey,
    raisesShare: Bool,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue
  ) -> [NodeForecast] {
    guard !nodes.isEmpty else { return [] }
    let shape = request.shape
    let user = request.lane.flatMap { queue.ready.run(at: $0) }.map {
      cluster.state.jobs.user(of: $0.front.job)
    }
    let (needs, hopeless) = (cluster.shapes.needs(of: shape), holds.hopelessNodes(for: shape))
    let price = isOverloaded ? Self.sampledForecastPrice : 1
    var forecasts: [NodeForecast] = []
    for node in nodes where !hopeless[node] && cluster.nodes.isDependable(node) {
      round.forecastsLeft -= price
      let timeline = round.timeline(of: node, in: &cluster)
      guard let (wait, validUntil) = timeline.forecast(for: needs) else {
        holds.noteHopeless(node, for: shape)
        continue
      }
      let isOwn =
        raisesShare
        && timeline.hasSlot(for: needs) {
          cluster.state.jobs.has($0) && cluster.state.jobs[$0].framework == request.framework
            && (user == nil || cluster.state.jobs.user(of: $0) == user)
        }
      forecasts.append(
        NodeForecast(
          node: node,
          raisesShare: raisesShare && !isOwn,
          wait: wait,
          shortage: cluster.nodes.rooms[node].shortage(of: needs),
          validUntil: validUntil
        )
      )
    }
    return forecasts.sorted {
      $0.raisesShare != $1.raisesShare ? $0.raisesShare : ($0.wait, $0.shortage) < ($1.wait, $1.shortage)
    }
  }

  /// Releases reserved nodes that no longer suit their task, and moves reservations that make no progress.
  mutating func reviewReservedNodes(
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    holds.expireHopeless(at: round.now, longRunCount: cluster.occupancy.longRunCount)
    guard holds.count > 0 else { return }
    for node in holds.nodes.members() {
      guard let shape = holds[node]?.request.shape else { continue }
      if !cluster.suitableNodes(for: shape)[node]
        || cluster.shapes[shape].placement.rackAntiAffinity != nil
          && cluster.antiAffinityLimit(shape, on: cluster.nodes.rows[node].rack) == 0
      {
        holds.release(node)
      } else if let due = holds[node]?.due, due <= round.now {
        reviewReservation(on: node, &cluster, queue, frameworks)
      }
    }
  }

  private mutating func reviewReservation(
    on node: Int,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard let row = holds[node],
      var best = rankForReservation([node], for: row.request, raisesShare: row.raisesShare, &cluster, queue)
        .first
    else { return holds.release(node) }
    holds[node]?.validUntil = best.validUntil
    guard let reviewAt = row.reviewAt, reviewAt <= round.now else { return }
    // Half of the round's work is left for new reservations.
    if best.shortage >= row.shortage, round.forecastsLeft > settings.budgets.forecastsMax / 2 {
      let (shape, scope) = (row.request.shape, scope(of: row.request, &cluster, frameworks))
      let unheld = cluster.suitableNodes(for: shape).subtracting(holds.closedNodes)
      let allowed = cluster.allowedNodes(among: unheld, for: shape, within: scope)
      let otherNodes = sample(of: allowed, toChoose: 1, &cluster).members()
      if let other = rankForReservation(
        otherNodes,
        for: row.request,
        raisesShare: best.raisesShare,
        &cluster,
        queue
      )
      .first,
        other.raisesShare == best.raisesShare,
        other.wait + other.wait < best.wait
      {
        best = other
      }
    }
    let interval = min(row.reviewInterval + row.reviewInterval, Limits.timeLimit)
    var renewedReservation = best.reservation(for: row.request, reviewedAfter: interval, at: round.now)
    (renewedReservation.protectedRank, renewedReservation.leavesGPURoom) = (
      row.protectedRank, row.leavesGPURoom
    )
    (renewedReservation.role, holds.promises[node]) = (row.role, nil)
    guard best.node != node else { return holds[node] = renewedReservation }
    holds.release(node)
    holds.reserve(best.node, renewedReservation, role: row.role)
  }

  /// Releases the nodes that no blocked task needs, and protects the first reservation of each owner.
  mutating func settleReservedNodes(
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard holds.count > 0 else { return }
    var neededRequests = round.postponed
    var owners: Set<ShareTree.Member.Source> = []
    for request in round.blocked where !holds.nodes(of: request.key).isEmpty {
      neededRequests.insert(request.key)
      guard !cluster.shapes.isGang(request.shape) else { continue }
      holds.trim(request.key, to: waitingCount(of: request, &cluster, queue, frameworks))
      for (index, node) in holds.nodes(of: request.key).enumerated() {
        let isFirst = index == 0 && owners.insert(request.key.owner).inserted
        holds[node]?.protectedRank = isFirst ? request.run?.cappedRank ?? 0 : nil
      }
    }
    for key in holds.byOwner.keys.filter({ !neededRequests.contains($0) }) {
      if round.isCutShort, round.frameworkRequests[key.framework]?.contains(key) == true { continue }
      let isUnvisited = round.isCutShort && key.lane.flatMap(queue.ready.run(at:))?.shape == key.shape
      if !isUnvisited { holds.trim(key, to: 0) }
    }
  }

  /// Tells racks which of their nodes are reserved, and suggests the nodes of this round's launches there.
  mutating func announceReservedNodes(_ cluster: inout Cluster) {
    for rack in Set(holds.changedNodes.map { cluster.nodes.rows[$0].rack }) {
      let reserved = cluster.nodes.nodes(of: rack).filter { holds.isClosedToRack($0) }
      cluster.racks.reserve(reserved.map { cluster.nodes.rooms[$0].number }, on: rack)
    }
    holds.changedNodes.removeAll(keepingCapacity: true)
    for (first, placement) in round.launches
    where placement.cause != nil || holds.isClosedToRack(placement.node) {
      cluster.suggest(placement, from: first)
    }
  }
}

/// The expected start of a blocked task on one node.
private struct NodeForecast {
  var node: Int
  var raisesShare: Bool
  var wait: TimeSpan
  var shortage: Double
  var validUntil: Instant?

  func reservation(
    for request: RequestKey,
    reviewedAfter interval: TimeSpan,
    at now: Instant
  ) -> HeldNode {
    HeldNode(
      request: request,
      raisesShare: raisesShare,
      shortage: shortage,
      reviewAt: now + interval,
      reviewInterval: interval,
      validUntil: validUntil
    )
  }
}

extension NodeCapacity {
  /// The largest share of one of the node's resources that a task lacks.
  func shortage(of needs: TaskNeeds) -> Double {
    let missingShare = ((needs.isExclusive ? total : needs.resources) - free).orZero.dominantShare(of: total)
    return gpuCount > 0
      ? max(missingShare, Double(needs.gpuMillis - largestGPURequest) / Double(gpuCount * 1_000))
      : missingShare
  }
}
