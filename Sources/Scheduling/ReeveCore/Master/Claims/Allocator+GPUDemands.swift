import ReeveModel

// Finds the inputs of `IdleGPURule`, and the requests that must respect its claims.
extension Allocator {
  /// Collects the waiting tasks with GPUs that have claimed no node. The most urgent come first.
  mutating func findGPUDemands(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    var demands: [IdleGPURule.Demand] = []
    var indices: [ShapeNumber: Int] = [:]
    var planned = pass.formerKeptLimits.mapValues { $0.amounts }
    for var request in gpuRequests(cluster, &queue) where obstacle(to: request.key) == nil {
      round.steps += 1
      do { try findNodes(of: &request, cluster, queue, frameworks) } catch { continue }
      let readyCount =
        request.key.lane.map(queue.ready.count)
        ?? frameworks[request.key.framework].waitingCount(of: request.key)
      guard readyCount > 0, cluster.suffice(request.nodes, for: request.shape) else { continue }
      let wantedCount = min(waitingCount(of: request, cluster, queue, frameworks), NodeCapacity.countMax)
      let allowedCount = plan(
        wantedCount,
        of: request,
        withinLimitsBesides: &planned,
        cluster,
        queue,
        frameworks
      )
      let priority = priority(for: request, cluster, queue)
      let index = indices[request.shape] ?? demands.count
      if index == demands.count {
        let size = cluster.shapes[request.shape].nodes
        demands.append(
          .init(of: request.key, priority: priority, for: 0, request.task.needs, nodesPerTask: size)
        )
        indices[request.shape] = index
      }
      demands[index].count += max(0, allowedCount - claimedTaskCount(of: request.key, cluster))
      demands[index].limitedCount += min(readyCount, NodeCapacity.countMax) - allowedCount
      demands[index].nodes.formUnion(
        cluster.allowedNodes(among: request.nodes, for: request.shape, within: NodeScope())
      )
      guard priority > demands[index].priority else { continue }
      demands[index].owner = request.key
      demands[index].priority = priority
    }
    // The GPUs of such a node are taken. Room for others would block the first task in line for ever.
    for node in claims.awaitedNodes.members() where isGPUTaskInLine(on: node) {
      for index in demands.indices { demands[index].nodes[node] = false }
    }
    demands.sort { ($0.priority, $0.count) > ($1.priority, $1.count) }
    pass.gpuDemands = Array(demands.prefix(settings.budgets.gpuShapesMax))
  }

  /// Whether a task with GPUs waits for a node behind a task without them.
  private func isGPUTaskInLine(on node: Int) -> Bool {
    guard claims[node].count > 1 else { return false }
    let waiting = claims[node].filter { $0.requestRank != nil }
    return waiting.drop { $0.needs.gpuMillis > 0 }.contains { $0.needs.gpuMillis > 0 }
  }

  /// Cuts the claims for GPUs on the nodes of a planned start to their present size. Otherwise they would delay it.
  func sparingPlannedStarts(_ newClaims: [Claim]) -> [Claim] {
    var budgets: [Int: Resources] = [:]
    return newClaims.compactMap { claim in
      guard claim.isForIdleGPUs, hasPlannedStartWithoutGPUs(on: claim.node) else { return claim }
      let budget = budgets[claim.node] ?? amountsKeptForGPUs(on: claim.node)
      var cut = claim
      cut.count = min(claim.count, claim.needs.resources.count(in: budget))
      cut.inherited = claim.inherited.minimum(budget - cut.amounts)
      budgets[claim.node] = budget - cut.amounts - cut.inherited
      return cut.count > 0 || cut.inherited != .zero ? cut : nil
    }
  }

  private func hasPlannedStartWithoutGPUs(on node: Int) -> Bool {
    guard claims.awaitedNodes[node] else { return false }
    return claims[node].contains { claim in
      guard claim.isIndispensable, claim.needs.gpuMillis == 0, let owner = claim.owner else { return false }
      return plan(of: owner)?.start != nil
    }
  }

  private func amountsKeptForGPUs(on node: Int) -> Resources {
    claims[node].filter(\.isForIdleGPUs).reduce(.zero) { $0 + $1.amounts + $1.inherited }
  }

  /// The requests of frameworks with GPUs, and the first such lanes of each queue.
  private func gpuRequests(_ cluster: Cluster, _ queue: inout SchedulingQueue) -> [AllocationRequest] {
    var requests = round.frameworkGPURequests
    let budgets = settings.budgets
    for index in queue.ready.queues.indices {
      let member = queue.ready.queues[index].member
      let laneCount = max(budgets.gpuLanesPerQueueMin, budgets.gpuLanesMax / queue.ready.queues.count)
      for lane in queue.ready.queues[index].gpuLanes.prefix(laneCount) {
        guard let run = queue.firstReady(at: ReadyQueue.LaneIndex(queue: index, lane: lane), in: cluster)
        else { continue }
        requests.append(
          AllocationRequest(run, of: member, queue.ready.shares[member].account, cluster.shapes)
        )
      }
    }
    return requests
  }

  private func priority(for request: AllocationRequest, _ cluster: Cluster, _ queue: SchedulingQueue)
    -> Int32
  {
    guard let run = request.run, cluster.state.policy.looksAtPriorities else { return 0 }
    return priority(of: run.front, cluster, queue)
  }

  /// Obliges a request without GPUs to respect the claims for them.
  ///
  /// A task would starve if these took all its nodes. It then ignores them while its user
  /// has less than one such task.
  func rankAgainstGPUs(
    _ request: inout AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard !pass.gpuDemands.isEmpty, request.task.needs.gpuMillis == 0 else { return }
    // A task that may reclaim running work may also take idle room.
    if countWithinGuarantee(of: request, cluster, queue) > 0,
      starvation.hasWaited(request.key, for: settings.reclaimAfter, at: round.now)
    {
      return
    }
    var task = request.task
    task.rank.priorityAgainstGPUs = priority(for: request, cluster, queue)
    let nodes = request.nodes.subtracting(claims.nodes(barring: task, at: round.now))
    if !cluster.suffice(nodes, for: request.shape) {
      let user = cluster.state.jobs.user(of: request.job)
      let used = limitedUse(of: user, cluster, frameworks).dominantShare(of: cluster.total)
      guard used >= cluster.shapes.amounts(of: request.shape).dominantShare(of: cluster.total) else { return }
    }
    request.task = task
    request.nodes = nodes
  }
}
