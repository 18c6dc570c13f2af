import ReeveModel

// The shares and resource limits of users during an allocation.
extension Allocator {
  /// The attempts and offers of a user.
  func account(of user: UserNumber, _ cluster: Cluster, _ frameworks: FrameworkSessions) -> UserAccount {
    var account = cluster.chargedAccount(of: user)
    for number in cluster.state.frameworks.live where number != .batch && owner(of: number, cluster) == user {
      account.used += frameworks[number].offered
    }
    return account
  }

  private func owner(of framework: FrameworkNumber, _ cluster: Cluster) -> UserNumber {
    cluster.state.jobs.user(of: cluster.state.frameworks[framework].job)
  }

  /// The number of further tasks that the limit of a job's owner allows, next to `planned` resources.
  func countWithinLimit(
    of amounts: ResourceSet,
    in job: JobNumber,
    besides planned: ResourceSet = .zero,
    _ cluster: Cluster,
    _ frameworks: FrameworkSessions
  )
    -> Int
  {
    guard let user = cluster.state.limitedUser(of: job) else { return .max }
    let name = cluster.state.jobs.users[user].name
    guard !cluster.state.limits[name].isDisabled, let quota = cluster.state.limits.quota(of: name) else {
      return 0
    }
    let used = account(of: user, cluster, frameworks).used
    if amounts == .zero, quota.custom.contains(where: { used[$0.key] > $0.value }) { return 0 }
    // A resource that the plan uses up only stops the tasks that need it.
    var usage = used + planned
    usage.standard = usage.standard.minimum(quota.standard).maximum(used.standard)
    return quota.count(of: amounts, usage: usage)
  }

  func countWithinLimit(
    of run: ReadyQueue.LaneRun,
    besides planned: ResourceSet = .zero,
    _ cluster: Cluster,
    _ frameworks: FrameworkSessions
  ) -> Int {
    guard cluster.state.limits.hasQuotas else { return .max }
    return countWithinLimit(
      of: cluster.chargedAmounts(of: run.front.first),
      in: run.front.job,
      besides: planned,
      cluster,
      frameworks
    )
  }

  func countWithinLimit(of request: AllocationRequest, _ cluster: Cluster, _ frameworks: FrameworkSessions)
    -> Int
  {
    guard cluster.state.limits.hasQuotas else { return .max }
    if let run = request.run { return countWithinLimit(of: run, cluster, frameworks) }
    return countWithinLimit(
      of: cluster.shapes.amounts(of: request.shape),
      in: cluster.state.frameworks[request.name.framework].job,
      cluster,
      frameworks
    )
  }

  /// The number of tasks of a run that its user may start. They leave room for the user's task of a better rank.
  mutating func userAllowance(
    for run: ReadyQueue.LaneRun,
    _ cluster: inout Cluster,
    _ frameworks: FrameworkSessions
  ) -> Int {
    guard let user = cluster.state.limitedUser(of: run.front.job) else { return .max }
    if let waiting = limitedTasks[user] {
      return countWithinLimit(
        of: run,
        besides: waiting.rank < run.front.rank ? waiting.amounts : .zero,
        cluster,
        frameworks
      )
    }
    let count = countWithinLimit(of: run, cluster, frameworks)
    if count == 0, !cluster.isStuckAtLimit(run.front.first), !cluster.suitableNodes(for: run.shape).isEmpty {
      limitedTasks[user] = (run.front.rank, cluster.chargedAmounts(of: run.front.first))
    }
    return count
  }

  /// Gives the sorter and the queue the accounts of the frameworks' owners, including their offers.
  mutating func weighOwners(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard round.shares.hasRivals else { return }
    var accounts: [UserNumber: UserAccount] = [:]
    let external = cluster.state.frameworks.live.filter { $0 != .batch }
    for number in external {
      let user = owner(of: number, cluster)
      accounts[user, default: cluster.chargedAccount(of: user)].used += frameworks[number].offered
    }
    for number in external {
      let user = owner(of: number, cluster)
      round.shares.setUser(user, accounts[user] ?? UserAccount(), of: number)
    }
    for (user, account) in accounts { queue.ready.setAccount(account, of: user) }
    if let run = queue.ready.first { _ = weighOwner(of: run, cluster) }
  }

  /// Updates the order of the queue after the turn of a framework.
  mutating func weighOwners(
    after framework: FrameworkNumber,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    guard round.shares.hasRivals else { return }
    if framework != .batch, let account = round.shares.users[owner(of: framework, cluster)] {
      queue.ready.setAccount(account, of: owner(of: framework, cluster))
    }
    if let run = queue.ready.first { _ = weighOwner(of: run, cluster) }
  }

  /// Lets the queue compete with the share of a run's owner.
  /// - Returns: whether it has competed for another user, so that its turn may be over.
  mutating func weighOwner(of run: ReadyQueue.LaneRun, _ cluster: Cluster) -> Bool {
    guard round.shares.hasRivals else { return false }
    let user = cluster.state.jobs.user(of: run.front.job)
    guard user != round.shares.user(of: .batch) else { return false }
    round.shares.setUser(user, round.shares.users[user] ?? cluster.chargedAccount(of: user), of: .batch)
    return true
  }
}

extension ClusterState {
  /// The role in which a framework competes.
  ///
  /// Until an operator divides the cluster between `default` and `batch`, ordinary users compete in `batch`.
  /// Otherwise one framework would get as much as the jobs of all users together.
  func competingRole(of framework: FrameworkNumber) -> Role {
    let info = frameworks[framework].info
    guard info.role == Role.defaultName, limits[info.user].isOrdinary,
      frameworks.roles[Role.defaultName] == nil, frameworks.roles[Role.batchName] == nil
    else { return frameworks.role(of: framework) }
    return frameworks.role(of: .batch)
  }
}
