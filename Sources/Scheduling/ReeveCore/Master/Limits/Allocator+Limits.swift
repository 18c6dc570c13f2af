import ReeveModel

enum LimitOwner: Hashable, Sendable {
  case user(UserNumber)
  /// Index in `ShareTree`.
  case role(Int)
}

/// A part of a limit that is kept for a waiting request.
struct KeptLimit: Sendable {
  let owner: RequestKey
  let amounts: ResourceSet
  /// Only tasks with a worse rank must leave it.
  let rank: Double
}

// The limits of users and roles.
extension Allocator {
  /// The number of tasks that the limits of a request allow in one quantum.
  mutating func allowance(
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) -> Int {
    var count = Int.max
    if let user = cluster.state.limitedUser(of: request.job) {
      count = try allowance(for: request, under: .user(user), cluster, &queue, frameworks)
    }
    if queue.ready.shares.roles[request.role].role.limit != .unlimited {
      count = min(
        count,
        try allowance(for: request, under: .role(request.role), cluster, &queue, frameworks)
      )
    }
    // The role loses its precedence when it reaches its guarantee.
    guard queue.ready.shares.hasPrecedence(request.role) else { return count }
    return min(count, max(1, countWithinGuarantee(of: request, cluster, queue)))
  }

  func countWithinGuarantee(of request: AllocationRequest, _ cluster: Cluster, _ queue: SchedulingQueue)
    -> Int
  {
    queue.ready.shares.countWithinGuarantee(of: chargedAmounts(of: request, cluster), in: request.role)
  }

  private mutating func allowance(
    for request: AllocationRequest,
    under owner: LimitOwner,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) -> Int {
    guard let (quota, used) = limit(of: owner, cluster, queue, frameworks) else { throw .limit(owner) }
    let amounts = limitedAmounts(of: request, cluster)
    let count = quota.count(of: amounts, usage: used)
    guard count > 0 else {
      guard quota.count(of: amounts, usage: .zero) > 0, !request.nodes.isEmpty
      else { throw .limit(owner) }
      if case .role = owner { queue.ready.shares.noteWaitWithinRole(of: request.account) }
      if round.kind == .short {
        if keptLimit(of: owner)?.owner == request.key { round.postponed.insert(request.key) }
      } else if pass.keptLimits[owner] == nil {
        keepLimit(quota, of: owner, amounts, for: request, cluster, queue)
      }
      throw .limit(owner)
    }
    guard let kept = keptLimit(of: owner, from: request.key, rank: request.run?.front.rank ?? 0) else {
      return count
    }
    let restCount = quota.count(of: amounts, usage: used, besides: kept.amounts)
    guard restCount > 0 else { throw .keptLimit(owner, for: kept.owner) }
    return restCount
  }

  /// A short round lacks the earlier requests, so it also follows the pass before.
  private func keptLimit(of owner: LimitOwner) -> KeptLimit? {
    pass.keptLimits[owner] ?? (round.kind == .short ? pass.formerKeptLimits[owner] : nil)
  }

  /// The part of a role's limit that is kept for a waiting request.
  func keptAmounts(ofRole name: String, _ queue: SchedulingQueue) -> ResourceSet {
    guard let role = queue.ready.shares.roles.firstIndex(where: { $0.role.name == name }) else {
      return .zero
    }
    return (pass.keptLimits[.role(role)] ?? pass.formerKeptLimits[.role(role)])?.amounts ?? .zero
  }

  /// The part of a limit that a request must leave.
  private func keptLimit(of owner: LimitOwner, from request: RequestKey, rank: Double) -> KeptLimit? {
    keptLimit(of: owner).flatMap { $0.owner != request && $0.rank < rank ? $0 : nil }
  }

  /// Whether the rest of a limit suffices for the first task of a lane.
  @inline(never) mutating func fitsLimit(
    _ lane: ReadyQueue.LaneIndex,
    of owner: LimitOwner,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    if round.lastLimit?.owner != owner {
      round.lastLimit = (owner, limit(of: owner, cluster, queue, frameworks))
    }
    guard let (quota, used) = round.lastLimit?.limit else { return false }
    let memoryMax = queue.ready.queues[lane.queue].lanes[lane.lane].kind.memoryMax
    let amounts = queue.ready.queues[lane.queue].lanes[lane.lane].resources.grown(to: memoryMax)
    guard quota.count(of: amounts, usage: used) > 0 else { return false }
    let head = queue.ready.head(at: lane)
    let kept = keptLimit(of: owner, from: RequestKey(.lane(lane), head.shape), rank: head.position.rank)
    return kept.map { quota.count(of: amounts, usage: used, besides: $0.amounts) > 0 } ?? true
  }

  /// Ends the keeping of limits for the lanes that have lost their tasks.
  mutating func releaseUnneededLimits(_ ready: ReadyQueue) {
    func isNeeded(_ kept: KeptLimit) -> Bool { kept.owner.lane.map { ready.count(at: $0) > 0 } ?? true }
    for (owner, kept) in pass.keptLimits where !isNeeded(kept) { pass.keptLimits[owner] = nil }
    for (owner, kept) in pass.formerKeptLimits where !isNeeded(kept) { pass.formerKeptLimits[owner] = nil }
  }

  /// Ends the keeping of limits for a request that has got a task.
  mutating func releaseKeptLimits(of request: AllocationRequest, _ cluster: Cluster) {
    guard !pass.keptLimits.isEmpty || !pass.formerKeptLimits.isEmpty else { return }
    for owner in limitOwners(of: request, cluster) {
      if pass.keptLimits[owner]?.owner == request.key { pass.keptLimits[owner] = nil }
      if pass.formerKeptLimits[owner]?.owner == request.key { pass.formerKeptLimits[owner] = nil }
    }
  }

  /// Keeps a part of a limit for the first request that exceeds the rest, unless endless attempts are in its way.
  ///
  /// A user's less urgent tasks always leave it, because no preemption can win it back.
  private mutating func keepLimit(
    _ quota: ResourceQuota,
    of owner: LimitOwner,
    _ amounts: ResourceSet,
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) {
    guard request.key.lane.map({ reservations.pendingCount(for: $0) }) ?? 0 == 0 else { return }
    if case .user = owner, let rank = request.run?.front.rank {
      pass.keptLimits[owner] = KeptLimit(owner: request.key, amounts: amounts, rank: rank)
    }
    guard cluster.state.policy.backfills else { return }
    if endlessUse.validUntil <= round.now {
      endlessUse = (sumEndlessAttempts(cluster, queue), round.now + endlessUseInterval)
    }
    guard quota.count(of: amounts, usage: endlessUse.amounts[owner] ?? .zero) > 0 else { return }
    pass.keptLimits[owner] = KeptLimit(owner: request.key, amounts: amounts, rank: -.infinity)
    scheduleRound(at: endlessUse.validUntil)
    // The request keeps its nodes. Otherwise later tasks would take these and the limit in turn.
    round.postponed.insert(request.key)
  }

  /// Lets a request that has waited for a limit keep its part while it waits for nodes.
  ///
  /// Otherwise later tasks would take the limit back each time, before the request gets a claim.
  mutating func renewKeptLimits(for request: AllocationRequest, _ cluster: Cluster) {
    guard !pass.formerKeptLimits.isEmpty else { return }
    for owner in limitOwners(of: request, cluster) where pass.keptLimits[owner] == nil {
      guard let kept = pass.formerKeptLimits[owner], kept.owner == request.key, kept.rank == -.infinity else {
        continue
      }
      guard obstacle(to: request.key) == nil,
        request.key.lane.map({ reservations.pendingCount(for: $0) }) ?? 0 == 0
      else { return }
      pass.keptLimits[owner] = kept
    }
  }

  private func limitOwners(of request: AllocationRequest, _ cluster: Cluster) -> [LimitOwner] {
    [.user(cluster.state.jobs.user(of: request.job)), .role(request.role)]
  }

  private func sumEndlessAttempts(_ cluster: Cluster, _ queue: SchedulingQueue) -> [LimitOwner:
    ResourceSet]
  {
    var sums = [LimitOwner: ResourceSet]()
    var gangs = Set<TaskNumber>()
    for node in cluster.nodes.rows.indices where cluster.nodes.rows[node].offer.availability != .absent {
      guard cluster.occupancy.mayHaveEndless(on: cluster.nodes.rooms[node].number, at: round.now) else {
        continue
      }
      for occupant in cluster.occupants(of: node, at: round.now) {
        let task = occupant.name.task
        let user = cluster.state.jobs.user(of: occupant.job)
        guard let endless = occupant.endlessFrom, endless <= round.now,
          occupant.nodes == 1 || gangs.insert(task).inserted,
          let template = cluster.state.active[task]?.template,
          let account = queue.ready.shares.existingAccount(
            of: user,
            in: cluster.state.role(ofJob: occupant.job)
          )
        else { continue }
        var amounts = cluster.chargedAmounts(of: template, in: occupant.job)
        if let size = cluster.state.limits.sizes[task] { amounts.standard = size.resources }
        amounts = amounts.grown(to: cluster.state.holdings[template.index].memoryMax)
        sums[.user(user), default: .zero] += amounts
        sums[.role(queue.ready.shares.accounts[account].role), default: .zero] += amounts
      }
    }
    return sums
  }

  /// A limit with its present use. `nil`: the user is disabled.
  func limit(
    of owner: LimitOwner,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (quota: ResourceQuota, used: ResourceSet)? {
    switch owner {
    case .role(let role):
      return (queue.ready.shares.roles[role].role.limit, limitedUse(ofRole: role, cluster, queue))
    case .user(let user):
      let name = cluster.state.jobs.users[user].name
      guard !cluster.state.limits.disabledUsers.contains(name) else { return nil }
      return (cluster.state.limits.quota(of: name) ?? .unlimited, limitedUse(of: user, cluster, frameworks))
    }
  }

  /// The resources that each task of a request adds to its share and its guarantee.
  func chargedAmounts(of request: AllocationRequest, _ cluster: Cluster) -> ResourceSet {
    guard cluster.shapes.needs(of: request.shape).isExclusive, let run = request.run else {
      return cluster.shapes.amounts(of: request.shape)
    }
    return cluster.chargedAmounts(of: run.front.first)
  }

  /// The resources that each task of a request adds to its limits.
  private func limitedAmounts(of request: AllocationRequest, _ cluster: Cluster) -> ResourceSet {
    chargedAmounts(of: request, cluster).grown(to: request.run?.memoryMax ?? 0)
  }

  func limitedUse(ofRole role: Int, _ cluster: Cluster, _ queue: SchedulingQueue) -> ResourceSet {
    queue.ready.shares.roles[role].committed
      + cluster.state.limits.headroom[role: queue.ready.shares.roles[role].role.name]
  }

  /// The attempts and offers of a user, as its limit counts them.
  func limitedUse(of user: UserNumber, _ cluster: Cluster, _ frameworks: FrameworkSessions) -> ResourceSet {
    var used = cluster.chargedUse(of: user)
    used += cluster.state.limits.headroom[user: cluster.state.jobs.users[user].name]
    for number in cluster.state.frameworks.live
    where number != .batch && cluster.state.jobs.user(of: cluster.state.frameworks[number].job) == user {
      used += frameworks[number].offered
    }
    return used
  }

  /// The number of further tasks that the limit of a job's owner allows, next to `planned` resources.
  func countWithinLimit(
    of amounts: ResourceSet,
    in job: JobNumber,
    besides planned: ResourceSet = .zero,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Int {
    guard let user = cluster.state.limitedUser(of: job) else { return .max }
    guard let (quota, used) = limit(of: .user(user), cluster, queue, frameworks) else { return 0 }
    if amounts == .zero, quota.custom.contains(where: { used[$0.key] > $0.value }) { return 0 }
    return quota.count(of: amounts, usage: used, besides: planned)
  }

  func countWithinLimit(
    of run: ReadyQueue.LaneRun,
    besides planned: ResourceSet = .zero,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Int {
    guard cluster.state.limits.hasQuotas else { return .max }
    let taskIndex = cluster.state.jobs[run.front.job].taskIndex(run.front.first)
    let template = cluster.state.jobs.template(at: taskIndex, of: run.front.job)
    return countWithinLimit(
      of: cluster.chargedAmounts(of: template, in: run.front.job).grown(to: run.memoryMax),
      in: run.front.job,
      besides: planned,
      cluster,
      queue,
      frameworks
    )
  }

  /// Adds as many tasks of a request to `planned` as its limits allow, and returns their number.
  func plan(
    _ countMax: Int,
    of request: AllocationRequest,
    withinLimitsBesides planned: inout [LimitOwner: ResourceSet],
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Int {
    var owners: [LimitOwner] = cluster.state.limitedUser(of: request.job).map { [.user($0)] } ?? []
    if queue.ready.shares.roles[request.role].role.limit != .unlimited { owners.append(.role(request.role)) }
    guard !owners.isEmpty else { return countMax }
    let amounts = limitedAmounts(of: request, cluster)
    var count = countMax
    for owner in owners {
      guard let (quota, used) = limit(of: owner, cluster, queue, frameworks) else { return 0 }
      let others = pass.formerKeptLimits[owner]?.owner == request.key ? nil : planned[owner]
      count = min(count, quota.count(of: amounts, usage: used, besides: others ?? .zero))
    }
    for owner in owners { planned[owner, default: .zero] += amounts * count }
    return count
  }

  /// The number of further tasks that the limit of a role allows.
  func countWithinLimit(
    of amounts: ResourceSet,
    inRole role: Int,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> Int {
    let usage = limitedUse(ofRole: role, cluster, queue)
    return queue.ready.shares.roles[role].role.countWithinLimit(of: amounts, usage: usage)
  }

  /// Number of tasks of a request that need a node, within its limits. Preemptors have one.
  func waitingCount(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Int {
    let amounts = limitedAmounts(of: request, cluster)
    let roleCount = countWithinLimit(of: amounts, inRole: request.role, cluster, queue)
    guard let run = request.run else {
      let userCount = countWithinLimit(of: amounts, in: request.job, cluster, queue, frameworks)
      return min(frameworks[request.key.framework].waitingCount(of: request.key), userCount, roleCount)
    }
    let count = min(
      queue.ready.count(at: run.laneIndex),
      countWithinLimit(of: run, cluster, queue, frameworks)
    )
    return max(0, min(roleCount, count - reservations.pendingCount(for: run.laneIndex)))
  }
}

extension ResourceQuota {
  /// A resource that `planned` uses up only stops the tasks that need it.
  fileprivate func count(of amounts: ResourceSet, usage used: ResourceSet, besides planned: ResourceSet)
    -> Int
  {
    var usage = used + planned
    usage.standard = usage.standard.minimum(standard).maximum(used.standard)
    return count(of: amounts, usage: usage)
  }
}
