import OrderedCollections
import ReeveModel

// Reservations. They serve pinned offers, requests that others keep passing, and roles below their guarantee.
extension MasterCore {
  /// Asks a rack to reserve resources for one task of a shape. They count as the framework's use from now on.
  mutating func reserve(
    _ name: StarvationTable.Name,
    on rack: RackNumber,
    gathering isGathered: Bool,
    takes: [ReservationRequest.Take] = [],
    preempting: (preemption: ReservationRequest.Preemption, task: TaskNumber)? = nil,
    at now: Instant
  ) {
    let resources = cluster.shapes.resources(of: name.shape)
    var row = ReservationTable.MasterReservation(
      name: name,
      resources: resources,
      rack: rack,
      isGathered: isGathered,
      since: now,
      reclaimed: takes.isEmpty ? nil : now
    )
    if let preempting { (row.preemption, row.task) = preempting }
    let id = allocator.reservations.add(row)
    let request = ReservationRequest(
      id: id,
      shape: name.shape,
      mayGather: isGathered,
      takes: takes,
      preemption: row.preemption
    )
    cluster.racks.reserve(request, resources, on: rack)
    frameworks[name.framework].offer(1, of: name.key, name.shape, cluster.shapes.amounts(of: name.shape))
    allocator.starvation.forget(name)
  }

  /// Removes a reservation that is used or no longer needed, and tells the rack to release it.
  mutating func release(_ id: ReservationID) {
    guard let row = allocator.reservations.remove(id) else { return }
    cluster.racks.release(id, on: row.rack)
  }

  /// Releases a reservation that isn't part of an offer, and stops counting it as use.
  mutating func drop(_ id: ReservationID) {
    guard let row = allocator.reservations[id] else { return }
    release(id)
    frameworks[row.framework].offer(-1, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
  }

  mutating func dropReservations(where isVoid: (ReservationTable.MasterReservation) -> Bool) {
    for id in allocator.reservations.all(where: { !$0.isOffered && isVoid($0) }) { drop(id) }
  }

  /// Processes the reservations that a rack has granted (`held`) and those that it can't keep (`unheld`).
  mutating func handle(
    held: [GrantedReservation],
    unheld: [ReservationID],
    on rack: RackNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    for id in unheld where allocator.reservations[id]?.rack == rack {
      allocator.noteFailure(of: id, at: now)
      if allocator.reservations[id]?.isOffered == true {
        rescind(allocator.offers.all { $0.reservations.contains(id) }, for: .nodeLost, into: &effects)
      } else {
        drop(id)
      }
    }
    var slices: OrderedDictionary<PinnedSlices, [ReservationID]> = [:]
    for room in held {
      guard let row = allocator.reservations[room.id], row.rack == rack, cluster.state.registry.has(room.node)
      else { continue }
      allocator.reservations.change(room.id) { $0.node = room.node }
      guard let key = row.key else { continue }
      allocator.reservations.change(room.id) { $0.isOffered = true }
      let slice = PinnedSlices(framework: row.framework, key: key, shape: row.shape, node: room.node)
      slices[slice, default: []].append(room.id)
    }
    for (slice, reservations) in slices { offer(slice, reservations, on: rack, at: now, into: &effects) }
  }

  private struct PinnedSlices: Hashable {
    var framework: FrameworkNumber
    var key: UInt32
    var shape: ShapeNumber
    var node: NodeNumber
  }

  private mutating func offer(
    _ slice: PinnedSlices,
    _ reservations: [ReservationID],
    on rack: RackNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    let row = OfferTable.OutstandingOffer(
      framework: slice.framework,
      key: slice.key,
      shape: slice.shape,
      resources: cluster.shapes.resources(of: slice.shape),
      count: reservations.count,
      rack: rack,
      node: slice.node,
      reservations: reservations,
      made: now
    )
    let offer = makeOffer(row)
    if let session = frameworks[slice.framework].session { effects.append(.offered(session, [offer])) }
  }

  /// Assigns ready tasks to the reservations that were granted for them.
  mutating func placeHeld(at now: Now, into effects: inout [MasterEffect]) {
    for id in allocator.reservations.all(where: { $0.key == nil && $0.node != nil }) {
      guard let row = allocator.reservations[id] else { continue }
      let tasks =
        mayBePlaced(row) && cluster.antiAffinityLimit(row.shape, on: row.rack) > 0 ? takeReady(of: row) : []
      let attempt = cluster.state.firstFreeAttempt
      assign(tasks, to: row.rack, at: now, into: &effects)
      if !tasks.isEmpty { allocator.starvation.served(row.name) }
      if !tasks.isEmpty {
        cluster.racks.claim([ReservationClaim(attempt: attempt, reservation: id)], on: row.rack)
      }
      drop(id)
    }
  }

  /// The next ready task for a reservation, if there still is one.
  private mutating func takeReady(of row: ReservationTable.MasterReservation) -> [TaskNumber] {
    let isReady = queue.readiness(as: row.shape, in: cluster).isReady
    if row.framework == .batch {
      queue.ready.beginRound()
      return queue.ready.nextRun(among: [row.shape]).map {
        queue.ready.accept($0, count: 1, isReady: isReady)
      }
        ?? []
    }
    let tasks = frameworks[row.framework].returned.take(1, of: row.shape, isReady: isReady)
    for task in tasks { frameworks[row.framework].note(task) }
    return tasks
  }
}

// Reservations for starved requests, and resources reclaimed for them.
extension MasterCore {
  /// Reserves resources for the first request in fair order that hasn't fitted for `gatherAfter`.
  ///
  /// The head of the queue gets its reservation sooner if the policy backfills.
  mutating func reserveForStarved(_ round: AllocationRound, at now: Instant) {
    // Drop the queue's reservations that its current head doesn't need.
    for (id, row) in allocator.reservations.gathering where row.framework == .batch {
      // A reservation that preempted tasks stays valid, even if another shape is now first.
      let isWanted =
        row.preemption == nil
        ? row.shape == round.queueHead : cluster.state.policy.preempts && mayBePlaced(row)
      if !isWanted { drop(id) }
    }
    preempt(round, at: now)
    guard let first = round.blocked.first, cluster.isKnown(first.shape) else { return }
    allocator.starvation.note(first, othersGot: round.served.contains { $0 != first.framework }, at: now)
    let gathered = allocator.reservations.gathering.filter { $0.row.framework == first.framework }
    if first.framework == .batch, cluster.state.policy.preempts, !gathered.isEmpty { return }
    if first.framework == .batch, gathered.isEmpty, needsReservation(first, at: now) {
      return gather(first, 1, at: now)
    }
    guard let contention = allocator.starvation[first], contention.since + settings.gatherAfter <= now else {
      return
    }
    if let lack = allocator.lackOfGuarantee(of: first.framework, in: cluster.state.frameworks, frameworks) {
      let count = min(
        first.key == nil ? 1 : demand(of: first)?.open ?? 0,
        cluster.shapes.resources(of: first.shape).count(in: lack),
        Self.reclaimedMax
      )
      gather(first, count - gathered.count, at: now)
    } else if contention.isOvertaken, gathered.isEmpty {
      gather(first, 1, at: now)
    }
  }

  /// The maximum number of pending reservations for a framework below its guarantee.
  private static let reclaimedMax = 16

  private func demand(of name: StarvationTable.Name) -> FrameworkSession.OpenDemand? {
    frameworks[name.framework].demands.first { $0.wanted.key == name.key && $0.shape == name.shape }
  }

  private mutating func gather(_ name: StarvationTable.Name, _ count: Int, at now: Instant) {
    for _ in 0..<max(0, count) {
      guard let rack = allocator.rackToReserve(for: name, demand(of: name), in: cluster, at: now) else {
        return
      }
      reserve(name, on: rack, gathering: true, at: now)
    }
  }

  /// Reclaims resources for roles below their guarantee from roles above their share.
  mutating func reclaim(at now: Instant) {
    // All pending reservations are updated together. Otherwise the same surplus could be taken twice.
    let due = allocator.reservations.gathering.filter {
      allocator.lackOfGuarantee(of: $0.row.framework, in: cluster.state.frameworks, frameworks) != nil
    }
    guard due.contains(where: { ($0.row.reclaimed ?? $0.row.since) + settings.reclaimAfter <= now }) else {
      return
    }
    var surplus = ReclaimableShares(
      in: cluster,
      besides: Set(due.map { cluster.state.frameworks[$0.row.framework].info.role })
    )
    for (id, row) in due {
      allocator.reservations.change(id) { $0.reclaimed = now }
      let takes = surplus.takes(from: row.rack, &cluster.roleNumbers)
      let elsewhere = surplus.racks.first {
        cluster.racks[$0].isSynchronized && cluster.racks[$0].asked.contains(row.shape)
          && cluster.mayTake(row.shape, on: $0)
      }
      guard takes.isEmpty, let elsewhere else {
        // An empty `takes` is sent, too, because it replaces the previous one.
        let request = ReservationRequest(id: id, shape: row.shape, mayGather: true, takes: takes)
        cluster.racks.reserve(request, row.resources, on: row.rack)
        continue
      }
      drop(id)
      reserve(
        row.name,
        on: elsewhere,
        gathering: true,
        takes: surplus.takes(from: elsewhere, &cluster.roleNumbers),
        at: now
      )
    }
  }

  /// Drops reservations that took too long, so that their requests try another rack.
  mutating func dropOverdueReservations(at now: Instant) {
    for id in allocator.noteOverdue(at: now) { drop(id) }
  }
}
