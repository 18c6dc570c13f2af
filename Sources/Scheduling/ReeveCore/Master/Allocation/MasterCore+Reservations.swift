import OrderedCollections
import ReeveModel

// Reservations that racks grant. They serve pinned offers, preemptors, and roles below their guarantee.
extension MasterCore {
  /// Asks a rack to reserve resources for one task of a shape. They count as the framework's use from now on.
  mutating func reserve(_ row: ReservationTable.Reservation) {
    let request = ReservationRequest(
      id: allocator.reservations.add(row),
      shape: row.shape,
      suggestedNode: row.predictedNode.map { cluster.nodes.rooms[$0].number },
      reclaimLimits: row.reclaimLimits,
      preemption: row.preemption
    )
    cluster.define(row.shape, on: row.rack)
    cluster.racks.reserve(request, on: row.rack)
    frameworks[row.framework].offer(1, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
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

  mutating func dropReservations(where isVoid: (ReservationTable.Reservation) -> Bool) {
    for id in allocator.reservations.all(where: { !$0.isOffered && isVoid($0) }) { drop(id) }
  }

  /// Processes the reservations that a rack has granted (`granted`) and those that it can't keep (`unheld`).
  mutating func handle(
    granted: [GrantedReservation],
    unheld: [ReservationID],
    on rack: RackNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    for id in unheld where allocator.reservations[id]?.rack == rack {
      if let row = allocator.reservations[id], row.preemption != nil, row.node == nil {
        allocator.failedPreemptions.noteRefusal(
          by: rack,
          row.shape,
          until: now + settings.preemptionRetryDelay
        )
      }
      if allocator.reservations[id]?.isOffered == true {
        rescind(allocator.offers.all { $0.reservations.contains(id) }, for: .nodeLost, into: &effects)
      } else {
        drop(id)
      }
    }
    var slices: OrderedDictionary<PinnedSlices, [ReservationID]> = [:]
    for room in granted {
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
      createdAt: now
    )
    let offer = makeOffer(row)
    if let session = frameworks[slice.framework].session { effects.append(.offered(session, [offer])) }
  }

  /// Assigns ready tasks to the reservations that were granted for them.
  mutating func assignToReservations(at now: Now, into effects: inout [MasterEffect]) {
    for id in allocator.reservations.all(where: { $0.key == nil && $0.node != nil }) {
      guard let row = allocator.reservations[id] else { continue }
      let tasks =
        mayBePlaced(row) && cluster.antiAffinityLimit(row.shape, on: row.rack) > 0 ? takeReady(of: row) : []
      let attempt = cluster.state.firstFreeAttempt
      assign(tasks, to: row.rack, at: now, into: &effects)
      if !tasks.isEmpty {
        cluster.racks.claim([ReservationClaim(attempt: attempt, reservation: id)], on: row.rack)
      }
      drop(id)
    }
  }

  /// The next ready task for a reservation, if there still is one.
  private mutating func takeReady(of row: ReservationTable.Reservation) -> [TaskNumber] {
    let isReady = queue.readiness(as: row.shape, in: cluster).isReady
    if let lane = row.lane {
      return queue.firstReady(at: lane, in: cluster).map {
        queue.ready.accept($0, count: 1, isReady: isReady)
      } ?? []
    }
    let tasks = frameworks[row.framework].returned.takeTasks(1, of: row.shape, isReady: isReady)
    for task in tasks { frameworks[row.framework].recordChangedTask(task) }
    return tasks
  }
}
