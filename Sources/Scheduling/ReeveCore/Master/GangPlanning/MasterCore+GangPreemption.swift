import ReeveModel

/// The attempts that a gang may preempt.
enum GangVictimRule {
  case lowerPriority(ReservationRequest.Preemption)
  /// Attempts of roles above their share, because the gang's role is below its guarantee.
  case surplus(due: Instant)
}

// Preemption for gangs. The master chooses the victims, because no rack knows whether all members will fit.
extension MasterCore {
  /// `nil`: the gang may reclaim nothing from other roles.
  func reclaimRule(for request: AllocationRequest, in round: AllocationRound) -> GangVictimRule? {
    let (since, framework) = (allocator.starvation[request.name] ?? round.now, request.name.framework)
    guard since + settings.reserveAfter <= round.now, frameworks[framework].silenceCount == 0,
      round.shares.countWithinGuarantee(of: framework, cluster.shapes.amounts(of: request.shape)) > 0,
      allocator.reservations.pending.allSatisfy(\.reclaimLimits.isEmpty)
    else { return nil }
    return .surplus(due: since + settings.reclaimAfter)
  }

  /// `nil`: the gang may preempt no task of the queue now.
  mutating func priorityRule(for request: AllocationRequest, at now: Instant) -> GangVictimRule? {
    let since = allocator.starvation[request.name] ?? now
    guard let run = request.run, let preemption = preemption(for: run) else { return nil }
    guard now < since + settings.preemptAfter else { return .lowerPriority(preemption) }
    allocator.scheduleRound(at: since + settings.preemptAfter)
    return nil
  }

  /// Stops attempts if that makes room for all members. The gang's plan then reserves their nodes.
  mutating func preempt(
    forGang request: AllocationRequest,
    by rule: GangVictimRule,
    in round: AllocationRound,
    at now: Now
  ) {
    if case .surplus(let due) = rule, now.boot < due {
      allocator.scheduleRound(at: due)
      guard allocator.announcedReclaims[request.name] == nil else { return }
      let victims = chooseVictims(for: request, by: rule, in: round).map(\.attempt)
      return announce(
        AnnouncedReclaim(count: 1, victims: victims, racks: []),
        for: request,
        due: due,
        at: now
      )
    }
    let (shape, version) = (request.shape, cluster.nodes.version)
    let priority = if case .lowerPriority(let preemption) = rule { preemption.below } else { Int32.min }
    guard
      let searchAt = allocator.failedPreemptions.nextSearch(
        for: shape,
        priority: priority,
        nodesVersion: version,
        at: now.boot
      )
    else { return }
    guard searchAt <= now.boot else { return allocator.scheduleRound(at: searchAt) }
    let victims = chooseVictims(for: request, by: rule, in: round)
    guard !victims.isEmpty else {
      return allocator.failedPreemptions.noteFailedSearch(
        for: shape,
        priority: priority,
        nodesVersion: version,
        at: now.boot
      )
    }
    for victim in victims {
      guard let active = cluster.state.active[victim.task] else { continue }
      if cluster.state.gangs[victim.task] == nil {
        cluster.racks.kill(victim.attempt, .preempted, on: active.rack)
      } else {
        evictGang(victim.task, .preempted)
      }
      allocator.gangs.victims[victim.task] = victim.attempt
      if case .surplus = rule {
        frameworks.evictions.reclaims[victim.attempt] = WallTime.none
      } else if let run = request.run, active.hasStarted {
        usage.notePreemption(of: victim.attempt, for: run.front.first)
      }
    }
    allocator.gangs.waiting[request.key]?.forecastsExpire = now.boot
  }

  /// The cheapest victims. Empty: none are needed, or all of them wouldn't be enough.
  private mutating func chooseVictims(
    for request: AllocationRequest,
    by rule: GangVictimRule,
    in round: AllocationRound
  ) -> [TaskAttempt] {
    var limits = VictimSelection.Limits()
    let isPreemptible: (RoleNumber, Int32) -> Bool
    switch rule {
    case .lowerPriority(let preemption): isPreemptible = preemption.allows
    case .surplus:
      let role = cluster.state.frameworks[request.name.framework].info.role
      limits = ReclaimableShares(in: cluster, besides: [role]).limitsOfAllRacks(&cluster.roleNumbers)
      isPreemptible = { [limits] role, _ in limits[role] != nil }
    }
    let (pending, needs) = (allocator.reservations.pending, cluster.shapes.needs(of: request.shape))
    var best: GangVictimSelection?
    for domain in gangDomains(for: request) {
      let nodes = domain.filter { node in
        cluster.nodes.isDependable(node) && !isPromised(node, before: request, round)
          && allocator.failedPreemptions.mayBeAsked(cluster.nodes.rows[node].rack, for: request.shape)
      }
      let sites = nodes.map { preemptionSite($0, allowing: isPreemptible, after: pending, at: round.now) }
      let count = cluster.shapes[request.shape].nodes
      guard let selection = GangVictimSelection(among: sites, for: needs, count: count, within: limits) else {
        continue
      }
      if best.map({ selection.cost < $0.cost }) ?? true { best = selection }
    }
    guard let best, !best.victims.isEmpty else { return [] }
    let attempts = Set(best.victims.map { AttemptID($0.sequence) })
    return cluster.state.active.filter { attempts.contains($0.value.attempt) }
      .map { TaskAttempt(attempt: $0.value.attempt, task: $0.key) }.sorted { $0.attempt < $1.attempt }
  }

  /// Forgets the victims of a rack whose session is over, because it may not have got the commands.
  mutating func forgetGangVictims(on rack: RackNumber, at now: Instant) {
    let others = allocator.gangs.victims.filter { cluster.state.active[$0.key]?.rack != rack }
    guard others.count < allocator.gangs.victims.count else { return }
    allocator.gangs.victims = others
    if let plan = gangPlan { allocator.failedPreemptions.noteInterruption(of: plan.request.shape, at: now) }
  }
}
