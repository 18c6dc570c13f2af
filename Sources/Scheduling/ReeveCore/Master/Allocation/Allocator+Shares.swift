import ReeveModel

// Fills the accounts of the share tree.
extension Allocator {
  /// Computes the use of the accounts again whose attempts, offers or reservations may have changed.
  ///
  /// With `includesAll`, it computes the others, too.
  mutating func weighAccounts(
    includesAll: Bool,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    let owners = markChangedAccounts(cluster, &queue)
    let roles = { cluster.state.frameworks.role(named: $0) }
    // A queue that users share competes against frameworks with the use of all of them.
    let needsAll = includesAll || !owners.isEmpty && !queue.ready.distinguishesUsers
    if needsAll || !queue.ready.shares.matches(cluster.total, roles: roles) {
      queue.ready.resetShares(in: cluster.total, roles: roles, weight: cluster.weight(of:))
    }
    weighStaleAccounts(with: owners, cluster, &queue, frameworks)
  }

  private typealias FrameworkAccount = (framework: FrameworkNumber, account: Int)

  /// - Returns: the accounts of all frameworks. They always count as changed.
  private mutating func markChangedAccounts(_ cluster: Cluster, _ queue: inout SchedulingQueue)
    -> [FrameworkAccount]
  {
    var owners: [FrameworkAccount] = []
    for number in cluster.state.frameworks.live where number != .batch {
      owners.append((number, account(of: number, cluster, &queue)))
    }
    for owner in owners { queue.ready.shares.markStale(owner.account) }
    for user in cluster.state.jobs.users.update(&weighedUses) {
      for use in weighedUses[user.index - 1] { _ = queue.ready.shares.account(of: user, in: use.role) }
      for account in queue.ready.shares.accounts(of: user) { queue.ready.shares.markStale(account) }
    }
    return owners
  }

  /// Offers and reservations leave their accounts stale, because the state doesn't show when they end.
  private mutating func weighStaleAccounts(
    with owners: [FrameworkAccount],
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    let backlogFraction = queue.ready.shares.accounts.count > 1 ? cluster.backlogFraction : 0
    for account in queue.ready.shares.accounts.indices where queue.ready.shares.accounts[account].isStale {
      let share = weighJobs(of: account, backlogFraction: backlogFraction, cluster, &queue)
      if !owners.isEmpty { queue.ready.setOwnShare(share, ofJobsIn: account) }
      queue.ready.shares.markWeighed(account)
      round.steps += 1
    }
    for (number, account) in owners {
      let withGPUs = cluster.state.frameworks[number].withGPUs
      addUse(cluster.state.frameworks[number].used, withGPUs: withGPUs, to: account, &queue)
      addUse(frameworks[number].offered, to: account, &queue)
    }
    for id in reservations.all(where: { $0.lane != nil }) {
      if let row = reservations[id] { addUse(cluster.shapes.amounts(of: row.shape), to: row.account, &queue) }
    }
  }

  /// Sets the use of an account to that of its jobs, with their surcharges and the user's past usage.
  /// - Returns: the dominant share of their attempts.
  private func weighJobs(
    of account: Int,
    backlogFraction: Double,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) -> Double {
    let user = queue.ready.shares.accounts[account].user
    queue.ready.shares.reset(account, weight: cluster.weight(of: user))
    guard user != UserNumber(0) else { return 0 }
    let role = queue.ready.shares.roles[queue.ready.shares.accounts[account].role].role.name
    var share = 0.0
    for use in weighedUses[user.index - 1] where use.role == role {
      addUse(use.used, withGPUs: use.withGPUs, to: account, &queue)
      if backlogFraction > 0 {
        queue.ready.shares.markBacklog(use.unstarted.scaled(by: backlogFraction), of: account)
      }
      share = use.used.dominantShare(of: cluster.total)
    }
    guard cluster.state.policy.halfLife != nil || !cluster.state.limits.surcharges.isEmpty else {
      return share
    }
    addUse(ResourceSet(cluster.surcharge(of: user) { $0 == role }), to: account, &queue)
    queue.ready.shares.chargeWithinRole(ResourceSet(cluster.surcharge(of: user) { $0 == nil }), to: account)
    queue.ready.shares.chargeWithinRole(cluster.pastUsage[user], to: account)
    return share
  }

  func account(
    of framework: FrameworkNumber,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  )
    -> Int
  {
    let user = cluster.state.jobs.user(of: cluster.state.frameworks[framework].job)
    return queue.ready.shares.account(of: user, in: cluster.state.frameworks[framework].info.role)
  }

  private func addUse(
    _ sum: ResourceSet,
    withGPUs part: ResourceSet,
    to account: Int,
    _ queue: inout SchedulingQueue
  ) {
    addUse(sum - part, to: account, &queue)
    if part.hasGPUs { addUse(part, to: account, &queue) }
  }

  private func addUse(_ resources: ResourceSet, to account: Int, _ queue: inout SchedulingQueue) {
    queue.ready.shares.addCommitted(resources, to: account)
    queue.ready.shares.charge(resources, to: account)
  }
}

extension Cluster {
  fileprivate func weight(of user: UserNumber) -> Double {
    guard !state.policy.criteria.shares.isEmpty, user != UserNumber(0) else { return 1 }
    return state.policy.criteria.entitledShare(of: state.jobs.users[user].name)
  }

  /// The part of the unstarted attempts that waits in backlogs. The others are starting on their nodes.
  var backlogFraction: Double {
    var count = 0
    for index in racks.rows.indices { for waiting in racks.rows[index].backlog { count += waiting.count } }
    for index in nodes.racks.indices {
      for charge in nodes.racks[index].charges where charge.node == nil { count += charge.count }
    }
    return count == 0
      ? 0 : Double(count) / Double(max(count, state.registry.racks.reduce(0) { $0 + $1.waitingCount }))
  }
}
