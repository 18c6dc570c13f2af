import ReeveModel

// Racks for reservations, and the time that these may take.
extension Allocator {
  /// Chooses a rack for a reservation. Racks are compared by failed tries, then by pending reservations, then
  /// by free resources.
  /// - Parameters:
  ///   - name: the request.
  ///   - demand: the framework's demand, if the request is for one.
  ///   - cluster: the racks.
  ///   - now: current time.
  /// - Returns: `nil` if no rack may have a suitable node.
  func rackToReserve(
    for name: StarvationTable.Name,
    _ demand: FrameworkSession.OpenDemand?,
    in cluster: Cluster,
    at now: Instant
  ) -> RackNumber? {
    // A preferred rack is worth waiting for.
    let wanted = demand.map { $0.since + $0.wanted.wait > now ? $0.wanted.racks : [] } ?? []
    var best: (tries: Int, gathered: Int, free: Double, rack: RackNumber)?
    let (gathering, total) = (reservations.gathering, cluster.total.standard)
    for rack in cluster.state.registry.rackList
    where cluster.racks[rack].isSynchronized && cluster.racks[rack].asked.contains(name.shape) {
      guard wanted.isEmpty || wanted.contains(cluster.state.registry[rack].name),
        cluster.mayTake(name.shape, on: rack), let offer = cluster.racks[rack].offer
      else { continue }
      let (tries, count) = (starvation.tries(name, on: rack), gathering.count { $0.row.rack == rack })
      let free = offer.free.orZero.dominantShare(of: total)
      if best.map({ (tries, count, -free) < ($0.tries, $0.gathered, -$0.free) }) ?? true {
        best = (tries, count, free, rack)
      }
    }
    return best?.rack
  }

  /// The rack where most tasks of a shape fit after preemption, next to the reservations that are still
  /// pending there.
  func rackToPreempt(
    for shape: ShapeNumber,
    _ preemption: ReservationRequest.Preemption,
    in cluster: Cluster,
    at now: Instant
  ) -> RackNumber? {
    let resources = cluster.shapes.resources(of: shape)
    let gathering = reservations.gathering
    var best: (count: Int, rack: RackNumber)?
    for rack in cluster.state.registry.rackList
    where cluster.racks[rack].isSynchronized && cluster.racks[rack].asked.contains(shape) {
      guard let offer = cluster.racks[rack].offer, cluster.mayTake(shape, on: rack),
        failedPreemptions.mayBeAsked(rack, for: shape, at: now)
      else { continue }
      let uses = offer.uses.filter(preemption.mayEnd)
      guard !uses.isEmpty else { continue }
      let given = gathering.reduce(Resources.zero) { $1.row.rack == rack ? $0 + $1.row.resources : $0 }
      let room = uses.reduce(offer.free.orZero - given) { $0 + $1.resources }
      let count = resources.count(in: room)
      if count > best?.count ?? 0 { best = (count, rack) }
    }
    return best?.rack
  }

  /// Notes that a rack can't keep a reservation. If it couldn't preempt, it isn't asked again for a while.
  mutating func noteFailure(of id: ReservationID, at now: Instant) {
    guard let row = reservations[id], row.preemption != nil, row.node == nil else { return }
    failedPreemptions.note(row.rack, row.shape, until: now + settings.preemptAgain, at: now)
  }

  /// The resources that a framework's role lacks to reach its guarantee. Pending reservations don't count as
  /// use. `nil`: the role has no guarantee or has reached it.
  func lackOfGuarantee(
    of framework: FrameworkNumber,
    in table: FrameworkTable,
    _ sessions: FrameworkSessions
  ) -> Resources? {
    let role = table.role(of: framework)
    guard let guarantee = role.guarantee else { return nil }
    let gathered = reservations.gathering.reduce(Resources.zero) {
      table[$1.row.framework].info.role == role.name ? $0 + $1.row.resources : $0
    }
    let use = sessions.use(ofRole: role.name, in: table) - ResourceSet(gathered)
    return role.isBelowGuarantee(use) ? guarantee.standard - use.standard : nil
  }

  /// The time after which a pending reservation is tried on another rack. It doubles with each try, because
  /// some tasks run for days.
  private func timeout(for row: ReservationTable.MasterReservation) -> TimeSpan {
    let tries = min(starvation.tries(row.name, on: row.rack), 10)
    return TimeSpan(microseconds: settings.gatherMax.microseconds << tries)
  }

  /// Counts a failed try for each reservation that took too long, and returns these reservations.
  mutating func noteOverdue(at now: Instant) -> [ReservationID] {
    var overdue: [ReservationID] = []
    for (id, row) in reservations.gathering where row.since + timeout(for: row) <= now {
      starvation.noteTry(row.name, on: row.rack)
      overdue.append(id)
    }
    return overdue
  }

  /// The next time at which a reservation is overdue, reclaims resources, or is needed by a request.
  func reservationsDeadline(after now: Instant, preempts: Bool) -> Instant? {
    let gathering = reservations.gathering.flatMap { _, row in
      [row.since + timeout(for: row), (row.reclaimed ?? row.since) + settings.reclaimAfter]
    }
    let waits = preempts ? [settings.preemptAfter, settings.gatherAfter] : [settings.gatherAfter]
    let others = waits.map { starvation.next(after: $0, from: now) } + [starvation.answersDue]
    return (gathering + others.compactMap(\.self)).filter { $0 > now }.min()
  }
}
