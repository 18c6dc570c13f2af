import DequeModule
import ReeveModel

/// A result of the allocator, which the core commits or sends.
enum AllocationDecision: Sendable {
  /// Assigns tasks to a rack. Without placements, they join its backlog.
  case assign([TaskNumber], RackNumber, ArraySlice<PredictedPlacement>)
  /// Assigns a task to the resources that its rack has reserved.
  case claim(ReservationID, TaskNumber, RackNumber)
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
    at now: Now,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: inout DataLocality
  ) {
    round = AllocationRound(at: now.boot, wallTime: now.wall)
    refreshNodes(at: now.boot, &cluster)
    queue.ready.beginRound()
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
          claimReservation(id, &cluster, &queue, &frameworks)
        } else {
          beginSharing(&cluster, &queue, frameworks)
        }
      case .sharing:
        if let served = round.served { weighOwners(after: served, cluster, &queue) }
        round.served = round.shares.next
        guard let framework = round.served else {
          endRound(&cluster, &queue, &frameworks)
          continue
        }
        let didAllocate =
          framework == .batch
          ? assignFromQueue(&cluster, &queue, &frameworks, &data)
          : assignOrOffer(to: framework, &cluster, &queue, &frameworks, &data)
        if !didAllocate { round.shares.close(framework) }
      case .ended: return nil
      }
    }
    return round.decisions.popFirst()
  }

  /// Puts the frameworks into fair order.
  private mutating func beginSharing(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    (limitedShape, limitedTasks, nextRound, round.phase) = (nil, [:], nil, .sharing)
    queue.pacer.removePaidAccounts(at: round.now)
    let table = cluster.state.frameworks
    round.shares = sorter ?? DRFSorter(of: .zero)
    if sorter == nil {
      for number in table.live { round.shares.add(number, of: cluster.state.competingRole(of: number)) }
      sorter = round.shares
    }
    round.shares.begin(of: cluster.total)
    for (index, number) in table.live.enumerated() {
      let hasDemand =
        number == .batch
        ? !queue.ready.isEmpty
        : frameworks[number].hasDemand(at: round.now) || !frameworks[number].returned.isEmpty
      round.shares.update(index, usage: table[number].used + frameworks[number].offered, hasDemand: hasDemand)
    }
    round.shares.open()
    chargeReturnedGangs(&cluster)
    reviewReservedNodes(&cluster, queue, frameworks)
    weighOwners(cluster, &queue, frameworks)
  }

  /// Makes room for the requests that are still blocked.
  private mutating func endRound(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    round.phase = .ended
    offer(round.slices, at: round.now, cluster)
    recordBlockedRequests(countsWaits: frameworks.hasOthers || cluster.state.policy.preempts)
    dropUnneededPreemptions(&cluster, &queue, &frameworks)
    preempt(&cluster, queue, &frameworks)
    reclaim(&cluster, queue, &frameworks)
    settleReservedNodes(cluster, queue, frameworks)
    settleGangs(cluster)
    announceReservedNodes(&cluster)
    guard !round.postponed.isEmpty || !gangs.launched.isEmpty else { return }
    for rack in cluster.state.registry.rackList { cluster.nodes.removeCharges(of: rack) { $0 == .round } }
  }

  /// Remembers the blocked requests of a round. `countsWaits`: whether anything depends on how long they wait.
  private mutating func recordBlockedRequests(countsWaits: Bool) {
    contenders = round.contenders
    starvation.update(
      blocked: countsWaits ? round.blocked.map(\.name) : [],
      isComplete: !round.isCutShort,
      at: round.now
    )
    failedPreemptions.expire(at: round.now, isAnyBlocked: !round.blocked.isEmpty)
    if round.isCutShort {
      scheduleRound(at: nextDeepRound)
    } else if round.passedLaneCount > Self.shallowDepth {
      nextDeepRound = round.now + .microseconds(Self.pausePerLane.microseconds * Int64(round.passedLaneCount))
    }
  }

  mutating func decide(_ decision: AllocationDecision) { round.decisions.append(decision) }
}
