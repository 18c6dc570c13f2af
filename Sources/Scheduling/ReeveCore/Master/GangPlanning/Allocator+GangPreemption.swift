import ReeveModel

/// The attempts that a gang may preempt.
enum GangVictimRule {
  case lowerPriority(ReservationRequest.Preemption)
  /// Attempts of roles above their share, because the gang's role is below its guarantee.
  case surplus(due: Instant)
}

// Preemption for gangs. The master chooses the victims, because no rack knows whether all members will fit.
extension Allocator {
  /// `nil`: the gang may reclaim nothing from other roles.
  func reclaimRule(
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  )
    -> GangVictimRule?
  {
    let since = starvation[request.key] ?? round.now
    let framework = request.key.framework
    guard since + settings.claimAfter <= round.now, frameworks[framework].timer.silenceCount == 0,
      countWithinGuarantee(of: request, cluster, queue) > 0,
      gangs.victims.values.allSatisfy({ $0.preemptor == request.key }),
      reservations.pending.allSatisfy(\.reclaimLimits.isEmpty)
    else { return nil }
    return .surplus(due: since + settings.reclaimAfter)
  }

  /// `nil`: the gang may preempt no task of the queue now.
  mutating func priorityRule(
    for request: AllocationRequest,
    at now: Instant,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> GangVictimRule? {
    let since = starvation[request.key] ?? now
    guard let run = request.run, let preemption = preemption(for: run, cluster, queue) else { return nil }
    guard now < since + settings.preemptAfter else { return .lowerPriority(preemption) }
    scheduleRound(at: since + settings.preemptAfter)
    return nil
  }

  /// Stops attempts if that makes room for all members. The gang's plan then claims their nodes.
  mutating func preempt(
    forGang request: AllocationRequest,
    by rule: GangVictimRule,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    if case .surplus(let due) = rule, round.now < due {
      scheduleRound(at: due)
      guard announcedReclaims[request.key] == nil else { return }
      let victims = chooseVictims(for: request, by: rule, cluster, queue).map(\.attempt)
      return announce(
        AnnouncedReclaim(count: 1, victims: victims, racks: []),
        for: request,
        due: due,
        &frameworks
      )
    }
    let shape = request.shape
    let version = cluster.nodes.version
    let priority = if case .lowerPriority(let preemption) = rule { preemption.below } else { Int32.min }
    guard
      let searchAt = failedPreemptions.nextSearch(
        for: shape,
        priority: priority,
        nodesVersion: version,
        at: round.now
      )
    else { return }
    guard searchAt <= round.now else { return scheduleRound(at: searchAt) }
    let victims = chooseVictims(for: request, by: rule, cluster, queue)
    guard !victims.isEmpty else {
      return failedPreemptions.noteFailedSearch(
        for: shape,
        priority: priority,
        among: request.nodes.count,
        nodesVersion: version,
        at: round.now
      )
    }
    for victim in victims {
      gangs.victims[victim.task] = (victim.attempt, request.key)
      if case .surplus = rule {
        frameworks.evictions.reclaims[victim.attempt] = WallTime.none
        decide(.evict(victim, preemptor: nil))
      } else {
        decide(.evict(victim, preemptor: request.run?.front.first))
      }
    }
  }

  /// The cheapest victims. Empty: none are needed, or all of them wouldn't be enough.
  private mutating func chooseVictims(
    for request: AllocationRequest,
    by rule: GangVictimRule,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    keepsFairShares: Bool = true
  ) -> [TaskAttempt] {
    var limits = VictimSelection.Limits()
    let isPreemptible: (RoleNumber, Int32) -> Bool
    switch rule {
    case .lowerPriority(let preemption): isPreemptible = preemption.allows
    case .surplus:
      let role = cluster.state.role(ofJob: request.job)
      limits = ReclaimableShares(in: cluster, besides: [role], keepsFairShares: keepsFairShares)
        .limitsOfAllRacks(&roleNumbers)
      isPreemptible = { [limits] role, _ in limits[role] != nil }
    }
    let pending = reservations.pending
    let needs = cluster.shapes.needs(of: request.shape)
    var cheapest = [GangVictimSelection]()
    var compact = [GangVictimSelection]()
    let unclaimed = request.nodes.members(besides: claims.awaitedNodes(before: request.task))
    for domain in cluster.nodes.domains(of: unclaimed, for: cluster.shapes[request.shape]) {
      let nodes = domain.filter { node in
        cluster.nodes.rows[node].offer.availability == .open
          && cluster.nodes.takesMembers(node, in: cluster.state.registry)
          && failedPreemptions.mayBeAsked(cluster.nodes.rows[node].rack, for: request.shape)
      }
      let sites = nodes.map {
        var site = preemptionSite($0, allowing: isPreemptible, after: pending, at: round.now, cluster, queue)
        site.room.free -= claims.amounts(keptFrom: request.task, on: $0)
        return site
      }
      let count = cluster.shapes[request.shape].nodes
      guard let selection = GangVictimSelection(among: sites, for: needs, count: count, within: limits) else {
        continue
      }
      cheapest.append(selection)
      compact += sites.compactSets(of: count) { cluster.nodes.rows[$0.node].rack }.compactMap {
        GangVictimSelection(among: $0, for: needs, count: count, within: limits)
      }
    }
    if cheapest.isEmpty, keepsFairShares, case .surplus = rule {
      return chooseVictims(for: request, by: rule, cluster, queue, keepsFairShares: false)
    }
    guard var best = cheapest.min(by: { $0.cost < $1.cost }), !best.victims.isEmpty else { return [] }
    if let other = compact.min(by: { $0.cost < $1.cost }), other.cost.priority <= best.cost.priority,
      other.cost.work <= GangRule.rackTolerance * best.cost.work
    {
      best = other
    }
    let attempts = Set(best.victims.map { AttemptID($0.sequence) })
    return cluster.state.active.filter { attempts.contains($0.value.attempt) }
      .map { TaskAttempt(attempt: $0.value.attempt, task: $0.key) }.sorted { $0.attempt < $1.attempt }
  }

  /// Whether the attempt of a task has been told to stop, or is a gang whose members are ending.
  func isStopping(_ task: TaskNumber, _ cluster: Cluster) -> Bool {
    guard let active = cluster.state.active[task] else { return false }
    return active.killReason != .none || gangs.victims[task]?.attempt == active.attempt
      || cluster.state.gangs[task]?.ends.isEmpty == false
  }

  /// The members on a rack that will end without a further preemption.
  func stoppingMembers(on rack: RackNumber, _ cluster: Cluster) -> [AttemptID] {
    var members: [GangRecord.Member] = []
    for (task, gang) in cluster.state.gangs where isStopping(task, cluster) { members += gang.members }
    return members.filter { !$0.hasEnded && cluster.state.registry[$0.node].rack == rack }.map(\.attempt)
      .sorted()
  }

  mutating func forgetEndedVictims(_ cluster: Cluster) {
    guard !gangs.victims.isEmpty else { return }
    gangs.victims = gangs.victims.filter { cluster.state.current($0.key, $0.value.attempt) != nil }
  }

  /// Forgets the victims of a rack whose session is over, because it may not have got the commands.
  mutating func forgetGangVictims(on rack: RackNumber, at now: Instant, _ cluster: Cluster) {
    for (task, victim) in gangs.victims where cluster.state.active[task]?.rack == rack {
      gangs.victims[task] = nil
      failedPreemptions.noteInterruption(of: victim.preemptor.shape, at: now)
    }
  }
}
