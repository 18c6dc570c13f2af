import OrderedCollections
import ReeveModel

// Reservations that racks grant. They serve pinned offers, preemptors, and roles below their guarantee.
extension Allocator {
  /// Asks a rack to reserve resources for one task of a shape. They count as the framework's use from now on.
  mutating func reserve(
    _ row: ReservationTable.Reservation,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    let request = ReservationRequest(
      id: reservations.add(row),
      shape: row.shape,
      suggestedNode: row.predictedNode.map { cluster.nodes.rooms[$0].number },
      reclaimLimits: row.reclaimLimits,
      preemption: row.preemption,
      stoppingMembers: row.isPending ? stoppingMembers(on: row.rack, cluster) : []
    )
    if row.key == nil {
      queue.ready.shares.addCommitted(cluster.shapes.amounts(of: row.shape), to: row.account)
    }
    cluster.define(row.shape, on: row.rack)
    cluster.racks.reserve(request, on: row.rack)
    frameworks[row.framework].offer(1, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
  }

  /// Removes a reservation that is used or no longer needed, and tells the rack to release it.
  mutating func release(_ id: ReservationID, _ cluster: inout Cluster) {
    guard let row = reservations.remove(id) else { return }
    cluster.racks.release(id, on: row.rack)
  }

  /// Releases a reservation that isn't part of an offer, and stops counting it as use.
  mutating func drop(_ id: ReservationID, _ cluster: inout Cluster, _ frameworks: inout FrameworkSessions) {
    guard let row = reservations[id] else { return }
    release(id, &cluster)
    frameworks[row.framework].offer(-1, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
  }

  mutating func dropReservations(
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions,
    where isVoid: (ReservationTable.Reservation) -> Bool
  ) {
    for id in reservations.all(where: { !$0.isOffered && isVoid($0) }) { drop(id, &cluster, &frameworks) }
  }

  /// Drops a reservation that a rack can't keep.
  /// - Returns: the offers that are void.
  mutating func recordRefusal(
    of id: ReservationID,
    by rack: RackNumber,
    at now: Instant,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) -> [OfferID] {
    guard let row = reservations[id], row.rack == rack else { return [] }
    if row.preemption != nil, row.node == nil {
      failedPreemptions.noteRefusal(by: rack, row.shape, until: now + settings.preemptionRetryDelay)
    }
    guard !row.isOffered else { return offers.all { $0.reservations.contains(id) } }
    drop(id, &cluster, &frameworks)
    return []
  }

  /// Notes the reservations that a rack has granted.
  /// - Returns: the offers of those that are for demands.
  mutating func recordGrants(
    _ granted: [GrantedReservation],
    by rack: RackNumber,
    at now: Instant,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) -> [(FrameworkNumber, FrameworkOffer)] {
    var slices: OrderedDictionary<PinnedSlices, [ReservationID]> = [:]
    for room in granted {
      guard let row = reservations[room.id], row.rack == rack, cluster.state.registry.has(room.node)
      else { continue }
      reservations.change(room.id) { $0.node = room.node }
      guard let key = row.key else { continue }
      // The rack chooses another node if the predicted one has filled up.
      if let node = cluster.nodes.index(of: room.node, in: rack),
        let end = frameworks[row.framework].demand(named: row.name)?.refusedNodes[node], now < end
      {
        drop(room.id, &cluster, &frameworks)
        frameworks[row.framework].changeDemand(key, row.shape) {
          $0.pause(until: now + settings.declinePause)
        }
        continue
      }
      reservations.change(room.id) { $0.isOffered = true }
      let slice = PinnedSlices(framework: row.framework, key: key, shape: row.shape, node: room.node)
      slices[slice, default: []].append(room.id)
    }
    return slices.map { ($0.key.framework, offer($0.key, $0.value, on: rack, at: now, cluster)) }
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
    _ cluster: Cluster
  ) -> FrameworkOffer {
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
    return makeOffer(row, cluster)
  }

  /// Assigns a ready task to a reservation that was granted for it.
  mutating func useReservation(
    _ id: ReservationID,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    guard let row = reservations[id], mayBePlaced(row, cluster, &queue, frameworks),
      cluster.antiAffinityLimit(row.shape, on: row.rack) > 0,
      let task = takeReady(of: row, cluster, &queue, &frameworks).first
    else { return drop(id, &cluster, &frameworks) }
    decide(.useReservation(id, task, row.rack))
  }

  /// The next ready task for a reservation, if there still is one.
  private mutating func takeReady(
    of row: ReservationTable.Reservation,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> [TaskNumber] {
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
