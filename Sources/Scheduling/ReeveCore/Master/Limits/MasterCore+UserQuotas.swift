import ReeveModel

// The shares and resource limits of users during an allocation.
extension MasterCore {
  /// The attempts and offers of a user.
  func account(of user: UserNumber) -> UserAccount {
    var account = cluster.chargedAccount(of: user)
    for number in cluster.state.frameworks.live where number != .batch && owner(of: number) == user {
      account.used += frameworks[number].offered
    }
    return account
  }

  private func owner(of framework: FrameworkNumber) -> UserNumber {
    cluster.state.jobs.user(of: cluster.state.frameworks[framework].job)
  }

  /// The number of further tasks that the limit of a job's owner allows, next to `planned` resources.
  func countWithinLimit(of amounts: ResourceSet, in job: JobNumber, besides planned: ResourceSet = .zero)
    -> Int
  {
    guard let user = cluster.state.limitedUser(of: job) else { return .max }
    let name = cluster.state.jobs.users[user].name
    guard !cluster.state.limits[name].isDisabled, let quota = cluster.state.limits.quota(of: name) else {
      return 0
    }
    let used = account(of: user).used
    if amounts == .zero, quota.custom.contains(where: { used[$0.key] > $0.value }) { return 0 }
    // A resource that the plan uses up only stops the tasks that need it.
    var usage = used + planned
    usage.standard = usage.standard.minimum(quota.standard).maximum(used.standard)
    return quota.count(of: amounts, usage: usage)
  }

  func countWithinLimit(of run: ReadyQueue.LaneRun, besides planned: ResourceSet = .zero) -> Int {
    guard cluster.state.limits.hasQuotas else { return .max }
    return countWithinLimit(of: chargedAmounts(of: run.front.first), in: run.front.job, besides: planned)
  }

  func countWithinLimit(of request: AllocationRequest) -> Int {
    guard cluster.state.limits.hasQuotas else { return .max }
    if let run = request.run { return countWithinLimit(of: run) }
    return countWithinLimit(
      of: cluster.shapes.amounts(of: request.shape),
      in: cluster.state.frameworks[request.name.framework].job
    )
  }

  func chargedAmounts(of task: TaskNumber) -> ResourceSet {
    cluster.chargedAmounts(of: cluster.state.template(of: task), in: cluster.state.jobs.job(of: task))
  }

  /// The number of tasks of a run that its user may start. They leave room for the user's task of a better rank.
  mutating func userAllowance(for run: ReadyQueue.LaneRun) -> Int {
    guard let user = cluster.state.limitedUser(of: run.front.job) else { return .max }
    if let waiting = allocator.limitedTasks[user] {
      return countWithinLimit(of: run, besides: waiting.rank < run.front.rank ? waiting.amounts : .zero)
    }
    let count = countWithinLimit(of: run)
    if count == 0, !isStuckAtLimit(run.front.first), !cluster.suitableNodes(for: run.shape).isEmpty {
      allocator.limitedTasks[user] = (run.front.rank, chargedAmounts(of: run.front.first))
    }
    return count
  }

  /// Whether a task can't start until an operator changes the settings of its user.
  func isStuckAtLimit(_ task: TaskNumber) -> Bool {
    guard cluster.state.limits.hasQuotas else { return false }
    let user = owner(of: TaskRange(first: task, count: 1))
    return cluster.state.limits[user].isDisabled
      || cluster.state.limits.quota(of: user)?.count(of: chargedAmounts(of: task), usage: .zero) == 0
  }

  /// Explains why the limit of a job's owner allows no further task. `nil`: it does.
  func limitSentence(for amounts: ResourceSet, in job: JobNumber, rank: Double = -.infinity) -> String? {
    guard let user = cluster.state.limitedUser(of: job) else { return nil }
    let name = cluster.state.jobs.users[user].name
    let command = "An operator can change this with `reeve users set \(name.shellWord)"
    guard !cluster.state.limits[name].isDisabled, let quota = cluster.state.limits.quota(of: name) else {
      return "User \(name.quoted) is disabled. \(command) --enable`."
    }
    let planned = allocator.limitedTasks[user].flatMap { $0.rank < rank ? $0.amounts : nil } ?? .zero
    guard countWithinLimit(of: amounts, in: job, besides: planned) == 0 else { return nil }
    let reason =
      countWithinLimit(of: amounts, in: job) == 0
      ? "The task needs \(quota.words(of: amounts))." : "The rest is kept for a task that comes first."
    return
      "User \(name.quoted) is limited to \(quota.words) and uses \(quota.words(of: account(of: user).used)). "
      + "\(reason) \(command) --limit`."
  }

  /// Gives the sorter and the queue the accounts of the frameworks' owners, including their offers.
  mutating func weighOwners(in round: inout AllocationRound) {
    guard round.shares.hasRivals else { return }
    var accounts: [UserNumber: UserAccount] = [:]
    let external = cluster.state.frameworks.live.filter { $0 != .batch }
    for number in external {
      let user = owner(of: number)
      accounts[user, default: cluster.chargedAccount(of: user)].used += frameworks[number].offered
    }
    for number in external {
      let user = owner(of: number)
      round.shares.setUser(user, accounts[user] ?? UserAccount(), of: number)
    }
    for (user, account) in accounts { queue.ready.setAccount(account, of: user) }
    if let run = queue.ready.first { _ = weighOwner(of: run, in: &round) }
  }

  /// Updates the order of the queue after the turn of a framework.
  mutating func weighOwners(after framework: FrameworkNumber, in round: inout AllocationRound) {
    guard round.shares.hasRivals else { return }
    if framework != .batch, let account = round.shares.users[owner(of: framework)] {
      queue.ready.setAccount(account, of: owner(of: framework))
    }
    if let run = queue.ready.first { _ = weighOwner(of: run, in: &round) }
  }

  /// Lets the queue compete with the share of a run's owner.
  /// - Returns: whether it has competed for another user, so that its turn may be over.
  func weighOwner(of run: ReadyQueue.LaneRun, in round: inout AllocationRound) -> Bool {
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
