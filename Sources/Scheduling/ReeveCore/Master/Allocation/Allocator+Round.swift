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
  /// Whether the allocator waits for the last members of gangs that are ending.
  mutating func isPaused(at now: Instant, _ cluster: Cluster) -> Bool {
    gangs.pause.review(in: cluster.state, at: now)
    return gangs.pause.deadline != nil
  }

  mutating func beginRound(
    _ kind: AllocationRound.Kind,
    at now: Now,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: inout DataLocality
  ) {
    let timelines = round.timelines
    round = AllocationRound(kind, number: round.number + 1, at: now)
    round.timelines = timelines
    schedule.begin(kind, at: now.boot)
    refreshNodes(at: now.boot, &cluster)
    changedNodes.formUnion(cluster.nodes.takeFreedNodes())
    cluster.nodes.rooms.computeBounds()
    switch kind {
    case .short: queue.ready.beginChoices()
    case .firstSlice: beginPass(cluster, &queue)
    case .laterSlice: queue.ready.continuePass()
    }
    data.beginRound(queue.ready, cluster.racks, at: now.boot)
    round.grants = reservations.all { $0.key == nil && $0.node != nil }.reversed()
  }

  private mutating func beginPass(_ cluster: Cluster, _ queue: inout SchedulingQueue) {
    let ownerCount = queue.ready.queues.count { !$0.isEmpty } + cluster.state.frameworks.live.count
    let resting = pass.nextRestingSearchers { obstacle(to: $0) != nil }
    pass = PlanningPass(overtakers: overtakers, formerKeptLimits: pass.keptLimits, restingSearchers: resting)
    overtakers = Overtakers()
    pass.searchStepsPerOwner = max(1, settings.budgets.searchStepsMax / max(1, ownerCount))
    queue.ready.beginPass()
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
          endRound(&cluster, &queue, &frameworks, data)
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
    round.phase = .sharing
    queue.pacer.removePaidAccounts(at: round.now)
    weighAccounts(includesAll: round.kind == .firstSlice, cluster, &queue, frameworks)
    enterFrameworks(cluster, &queue, frameworks)
    forgetEndedVictims(cluster)
    switch round.kind {
    case .short: beginShortRound(cluster, &queue, frameworks)
    case .firstSlice:
      makeStandingClaims(cluster, &queue, frameworks)
      renewClaims(cluster, &queue, frameworks)
    case .laterSlice: suspendUnservedClaims(cluster, queue)
    }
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
    let place = queue.ready.shares.place(of: request.member)
    // The lane may have had equal tasks earlier in the pass.
    if let lane = request.key.lane, queue.ready.head(at: lane).lastRound == 0 {
      starvation.remove(request.key)
    }
    let claimCount = claims.nodes(of: request.key).count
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
      // A task that uses its own claim passes no other.
      let hasSeenBlocked = round.kind == .firstSlice && hasSearchStepsLeft
      if !hasSeenBlocked, claims.nodes(of: request.key).count == claimCount {
        overtakers.add(request, at: place)
      }
    } catch {
      claims.setRank(of: request.task, start: plan(of: request.key)?.backfillEnd)
      if round.postponed.contains(request.key) {
        reviseClaims(of: request, cluster, queue, frameworks)
      } else if round.blocked.last?.key != request.key {
        starvation.remove(request.key)
      }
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
    _ frameworks: inout FrameworkSessions,
    _ data: DataLocality
  ) {
    round.phase = .ended
    if round.hasYielded { queue.ready.shares.yieldRound() }
    offer(round.slices, at: round.now, cluster)
    recordBlockedRequests(
      countsWaits: frameworks.hasOthers || queue.ready.shares.roles.count > 1
        || cluster.state.policy.preempts
    )
    dropUnneededPreemptions(&cluster, &queue, &frameworks)
    preempt(&cluster, &queue, &frameworks)
    reclaim(&cluster, &queue, &frameworks)
    let settledNodes = settleClaims(cluster, &queue, frameworks)
    announcePromisedMemory(reviewing: settledNodes, &cluster)
    announceClosedNodes(&cluster)
    if let time = data.nextDeadline { scheduleRound(at: time) }
    pass.placementCount += round.placementCount
    if round.completesPass { pass.formerKeptLimits = [:] }
    counts.add(round)
    schedule.end(round)
    guard !schedule.needsShortRound, round.kind == .short || round.completesPass else { return }
    claims.forgetReleases(on: changedNodes)
    changedNodes = NodeBitset()
  }

  /// Remembers the blocked requests of a round. `countsWaits`: whether anything depends on how long they wait.
  private mutating func recordBlockedRequests(countsWaits: Bool) {
    for request in round.blocked where countsWaits || waits[request.key] != nil {
      pass.waiting.insert(request.key)
      if countsWaits { starvation.add(request.key, at: round.now) }
    }
    pass.waiting.formUnion(round.postponed)
    failedPreemptions.expire(at: round.now, isAnyBlocked: !round.completesPass || !pass.blocked.isEmpty)
    guard round.completesPass else { return }
    starvation.keep(only: countsWaits ? pass.waiting : [])
    contenders = Set(pass.blocked.lazy.map(\.key.framework))
    blocked = pass.blocked
  }

  mutating func decide(_ decision: AllocationDecision) { round.decisions.append(decision) }
}
