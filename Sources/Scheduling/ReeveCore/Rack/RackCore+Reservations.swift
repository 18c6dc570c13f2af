import ReeveModel

// Grants reservations, and backfills nodes that gather resources for them.
extension RackCore {
  mutating func apply(_ request: ReservationRequest) {
    guard !reservations.update(request) else { return }
    guard let shape = master[request.shape] else { return master.unheld(request.id) }
    reservations.add(request, shape)
  }

  /// Releases reservations and starts the launches that claim them. If the node is gone or full, the launch
  /// stays in the backlog.
  mutating func use(_ uses: [ReservationClaim], releasing released: [ReservationID], at now: Instant) {
    let held = uses.map { use in reservations[use.reservation].flatMap { $0.isHeld ? $0 : nil } }
    for id in released { release(id) }
    for (use, row) in zip(uses, held) {
      guard let row, let node = row.node, let index = attempts.index(of: use.attempt),
        attempts[index].phase == .waiting,
        nodes.takesLaunches(node), nodes.fits(attempts[index].shape, on: node) > 0
      else { continue }
      leaveBacklog(attempts[index])
      let reason = PlacementReason(row.mayGather ? .gathered : .pinned)
      send(index, to: node, because: reason, at: now)
    }
  }

  private mutating func release(_ id: ReservationID) {
    guard let row = reservations.remove(id), let node = row.node else { return }
    if row.isHeld {
      nodes.unclaim(.hold(row.id, node: node), on: node)
      nodes.giveBack(row.resources, on: node)
    } else {
      nodes.unreserve(row.resources, on: node)
    }
  }

  /// Releases all reservations, because they end with the master's session.
  mutating func dropReservations() { for row in reservations.rows { release(row.id) } }

  /// Drops reservations on a node that is gone or has changed.
  ///
  /// Granted reservations are reported as withdrawn. The others will gather resources on another node.
  /// - Parameters:
  ///   - node: its index in `NodeTable`.
  ///   - isVoid: selects the reservations to drop, and sees the effect of earlier drops. Default: all.
  mutating func dropReservations(
    on node: Int,
    where isVoid: (RackReservations.RackReservation, NodeTable) -> Bool = { _, _ in true }
  ) {
    for (i, row) in reservations.rows.enumerated().reversed() where row.node == node && isVoid(row, nodes) {
      if row.isHeld {
        release(row.id)
        master.unheld(row.id)
      } else {
        nodes.unreserve(row.resources, on: node)
        reservations.gather(i, on: nil)
      }
    }
  }

  /// Drops the reservations that no longer fit a node after its new registration.
  mutating func recheckReservations(on node: Int) {
    dropReservations(on: node) { row, nodes in
      !nodes.constraints.isMet(row.shape.constraints, by: node)
        || !row.isHeld && !nodes[node].reserved.fits(in: nodes.rooms[node].total)
    }
  }

  /// Grants reservations that fit now, and gathers resources for the others.
  mutating func settleReservations(at now: Now) {
    guard !reservations.isEmpty, nodes.mayHold || reservations.hasGrown else { return }
    (nodes.mayHold, reservations.hasGrown) = (false, false)
    // Reservations with a right to preempt come first. Otherwise the others would take the resources freed
    // for them.
    let waiting = reservations.rows.filter { !$0.isHeld }
    let open = waiting.filter(\.mayTake) + waiting.filter { !$0.mayTake }
    let held = open.contains(where: \.mayTake) ? attempts.held(onEachOf: nodes.rooms.count) : []
    for id in open.map(\.id) where !settle(id, held, at: now) {
      release(id)
      master.unheld(id)
    }
  }

  /// Grants a reservation, or gathers resources for it.
  /// - Returns: `false` if it doesn't fit now and can't gather resources.
  private mutating func settle(_ id: ReservationID, _ held: [[Int]], at now: Now) -> Bool {
    guard let i = reservations.rows.firstIndex(where: { $0.id == id }) else { return false }
    let row = reservations.rows[i]
    if let node = fittingNode(for: row) {
      if let gathered = row.node { nodes.unreserve(row.resources, on: gathered) }
      nodes.setAside(row.resources, on: node)
      let claim = nodes.constraints.placement(row.shape.constraints)
      nodes.claim(claim, by: .hold(row.id, node: node), on: node)
      reservations.hold(i, on: node)
      master.held(GrantedReservation(id: row.id, node: nodes[node].number))
      return true
    }
    guard row.mayGather else { return false }
    // If preemption can't free enough resources, the reservation is rejected at once.
    if row.preemption != nil, !claim(i, among: held, at: now) { return false }
    if reservations.rows[i].node == nil {
      guard let node = gatheringNode(for: row.shape) else { return nodes.mayFit(row.shape) }
      gather(i, on: node)
    }
    if row.preemption == nil, !row.takes.isEmpty { _ = claim(i, among: held, at: now) }
    return true
  }

  private mutating func fittingNode(for row: RackReservations.RackReservation) -> Int? {
    if let node = row.node, nodes.takesLaunches(node), nodes.fits(row.shape, on: node) > 0 {
      return node
    }
    return nodes.bestNode(for: row.shape)
  }

  mutating func gather(_ i: Int, on node: Int) {
    let row = reservations.rows[i]
    if let older = row.node { nodes.unreserve(row.resources, on: older) }
    nodes.reserve(row.resources, on: node)
    reservations.gather(i, on: node)
    reservations.hasGrown = false
  }

  /// The node where the reservation can start first, by the time limits of its attempts.
  ///
  /// Among equals, such as nodes without known time limits, the node with the smallest shortage is chosen.
  private func gatheringNode(for shape: RackShape) -> Int? {
    let ends = plannedEnds { nodes.mayBeHeld($0, for: shape) }
    var best: (start: Instant, lack: Double, node: Int)?
    for node in nodes.indices where nodes.mayBeHeld(node, for: shape) {
      let all = nodes.whole(shape, on: node) + nodes[node].reserved
      guard all.fits(in: nodes.rooms[node].total) else { continue }
      let start = ends[node].reservation(for: all, free: nodes.rooms[node].free)?.start
      let lack = (all - nodes.rooms[node].free).orZero.dominantShare(of: nodes.rooms[node].total)
      let this = (start: start ?? Instant(microseconds: .max), lack: lack, node: node)
      if best.map({ (this.start, this.lack) < ($0.start, $0.lack) }) ?? true { best = this }
    }
    return best?.node
  }

  /// When attempts on the selected nodes free their resources at the latest, by node index.
  ///
  /// Attempts without a known time limit never do.
  private func plannedEnds(where isWanted: (Int) -> Bool) -> [ReleaseTimeline] {
    let isWanted = nodes.rooms.indices.map(isWanted)
    var ends = isWanted.map { _ in [ReleaseTimeline.ExpectedRelease]() }
    attempts.forEachHeld { row in
      if isWanted[row.node] {
        ends[row.node].append(ReleaseTimeline.ExpectedRelease(at: row.endsBy, resources: row.resources))
      }
    }
    return ends.map { ReleaseTimeline($0) }
  }

  // MARK: Backfilling

  /// A node that gathers resources, with the limits for tasks that run there meanwhile.
  struct Filling: Sendable {
    var node: Int
    var reservation: BackfillReservation
  }

  /// Nodes that can be backfilled, because the start of their reservation is known.
  func fillings(at now: Instant) -> [Filling] {
    guard reservations.areGathering else { return [] }
    let ends = plannedEnds { nodes[$0].reservations > 0 }
    // Nodes of preempting reservations aren't backfilled, because the freed resources belong to the
    // preemptor.
    let claimed = Set(reservations.rows.filter { !$0.isHeld && $0.mayTake }.compactMap(\.node))
    return nodes.indices.compactMap { node in
      guard nodes[node].reservations > 0, nodes.takesLaunches(node), !claimed.contains(node),
        let reservation = ends[node].reservation(
          for: nodes[node].reserved,
          free: nodes.rooms[node].free
        ),
        now < reservation.start, reservation.start < Instant(microseconds: .max)
      else { return nil }
      return Filling(node: node, reservation: reservation)
    }
  }

  /// Finds a node that the first launch of a shape can backfill.
  /// - Returns: an index in `fillings`, and the latest end of the launch.
  func filling(for head: Backlog.Head, among fillings: [Filling], at now: Instant) -> (Int, Instant)? {
    guard !fillings.isEmpty, let first = backlog.first(of: head) else { return nil }
    let end = endsBy(first, from: now)
    let i = fillings.firstIndex { filling in
      nodes.fits(head.shape, on: filling.node) > 0
        && filling.reservation.admits(head.shape.resources, until: end)
    }
    return i.map { ($0, end) }
  }

  /// The latest end of an attempt that starts now, by its time limit.
  func endsBy(_ index: Int, from now: Instant) -> Instant {
    attempts[index].payload.flatMap { launches.templates[$0.template].template.timeLimit }.map { now + $0 }
      ?? Instant(microseconds: .max)
  }
}
