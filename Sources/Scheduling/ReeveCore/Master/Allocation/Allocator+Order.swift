import OrderedCollections
import ReeveModel

// Takes the requests of a round in the order of the share tree.
extension Allocator {
  /// The comparison of this many queues costs one step.
  private static let queuesPerStep = 128
  /// A quantum costs this many steps for its search and its journal entry, and one more for each task.
  private static let stepsPerQuantum = 20

  /// Makes the frameworks with requests members of their accounts, for this round.
  mutating func enterFrameworks(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    for number in cluster.state.frameworks.live where number != .batch {
      var keys = frameworks[number].requests(of: number, at: round.now)
      if round.kind == .laterSlice { keys.removeAll(where: pass.passedFrameworkRequests.contains) }
      guard let first = keys.first else { continue }
      round.frameworkRequests[number] = keys[...]
      let member = ShareTree.Member(
        source: .framework(number),
        account: account(of: number, cluster, &queue),
        ownShare: (cluster.state.frameworks[number].used + frameworks[number].offered).dominantShare(
          of: cluster.total
        )
      )
      let index = queue.ready.shares.add(member)
      let job = cluster.state.frameworks[number].job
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

  /// The next request in fair order, with the most tasks of its quantum. `nil`: the round is over.
  mutating func nextRequest(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (request: AllocationRequest, quantumLength: Int)? {
    while true {
      if let index = round.servedQueue.take() { chooseAgain(in: index, cluster, &queue, frameworks) }
      if !queue.ready.distinguishesUsers, !round.frameworkRequests.isEmpty {
        lendAccountsToCommonQueues(cluster, &queue)
      }
      guard let quantum = queue.ready.shares.nextQuantum() else { return nil }
      if round.hasServed, round.steps + round.grantSteps >= settings.budgets.stepsPerRound {
        round.hasYielded = true
        return nil
      }
      round.steps += 1 + queue.ready.queues.count / Self.queuesPerStep
      let member = queue.ready.shares[quantum.index]
      if case .framework(let number) = member.source, let key = round.frameworkRequests[number]?.first {
        let job = cluster.state.frameworks[number].job
        var request = AllocationRequest(key, in: job, of: quantum.index, member.account, cluster.shapes)
        request.scope = scope(of: key, cluster, frameworks)
        round.hasServed = true
        return (request, quantum.length)
      }
      guard let run = queue.ready.run(in: quantum) else { return nil }
      if round.kind == .short {
        guard confirmChoice(of: run.laneIndex, cluster, &queue, frameworks) else { continue }
        round.servedQueue = run.laneIndex.queue
      }
      round.hasServed = true
      guard !queue.dropStale(run, in: cluster) else { continue }
      return (AllocationRequest(run, of: quantum.index, member.account, cluster.shapes), quantum.length)
    }
  }

  /// Lets a queue that users share compete against frameworks with the account of its next task.
  private func lendAccountsToCommonQueues(_ cluster: Cluster, _ queue: inout SchedulingQueue) {
    for index in queue.ready.queues.indices {
      guard let lane = queue.ready.nextLane(of: index),
        let job = queue.ready.queues[index].lanes[lane].ready.front?.job
      else { continue }
      let account = queue.ready.shares.account(
        of: cluster.state.jobs.user(of: job),
        in: cluster.state.role(ofJob: job)
      )
      queue.ready.shares[queue.ready.queues[index].member].account = account
    }
  }

  /// Counts tasks or slices that a request has got. The queue charges its tasks itself, when they leave it.
  mutating func noteGrant(
    of count: Int,
    to request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    let amounts = chargedAmounts(of: request, cluster) * count
    queue.ready.shares.addCommitted(amounts, to: request.account)
    if request.run == nil { queue.ready.shares.charge(amounts, to: request.member) }
    if !waits.isEmpty, waits[request.key] != nil {
      waits[request.key]?.since = round.now
      round.grantedWaits.append(request.key)
    }
    releaseKeptLimits(of: request, cluster)
    if count > 0 { round.grantSteps += Self.stepsPerQuantum + count }
  }

  /// Excludes a request from the rest of the round, and records the reason.
  mutating func passOver(
    _ request: AllocationRequest,
    because reason: WaitReason,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    guard let run = request.run else {
      if round.kind != .short { pass.passedFrameworkRequests.insert(request.key) }
      round.frameworkRequests[request.key.framework]?.removeFirst()
      guard let next = round.frameworkRequests[request.key.framework]?.first else {
        return queue.ready.shares.withdraw(request.member)
      }
      return queue.ready.shares.setNextTask(cluster.shapes.amounts(of: next.shape), of: request.member)
    }
    queue.ready.noteWait(of: run.laneIndex, for: reason, inRound: round.number, at: round.now)
    if round.kind == .short { noteRefusal(of: run, request.key, queue) } else { queue.ready.passOver(run) }
  }
}
