import OrderedCollections
import ReeveModel

// Blocked tasks claim nodes only when a later one is about to pass them.
//
// Until then the order alone protects them, and racks can use their backlogs on all nodes.
extension Allocator {
  /// The shortest time between two reviews of a task's claims. It grows with the wait, so that they stay in the end.
  private static let reviewIntervalMin = TimeSpan.seconds(2)

  /// Lets the blocked requests claim nodes that another one could take.
  ///
  /// `passes` tells whether the other request passes a blocked one. By default, it passes all.
  mutating func claimNodes(
    before overtaker: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions,
    passing passes: (AllocationRequest) -> Bool = { _ in true }
  ) {
    var keptCount = 0
    round.steps += round.unclaimed.count / Self.claimsPerStep
    for position in round.unclaimed.indices {
      let index = round.unclaimed[position]
      if round.blocked[index].nodes.intersects(overtaker.nodes), passes(round.blocked[index]) {
        let blocked = round.blocked[index]
        if deservesClaim(blocked, before: overtaker, cluster),
          !claimNodes(for: blocked, before: overtaker, cluster, queue, frameworks)
        {
          continue
        }
      }
      round.unclaimed[keptCount] = index
      keptCount += 1
    }
    round.unclaimed.removeLast(round.unclaimed.count - keptCount)
  }

  /// Lets a blocked request claim nodes, if earlier rounds may have passed it unseen.
  ///
  /// A lane whose tasks keep starting needs none. They would only close nodes to the backlogs.
  mutating func claimNodes(
    forOvertaken request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard pass.overtakers.count > 0, maySearchNodes(for: request.key) else { return }
    if let lane = request.key.lane {
      let since = queue.ready.wait(at: lane)?.since ?? round.now
      guard since + settings.claimAfter <= round.now else { return }
    }
    round.steps += pass.overtakers.count / Self.claimsPerStep
    guard
      let overtaker = pass.overtakers.first(
        passing: request,
        at: queue.ready.shares.place(of: request.member)
      ),
      deservesClaim(request, before: overtaker, cluster)
    else { return }
    _ = claimNodes(for: request, before: overtaker, cluster, queue, frameworks)
  }

  /// The policy decides between the jobs of a role. Others get claims at the latest after `claimAfter`.
  private func deservesClaim(
    _ blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: Cluster
  ) -> Bool {
    if blocked.run != nil && overtaker.run != nil {
      if cluster.state.policy.backfills || cluster.shapes.isGang(blocked.shape) { return true }
      if blocked.role == overtaker.role { return false }
    }
    return starvation.hasWaited(blocked.key, for: settings.claimAfter, at: round.now)
  }

  /// Claims a node for each task of a request that comes before another request.
  /// - Returns: whether a still later request may need more claims for it.
  private mutating func claimNodes(
    for blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    guard !pass.defersSearch(for: blocked.key) else { return false }
    let claimedCount = claims.nodes(of: blocked.key).count
    guard !cluster.shapes.isGang(blocked.shape) else {
      guard claimedCount == 0, maySearchNodes(for: blocked.key) else { return false }
      if queue.ready.distinguishesUsers, followsEqualGang(blocked) { return false }
      planGang(blocked, isPassed: true, cluster)
      return false
    }
    guard maySearchNodes(for: blocked.key) else { return false }
    let waitingCount = waitingCount(of: blocked, cluster, queue, frameworks)
    let wantedCount = min(waitingCount, count(of: blocked, before: overtaker, cluster, queue))
    var missingCount = min(wantedCount - claimedCount, claimsLeft(for: blocked.task, cluster))
    guard missingCount > 0 else { return claimedCount >= wantedCount && wantedCount < waitingCount }
    beginSearch(for: blocked)
    let (unclaimed, awaited) = claimableNodes(for: blocked, cluster)
    var nodes = nodesWithGap(among: awaited, for: blocked, cluster)
    nodes.formUnion(unclaimed)
    var options = taskOptions(on: nodes, toChoose: missingCount, for: blocked, cluster, queue, frameworks)
    if options.isEmpty, mayStandInLine(blocked, on: awaited) {
      missingCount = 1
      options = taskOptions(on: awaited, toChoose: 1, for: blocked, cluster, queue, frameworks)
    }
    for claim in PassedTaskRule.claims(for: missingCount, of: blocked.task, among: options) {
      claims.add(claim)
    }
    enforceClaimLimit(for: blocked.task, cluster)
    planReview(of: blocked.key, among: options)
    return options.count >= missingCount && wantedCount < waitingCount
  }

  /// The nodes on which a task would end before the plan that has them starts.
  private mutating func nodesWithGap(
    among awaited: NodeBitset,
    for request: AllocationRequest,
    _ cluster: Cluster
  )
    -> NodeBitset
  {
    var nodes = NodeBitset()
    guard let limit = request.task.bound else { return nodes }
    for node in awaited.members() {
      nodes[node] = round.now + limit <= claims[node].last?.gapEnd ?? round.now
    }
    nodes = sample(of: nodes, toChoose: 1, cluster)
    for node in nodes.members() {
      let start = outlook(of: request, on: node, cluster)?.start.time ?? .distantFuture
      nodes[node] = start + limit <= claims[node].last?.gapEnd ?? round.now
    }
    return nodes
  }

  /// Whether an earlier gang of the same owner and shape has a plan. A plan for each time limit would exceed a user's share.
  private func followsEqualGang(_ gang: AllocationRequest) -> Bool {
    claims.nodesByRequest.keys.contains { key in
      key.shape == gang.shape && key.owner == gang.key.owner
        && claims.rank(of: key).map(gang.task.rank.outranks) == false
    }
  }

  /// Number of tasks of a blocked request that would start before a later request, if they fitted.
  private func count(
    of blocked: AllocationRequest,
    before overtaker: AllocationRequest,
    _ cluster: Cluster,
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

  /// Moves the claims of single tasks to better nodes, and away from endless attempts.
  mutating func moveClaims(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard round.kind != .short, let reviewAt = waits[request.key]?.reviewAt, reviewAt <= round.now else {
      return
    }
    beginSearch(for: request)
    var own = NodeBitset()
    for node in claims.nodes(of: request.key) { own[node] = true }
    var nodes = own
    if maySearchNodes(for: request.key) {
      let unclaimed = claimableNodes(for: request, cluster).unclaimed.subtracting(claims.awaitedNodes)
      nodes.formUnion(sample(of: unclaimed, toChoose: own.count, cluster))
    }
    let options = taskOptions(on: nodes, toChoose: nodes.count, for: request, cluster, queue, frameworks)
    replaceClaims(
      of: request.key,
      by: PassedTaskRule.claims(for: own.count, of: request.task, among: options)
    )
    planReview(of: request.key, among: options)
  }

  /// Plans the next review of a request's claims, which were chosen among some options.
  private mutating func planReview(of key: RequestKey, among options: [PassedTaskRule.Option]) {
    let nodes = Set(claims.nodes(of: key))
    guard let wait = waits[key], !nodes.isEmpty else { return }
    waits[key]?.obstacle = nil
    let endless = options.filter { nodes.contains($0.node) }.compactMap(\.endlessFrom).min()
    let regular =
      wait.reviewAt > round.now
      ? wait.reviewAt : round.now + max(Self.reviewIntervalMin, round.now - wait.firstSearch)
    waits[key]?.reviewAt = min(regular, endless ?? regular)
  }

  private mutating func taskOptions(
    on nodes: NodeBitset,
    toChoose count: Int,
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> [PassedTaskRule.Option] {
    let seeksOthers = waitingCount(of: request, cluster, queue, frameworks) > 1
    let own = Set(claims.nodes(of: request.key))
    var options: [PassedTaskRule.Option] = []
    for node in sample(of: nodes, toChoose: count, cluster).members() where cluster.nodes.isDependable(node) {
      guard let (timeline, start) = outlook(of: request, on: node, cluster) else { continue }
      let wait = timeline.expectedWait(of: request.task.needs)
      guard round.now + wait <= deadline(for: request.task, on: node, cluster) else { continue }
      var option = PassedTaskRule.Option(
        node: node,
        expectedWait: wait,
        shortage: cluster.nodes.rooms[node].shortage(of: request.task.needs)
      )
      option.endlessFrom = start.endlessFrom
      option.isClaimed = own.contains(node)
      option.levelsNoShare = seeksOthers && levelsNoShare(in: timeline, for: request, cluster, queue)
      options.append(option)
    }
    return options
  }

  /// Whether a task would only replace one of a user who has no more than its own.
  ///
  /// The first task of a request gets such a node anyway. Further ones must claim others to level the shares.
  private func levelsNoShare(
    in timeline: NodeTimeline,
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> Bool {
    guard !timeline.room.fits(request.task.needs) else { return false }
    return timeline.hasSlot(for: request.task.needs) { job in
      guard cluster.state.jobs.has(job) else { return false }
      let user = cluster.state.jobs.user(of: job)
      let account = queue.ready.shares.existingAccount(of: user, in: cluster.state.role(ofJob: job))
      return account.map { !queue.ready.shares.hasMore($0, than: request.account) } ?? false
    }
  }
}
