import DequeModule
import ReeveModel

/// A result of the allocator, which the core commits or sends.
enum AllocationDecision: Sendable {
  /// Assigns tasks to a rack. Without placements, they join its backlog.
  case assign([TaskNumber], RackNumber, ArraySlice<PredictedPlacement>)
  /// Assigns a task to the resources that its rack has reserved.
  case useReservation(ReservationID, TaskNumber, RackNumber)
  /// Assigns the members of a gang, by rank.
  case assignGang(TaskNumber, [NodeNumber])
  case offer([FrameworkOffer], FrameworkNumber)
  /// Stops an attempt for a gang. Without a preemptor, its resources are reclaimed for a role.
  case evict(TaskAttempt, preemptor: TaskNumber?)
}

// The phases of a round.
extension Allocator {
  /// Whether the allocator waits for the last members of gangs that are ending, or after expensive rounds.
  mutating func isPaused(at now: Instant, _ cluster: Cluster) -> Bool {
    gangs.pause.review(in: cluster.state, at: now)
    return pacer.delaysRound(at: now) || gangs.pause.deadline != nil
  }

  mutating func beginRound(
    at now: Now,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: inout DataLocality
  ) {
    if !round.isCutShort { earlierReasons = round.reasons }
    let (keptLimits, timelines) = (round.keptLimits, round.timelines)
    round = AllocationRound(settings.budgets, at: now)
    round.formerKeptLimits = keptLimits
    round.timelines = timelines
    refreshNodes(at: now.boot, &cluster)
    cluster.nodes.rooms.computeBounds()
    queue.ready.beginRound()
    queue.ready.shares.roleTolerance = isLarge(cluster) ? ShareTree.quantumTolerance : 0
    data.beginRound(queue.ready, cluster.racks, at: now.boot)
    round.grants = reservations.all { $0.key == nil && $0.node != nil }.reversed()
  }

  /// The next decision of the round. Commit it before the next call. `nil`: the round is over.
  mutating func nextDecision(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) -> AllocationDecision? {
    while round.decisions.isEmpty {
      switch round.phase {
      case .granting:
        if let id = round.grants.popLast() {
          useReservation(id, &cluster, &queue, &frameworks)
        } else {
          beginSharing(cluster, &queue, frameworks)
        }
      case .sharing:
        if let (request, length) = nextRequest(cluster, &queue, frameworks) {
          serve(request, atMost: length, &cluster, &queue, &frameworks, &data)
        } else {
          endRound(&cluster, &queue, &frameworks)
        }
      case .ended: return nil
      }
    }
    return round.decisions.popFirst()
  }

  private mutating func beginSharing(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    (nextRound, round.phase) = (nil, .sharing)
    queue.pacer.removePaidAccounts(at: round.now)
    weighAccounts(cluster, &queue, frameworks)
    enterFrameworks(cluster, &queue, frameworks)
    round.accountCount = queue.ready.shares.accounts.count
    forgetEndedVictims(cluster)
    makeStandingClaims(cluster, &queue, frameworks)
    renewClaims(cluster, &queue, frameworks)
  }

  /// Gives a request its quantum. The first rule that allows it no task passes it over.
  private mutating func serve(
    _ request: AllocationRequest,
    atMost quantumLength: Int,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) {
    var request = request
    do throws(WaitReason) {
      try findNodes(of: &request, cluster, queue, frameworks)
      rankAgainstGPUs(&request, cluster, queue, frameworks)
      let count = min(quantumLength, try allowance(for: request, cluster, &queue, frameworks))
      try checkPace(of: request, cluster, queue)
      if request.key.demandKey != nil {
        try offerSlices(count, to: request, &cluster, &queue, &frameworks, &data)
      } else {
        try assignTasks(count, of: request, &cluster, &queue, &frameworks, &data)
      }
    } catch {
      claims.setRank(of: request.task, start: plan(of: request.key)?.backfillEnd)
      if round.postponed.contains(request.key) { reviseClaims(of: request, cluster, queue, frameworks) }
      passOver(request, because: error, cluster, &queue)
    }
  }

  private mutating func checkPace(
    of request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  )
    throws(WaitReason)
  {
    // A lane that users share never pauses.
    guard request.run == nil || queue.ready.distinguishesUsers || cluster.state.jobs[request.job].isPaced,
      let end = queue.pacer.pauseEnd(for: request.job, in: cluster.state.jobs, at: round.now)
    else { return }
    scheduleRound(at: end)
    throw .paused
  }

  /// Makes room for the requests that are still blocked.
  private mutating func endRound(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    round.phase = .ended
    offer(round.slices, at: round.now, cluster)
    recordBlockedRequests(
      countsWaits: frameworks.hasOthers || queue.ready.shares.roles.count > 1
        || cluster.state.policy.preempts,
      queue
    )
    dropUnneededPreemptions(&cluster, &queue, &frameworks)
    preempt(&cluster, &queue, &frameworks)
    reclaim(&cluster, &queue, &frameworks)
    settleClaims(cluster, &queue, frameworks)
    announcePromisedMemory(&cluster)
    announceClosedNodes(&cluster)
    if isLarge(cluster) { pacer.charge(round) } else { pacer = RoundPacer(settings.budgets) }
  }

  /// Remembers the blocked requests of a round. `countsWaits`: whether anything depends on how long they wait.
  private mutating func recordBlockedRequests(countsWaits: Bool, _ queue: SchedulingQueue) {
    contenders = round.isCutShort ? contenders.union(round.contenders) : round.contenders
    let stillWaiting = (round.equalLanes.skipped + round.postponed).filter { starvation[$0] != nil }
    starvation.update(
      blocked: countsWaits ? round.blocked.map(\.key) + stillWaiting : [],
      isComplete: !round.isCutShort,
      at: round.now
    )
    if !round.isCutShort { completeRoundCount += 1 }
    failedPreemptions.expire(at: round.now, isAnyBlocked: !round.blocked.isEmpty)
    if round.isCutShort { round.keptLimits.merge(round.formerKeptLimits) { present, _ in present } }
    if round.isInterrupted {
      scheduleRound(at: round.now + .microseconds(1))
    } else if round.isCutShort {
      scheduleRound(at: nextDeepRound)
    } else if round.passedLaneCount > settings.budgets.shallowDepth {
      let lanes = Int64(round.passedLaneCount * (1 + queue.ready.queues.count / Self.queuesPerPause))
      nextDeepRound = round.now + .microseconds(settings.budgets.pausePerLane.microseconds * lanes)
    }
  }

  mutating func decide(_ decision: AllocationDecision) { round.decisions.append(decision) }
}
