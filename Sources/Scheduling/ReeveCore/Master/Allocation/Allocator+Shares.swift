import ReeveModel

// Fills the accounts of the share tree, and takes requests in its order.
extension Allocator {
  /// Computes the use of all accounts again.
  func weighAccounts(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    var owners: [(framework: FrameworkNumber, account: Int)] = []
    for number in cluster.state.frameworks.live where number != .batch {
      owners.append((number, account(of: number, cluster, &queue)))
    }
    let users = cluster.state.jobs.users
    users.forEachJobUse { _ = queue.ready.shares.account(of: $0, in: $1.role) }
    let (roles, criteria) = (cluster.state.frameworks.roles, cluster.state.policy.criteria)
    queue.ready.resetShares(
      in: cluster.total,
      roles: { roles[$0] ?? Role(name: $0) },
      weight: {
        criteria.shares.isEmpty || $0 == UserNumber(0) ? 1 : criteria.entitledShare(of: users[$0].name)
      }
    )
    let backlogFraction = queue.ready.shares.accounts.count > 1 ? cluster.backlogFraction : 0
    users.forEachJobUse { user, use in
      let account = queue.ready.shares.account(of: user, in: use.role)
      addUse(use.used, withGPUs: use.withGPUs, to: account, &queue)
      if backlogFraction > 0 {
        queue.ready.shares.markBacklog(use.unstarted.scaled(by: backlogFraction), of: account)
      }
      guard !owners.isEmpty, let index = queue.ready.queue(of: user, in: use.role) else { return }
      queue.ready.shares[queue.ready.queues[index].member].ownShare += use.used.dominantShare(
        of: cluster.total
      )
    }
    for (number, account) in owners {
      let withGPUs = cluster.state.frameworks[number].withGPUs
      addUse(cluster.state.frameworks[number].used, withGPUs: withGPUs, to: account, &queue)
      addUse(frameworks[number].offered, to: account, &queue)
    }
    for id in reservations.all(where: { $0.lane != nil }) {
      if let row = reservations[id] { addUse(cluster.shapes.amounts(of: row.shape), to: row.account, &queue) }
    }
    guard cluster.state.policy.halfLife != nil || !cluster.state.limits.surcharges.isEmpty else { return }
    for account in queue.ready.shares.accounts.indices {
      let user = queue.ready.shares.accounts[account].user
      guard user != UserNumber(0) else { continue }
      let role = queue.ready.shares.roles[queue.ready.shares.accounts[account].role].role.name
      addUse(ResourceSet(cluster.surcharge(of: user) { $0 == role }), to: account, &queue)
      queue.ready.shares.chargeWithinRole(ResourceSet(cluster.surcharge(of: user) { $0 == nil }), to: account)
      queue.ready.shares.chargeWithinRole(cluster.pastUsage[user], to: account)
    }
  }

  private func account(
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
    queue.ready.shares.addCommitted(resources, to: queue.ready.shares.accounts[account].role)
    queue.ready.shares.charge(resources, to: account)
  }

  /// Counts tasks or slices that a request has got. The queue charges its tasks itself, when they leave it.
  mutating func noteGrant(
    of count: Int,
    to request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    if count > 0 { round.granted = (round.granted.quanta + 1, round.granted.tasks + count) }
    let amounts = chargedAmounts(of: request, cluster) * count
    queue.ready.shares.addCommitted(amounts, to: request.role)
    if request.run == nil { queue.ready.shares.charge(amounts, to: request.member) }
    if !waits.isEmpty { waits[request.key]?.since = round.now }
    for owner in formerlyKeptLimits(of: request, cluster) { round.formerKeptLimits[owner] = nil }
  }

  /// Makes the frameworks with requests members of their accounts, for this round.
  mutating func enterFrameworks(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    for number in cluster.state.frameworks.live where number != .batch {
      let keys = frameworks[number].requests(of: number, at: round.now)
      guard let first = keys.first else { continue }
      round.frameworkRequests[number] = keys[...]
      let member = ShareTree.Member(
        source: .framework(number),
        account: account(of: number, cluster, &queue),
        ownShare: (cluster.state.frameworks[number].used + frameworks[number].offered).dominantShare(
          of: cluster.total
        )
      )
      let (index, job) = (queue.ready.shares.add(member), cluster.state.frameworks[number].job)
      queue.ready.shares.setNextTask(cluster.shapes.amounts(of: first.shape), of: index)
      // A framework that declines its offers wouldn't use the GPUs.
      for key in keys
      where cluster.shapes.needs(of: key.shape).gpuMillis > 0
        && frameworks[number].demand(named: key)?.declines ?? 0 == 0
      {
        round.frameworkGPURequests.append(
          AllocationRequest(key, in: job, of: index, member.account, cluster.shapes)
        )
      }
    }
  }

  /// The next request in fair order, with the most tasks of its quantum. `nil`: all were passed over.
  mutating func nextRequest(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (request: AllocationRequest, quantumLength: Int)? {
    while true {
      if !queue.ready.distinguishesUsers, !round.frameworkRequests.isEmpty {
        lendAccountsToCommonQueues(cluster, &queue)
      }
      guard let quantum = queue.ready.shares.nextQuantum() else { return nil }
      let member = queue.ready.shares[quantum.index]
      if isLarge(cluster), pacer.interrupts(round) {
        if !round.isInterrupted { queue.ready.passOverAll() }
        (round.isCutShort, round.isInterrupted) = (true, true)
      }
      // Frameworks would otherwise get all room that the first lanes can't use, whatever their shares.
      if round.isCutShort {
        queue.ready.shares.noteWait(of: quantum.index)
        queue.ready.shares.setNextTask(nil, of: quantum.index)
        continue
      }
      if case .framework(let number) = member.source, let key = round.frameworkRequests[number]?.first {
        let job = cluster.state.frameworks[number].job
        var request = AllocationRequest(key, in: job, of: quantum.index, member.account, cluster.shapes)
        request.scope = scope(of: key, cluster, frameworks)
        return (request, quantum.length)
      }
      guard let run = queue.ready.run(in: quantum) else { return nil }
      if round.passedLaneCount >= settings.budgets.shallowDepth, round.now < nextDeepRound {
        round.isCutShort = true
        queue.ready.passOverAll()
      } else if !queue.dropStale(run, in: cluster) {
        return (AllocationRequest(run, of: quantum.index, member.account, cluster.shapes), quantum.length)
      }
    }
  }

  /// Lets a queue that users share compete against frameworks with the account of its next task.
  private func lendAccountsToCommonQueues(_ cluster: Cluster, _ queue: inout SchedulingQueue) {
    for index in queue.ready.queues.indices {
      guard let lane = queue.ready.queues[index].front?.lane,
        let job = queue.ready.queues[index].lanes[lane].ready.front?.job
      else { continue }
      let account = queue.ready.shares.account(
        of: cluster.state.jobs.user(of: job),
        in: cluster.state.role(ofJob: job)
      )
      queue.ready.shares[queue.ready.queues[index].member].account = account
    }
  }

  /// Excludes a request from the rest of the round, and records the reason.
  mutating func passOver(
    _ request: AllocationRequest,
    because reason: WaitReason,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    guard let run = request.run else {
      round.frameworkRequests[request.key.framework]?.removeFirst()
      let next = round.frameworkRequests[request.key.framework]?.first
      queue.ready.shares.setNextTask(next.map { cluster.shapes.amounts(of: $0.shape) }, of: request.member)
      return
    }
    queue.ready.passOver(run)
    round.reasons.append((request.key, reason))
    skipEqualLanes(after: request, passedFor: reason, cluster, &queue)
  }
}

extension Cluster {
  /// The part of the unstarted attempts that waits in backlogs. The others are starting on their nodes.
  fileprivate var backlogFraction: Double {
    var count = 0
    for index in racks.rows.indices { for waiting in racks.rows[index].backlog { count += waiting.count } }
    for index in nodes.racks.indices {
      for charge in nodes.racks[index].charges where charge.node == nil { count += charge.count }
    }
    return count == 0
      ? 0 : Double(count) / Double(max(count, state.registry.racks.reduce(0) { $0 + $1.waitingCount }))
  }
}
