import ReeveModel

// Grants reservations for pinned offers and for preemptors.
extension RackCore {
  mutating func apply(_ request: ReservationRequest) {
    guard reservations[request.id] == nil else { return }
    guard let shape = master[request.shape] else { return master.reportLoss(of: request.id) }
    reservations.add(request, shape)
    if let node = request.suggestedNode.flatMap({ nodes.index(ofSuggested: $0, for: shape) }) {
      grant(reservations.rows.count - 1, on: node)
    }
  }

  /// Releases reservations and starts the launches that use them. If the node is gone or full, the launch
  /// stays in the backlog.
  mutating func useReservations(
    _ uses: [ReservationUse],
    releasing released: [ReservationID],
    at now: Instant
  ) {
    let grantedRows = uses.map { use in
      reservations[use.reservation].flatMap { $0.isGranted ? $0 : nil }
    }
    for id in released { release(id) }
    for (use, row) in zip(uses, grantedRows) {
      guard let row, let node = row.node, let index = attempts.index(of: use.attempt),
        attempts[index].phase == .waiting,
        nodes.takesLaunches(node), nodes.fits(attempts[index].shape, on: node) > 0
      else { continue }
      leaveBacklog(attempts[index])
      let reason = PlacementReason(row.mayPreempt ? .gathered : .pinned)
      send(index, to: node, because: reason, at: now)
    }
  }

  private mutating func release(_ id: ReservationID) {
    guard let row = reservations.remove(id), let node = row.node else { return }
    if row.isGranted {
      nodes.removeExtras(.reservation(row.id, node: node), on: node)
      nodes.giveBack(row.resources, on: node)
    } else {
      nodes.addPreemptors(-1, on: node)
    }
  }

  /// Releases all reservations, because they end with the master's session.
  mutating func dropReservations() {
    for row in reservations.rows { release(row.id) }
    nodes.close(nodes: [])
    reservations.plannedMemory = []
  }

  /// Withdraws the reservations on a node that is gone or takes no tasks.
  mutating func dropReservations(on node: Int) {
    for row in reservations.rows where row.node == node { withdraw(row.id) }
  }

  /// Withdraws the reservations that no longer suit a node after its new registration.
  mutating func recheckReservations(on node: Int) {
    for row in reservations.rows where row.node == node && !nodes.wouldFit(row.shape, on: node) {
      withdraw(row.id)
    }
  }

  private mutating func withdraw(_ id: ReservationID) {
    release(id)
    master.reportLoss(of: id)
  }

  /// Grants reservations that fit now. The others preempt attempts, or are withdrawn.
  mutating func settleReservations(at now: Now) {
    guard !reservations.isEmpty, nodes.needsReservationCheck || reservations.hasGrown else { return }
    let mayPreempt = reservations.rows.contains { !$0.isGranted && $0.mayPreempt }
    let attemptsByNode = mayPreempt ? attempts.occupying(onEachOf: nodes.rooms.count) : []
    let stopping = reservations.stoppingMembers
    var failed: [ReservationID] = []
    for i in reservations.rows.indices
    where !reservations.rows[i].isGranted && !settle(i, attemptsByNode, stopping, at: now) {
      failed.append(reservations.rows[i].id)
    }
    for id in failed { withdraw(id) }
    nodes.needsReservationCheck = false
    reservations.hasGrown = false
  }

  /// Grants a reservation, or preempts attempts for it.
  /// - Returns: `false` if it doesn't fit now and can't free enough resources.
  private mutating func settle(
    _ reservationIndex: Int,
    _ attemptsByNode: [[Int]],
    _ stopping: Set<AttemptID>,
    at now: Now
  ) -> Bool {
    let row = reservations.rows[reservationIndex]
    if row.node == nil, let node = nodes.bestNode(for: row.shape) {
      grant(reservationIndex, on: node)
      return true
    }
    guard row.mayPreempt,
      preemptAttempts(for: reservationIndex, among: attemptsByNode, besides: stopping, at: now)
    else {
      return false
    }
    if let node = reservations.rows[reservationIndex].node, nodes.takesLaunches(node),
      nodes.fits(row.shape, on: node) > 0
    {
      nodes.addPreemptors(-1, on: node)
      grant(reservationIndex, on: node)
    }
    return true
  }

  private mutating func grant(_ reservationIndex: Int, on node: Int) {
    let row = reservations.rows[reservationIndex]
    nodes.setAside(row.resources, on: node)
    nodes.addExtras(nodes.needs(of: row.shape), by: .reservation(row.id, node: node), on: node)
    reservations.grant(reservationIndex, on: node)
    master.reportGrant(GrantedReservation(id: row.id, node: nodes[node].number))
  }
}
