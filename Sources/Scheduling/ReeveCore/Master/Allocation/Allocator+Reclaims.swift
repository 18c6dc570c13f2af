import ReeveModel

/// The prediction from which frameworks have got inverse offers.
struct AnnouncedReclaim: Sendable {
  /// The number of tasks that needed room.
  let count: Int
  let victims: [AttemptID]
  /// The rack of each task for which nothing has been reclaimed yet.
  var racks: [RackNumber]

  /// Removes the next tasks of one rack.
  mutating func takeTasks(atMost limit: Int, on usableRacks: [RackNumber]) -> (rack: RackNumber, count: Int)?
  {
    racks.removeAll { !usableRacks.contains($0) }
    guard let rack = racks.first else { return nil }
    let count = racks.prefix(limit).prefix { $0 == rack }.count
    racks.removeFirst(count)
    return (rack, count)
  }
}

// Resources that are reclaimed for roles below their guarantee.
extension Allocator {
  /// The pause after a reclaim.
  private static let reclaimInterval = TimeSpan.seconds(1)

  /// Reclaims resources from roles above their share, for a request that has waited for `reclaimAfter`.
  mutating func reclaim(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    guard queue.ready.shares.roles.count > 1 else { return }
    // One reclaim runs at a time. Otherwise the same surplus could be taken twice.
    let isReclaiming = reservations.pending.contains { !$0.reclaimLimits.isEmpty }
    if isReclaiming {
      for request in round.blocked where announcedReclaims[request.key] != nil {
        noteReclaimer(request.key, &queue)
      }
      return
    }
    var dueRequests: [(request: AllocationRequest, count: Int)] = []
    for request in queue.ready.shares.hasGuarantees ? round.blocked : []
    where pass.reclaimers.count < settings.budgets.reclaimersMax || pass.reclaimers.contains(request.key) {
      // Others shouldn't lose their work for offers that are never answered.
      guard request.key.demandKey == nil || frameworks[request.key.framework].timer.silenceCount == 0 else {
        continue
      }
      // The rack could free a node that the framework refuses.
      guard request.scope.refusedNodes.isEmpty else { continue }
      let countBelowGuarantee = countWithinGuarantee(of: request, cluster, queue)
      let count = min(countBelowGuarantee, waitingCount(of: request, cluster, queue, frameworks))
      guard count > 0, let starvingSince = starvation[request.key] else { continue }
      let time = max(starvingSince + settings.reclaimAfter, reclaims.next)
      noteReclaimer(request.key, &queue)
      // A gang reclaims resources when it gets the plan.
      let isGang = cluster.shapes.isGang(request.shape)
      // Resources that become free at once shouldn't cost a framework its workers.
      if starvingSince + settings.claimAfter > round.now {
        scheduleRound(at: starvingSince + settings.claimAfter)
      } else if !isGang,
        announcedReclaims[request.key]?.count ?? 0 < min(count, settings.budgets.announcedMax)
      {
        announceReclaim(
          of: min(count, settings.budgets.announcedMax),
          for: request,
          due: time,
          cluster,
          queue,
          &frameworks
        )
      }
      guard !isGang else { continue }
      if time <= round.now { dueRequests.append((request, count)) } else { scheduleRound(at: time) }
    }
    if round.completesPass { withdrawReclaims(besides: pass.reclaimers, &frameworks) }
    guard !dueRequests.isEmpty else { return }
    reclaim(forOneOf: dueRequests, &cluster, &queue, &frameworks)
  }

  /// Lets short rounds continue the reclaim for a request.
  private mutating func noteReclaimer(_ request: RequestKey, _ queue: inout SchedulingQueue) {
    pass.reclaimers.insert(request)
    if let lane = request.lane { queue.ready.wake(lane) }
  }

  /// Asks one rack to stop attempts for some tasks of one request.
  private mutating func reclaim(
    forOneOf dueRequests: [(request: AllocationRequest, count: Int)],
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    // Requests and racks take turns, because the surplus on one rack may be useless for one request.
    let number = reclaims.count
    reclaims = (round.now + Self.reclaimInterval, number + 1)
    scheduleRound(at: reclaims.next)
    let (request, count) = dueRequests[number % dueRequests.count]
    let roles = Set(dueRequests.map { cluster.state.role(ofJob: $0.request.job) })
    var surplus = surplus(for: request, besides: roles, cluster, queue)
    let racks = racks(with: surplus, for: request, cluster)
    guard !racks.isEmpty else { return }
    let announced = announcedReclaims[request.key]?.takeTasks(
      atMost: settings.budgets.reclaimedMax,
      on: racks
    )
    var row = ReservationTable.Reservation(
      name: request.key,
      rack: announced?.rack ?? racks[number / dueRequests.count % racks.count],
      account: request.account
    )
    row.reclaimLimits = surplus.reclaimLimits(from: row.rack, &roleNumbers)
    for _
      in 0..<min(
        count,
        announced?.count ?? settings.budgets.reclaimedMax,
        cluster.antiAffinityLimit(row.shape, on: row.rack)
      )
    where !row.reclaimLimits.isEmpty {
      reserve(row, &cluster, &queue, &frameworks)
    }
  }

  private mutating func racks(
    with surplus: ReclaimableShares,
    for request: AllocationRequest,
    _ cluster: Cluster
  ) -> [RackNumber] {
    let suitable = suitability.suitableNodes(for: request.shape, in: cluster)
    return surplus.racks.filter {
      (request.scope.racks.isEmpty || request.scope.racks.contains($0))
        && cluster.mayRun(request.shape, on: $0, among: suitable)
    }
  }

  /// Predicts the attempts that racks will stop for some tasks of a request, so that frameworks get inverse offers.
  private mutating func announceReclaim(
    of count: Int,
    for request: AllocationRequest,
    due: Instant,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    let surplus = surplus(for: request, besides: [cluster.state.role(ofJob: request.job)], cluster, queue)
    let rows = predictReclaim(of: count, for: request, from: surplus, cluster, queue)
    let reclaim = AnnouncedReclaim(count: count, victims: rows.flatMap(\.victims), racks: rows.map(\.rack))
    announce(reclaim, for: request, due: due, &frameworks)
  }

  /// The use above fair shares. If only more makes room for a request, all use above guarantees.
  private mutating func surplus(
    for request: AllocationRequest,
    besides roles: Set<String>,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> ReclaimableShares {
    let fair = ReclaimableShares(in: cluster, besides: roles, keepsFairShares: true)
    guard predictReclaim(of: 1, for: request, from: fair, cluster, queue).isEmpty else { return fair }
    let all = ReclaimableShares(in: cluster, besides: roles, keepsFairShares: false)
    return predictReclaim(of: 1, for: request, from: all, cluster, queue).isEmpty ? fair : all
  }

  /// One reservation with its victims for each task that a surplus makes room for, up to `count`.
  private mutating func predictReclaim(
    of count: Int,
    for request: AllocationRequest,
    from surplus: ReclaimableShares,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> [ReservationTable.Reservation] {
    var surplus = surplus
    let racks = racks(with: surplus, for: request, cluster)
    // Several requests of a role share its guarantee, so they share their victims, too.
    var rows: [ReservationTable.Reservation] = []
    for rack in racks where rows.count < count {
      // A rack without victims leaves the surplus to the next one.
      let unspent = surplus
      let earlierCount = rows.count
      defer { if rows.count == earlierCount { surplus = unspent } }
      var limits = Dictionary(
        uniqueKeysWithValues: surplus.reclaimLimits(from: rack, &roleNumbers).map {
          ($0.role, $0.limit)
        }
      )
      let hasSurplus = { [limits] (role: RoleNumber, _: Int32) in limits[role] != nil }
      var sites = cluster.nodes.nodes(of: rack).filter { request.nodes[$0] && cluster.nodes.isDependable($0) }
        .map { preemptionSite($0, allowing: hasSurplus, after: [], at: round.now, cluster, queue) }
      while rows.count < count,
        let (site, victims) = sites.cheapest(for: cluster.shapes.needs(of: request.shape), within: limits)
      {
        var row = ReservationTable.Reservation(
          name: request.key,
          rack: rack,
          account: request.account,
          predictedNode: sites[site].node
        )
        for victim in victims.indices.map({ sites[site].candidates[$0] }) {
          row.victims.append(AttemptID(victim.sequence))
          limits[victim.role]? -= victim.taskResources
        }
        rows.append(row)
        sites[site] = preemptionSite(
          sites[site].node,
          allowing: hasSurplus,
          after: rows,
          at: round.now,
          cluster,
          queue
        )
      }
    }
    return rows
  }

  mutating func announce(
    _ reclaim: AnnouncedReclaim,
    for request: AllocationRequest,
    due: Instant,
    _ frameworks: inout FrameworkSessions
  ) {
    let deadline = WallTime(microseconds: round.clock.wall.microseconds + (due - round.now).microseconds)
    announcedReclaims[request.key] = reclaim
    frameworks.evictions.reclaims.merge(reclaim.victims.map { ($0, deadline) }, uniquingKeysWith: min)
  }

  /// Forgets the victims of requests that no longer wait below their guarantee.
  private mutating func withdrawReclaims(
    besides starving: Set<RequestKey>,
    _ frameworks: inout FrameworkSessions
  ) {
    guard !announcedReclaims.keys.allSatisfy(starving.contains) else { return }
    announcedReclaims = announcedReclaims.filter { starving.contains($0.key) }
    let victims = Set(announcedReclaims.values.flatMap(\.victims))
    frameworks.evictions.reclaims = frameworks.evictions.reclaims.filter { victims.contains($0.key) }
  }
}
