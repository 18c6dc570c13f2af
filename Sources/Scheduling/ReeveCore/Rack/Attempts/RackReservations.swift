package import ReeveModel

/// Reservations that the master has requested, in the order of the requests.
///
/// They are few, so all of them are checked when resources become free.
package struct RackReservations: Sendable {
  package struct Reservation: Sendable {
    package let id: ReservationID
    package let shape: RackShape
    package let suggestedNode: NodeNumber?
    package fileprivate(set) var reclaimLimits: [ReservationRequest.ReclaimLimit]
    package let preemption: ReservationRequest.Preemption?
    fileprivate let stoppingMembers: [AttemptID]
    /// Index in `NodeTable` of the node that grants the reservation or gathers resources for it.
    package fileprivate(set) var node: Int?
    package fileprivate(set) var isGranted = false
    fileprivate var hasVictims = false

    package var resources: Resources { shape.resources }
    /// Whether attempts can be preempted for the reservation.
    package var mayPreempt: Bool { preemption != nil || !reclaimLimits.isEmpty }
  }

  package private(set) var rows: [Reservation] = []
  /// Whether a reservation was added or changed since the caller cleared this.
  package var hasGrown = false
  /// The promises of the master for its planned starts.
  var plannedMemory: [PromisedMemory] = []

  package init() {}

  package var isEmpty: Bool { rows.isEmpty }

  package subscript(id: ReservationID) -> Reservation? { rows.first { $0.id == id } }

  /// The members whose gangs are being stopped, according to any request.
  var stoppingMembers: Set<AttemptID> { Set(rows.lazy.flatMap { $0.stoppingMembers }) }

  /// The suggestions for a reservation and for all equal ones, which can swap their nodes.
  func suggestedNodes(forEqualsOf row: Reservation) -> [NodeNumber] {
    rows.compactMap { $0.shape == row.shape && $0.preemption == row.preemption ? $0.suggestedNode : nil }
  }

  /// The suggestions for later reservations without a node, except the one that a reservation shares.
  func suggestedNodes(after reservationIndex: Int) -> [NodeNumber] {
    rows[reservationIndex...].compactMap {
      $0.node == nil && $0.suggestedNode != rows[reservationIndex].suggestedNode ? $0.suggestedNode : nil
    }
  }

  package mutating func add(_ request: ReservationRequest, _ shape: RackShape) {
    rows.append(
      Reservation(
        id: request.id,
        shape: shape,
        suggestedNode: request.suggestedNode,
        reclaimLimits: request.reclaimLimits,
        preemption: request.preemption,
        stoppingMembers: request.stoppingMembers
      )
    )
    hasGrown = true
  }

  package mutating func grant(_ reservationIndex: Int, on node: Int) {
    rows[reservationIndex].node = node
    rows[reservationIndex].isGranted = true
  }

  /// Sets the node on which a reservation waits for its victims to end.
  package mutating func reserve(_ reservationIndex: Int, on node: Int) {
    rows[reservationIndex].node = node
    rows[reservationIndex].hasVictims = true
  }

  /// The memory that planned starts and preemptors count on, by node index.
  func promisedMemory(on nodes: borrowing NodeTable) -> [Int: [PromisedMemory]] {
    var promises: [Int: [PromisedMemory]] = [:]
    for row in rows where row.hasVictims {
      guard let node = row.node, promises[node] == nil else { continue }
      let sharers = rows.filter { $0.node == node }
      let bytes = sharers.reduce(0) { $0 + $1.resources.memory }
      let ending = Set(sharers.flatMap(\.stoppingMembers))
      promises[node] = [PromisedMemory(node: nodes[node].number, bytes: bytes, ending: ending)]
    }
    for promise in plannedMemory {
      if let node = nodes.index(of: promise.node) { promises[node, default: []].append(promise) }
    }
    return promises
  }

  /// Lowers the amounts that can still be preempted from a role.
  mutating func spend(_ resources: Resources, of role: RoleNumber) {
    for i in rows.indices {
      guard let take = rows[i].reclaimLimits.firstIndex(where: { $0.role == role }) else { continue }
      rows[i].reclaimLimits[take].limit = (rows[i].reclaimLimits[take].limit - resources).orZero
    }
  }

  package mutating func remove(_ id: ReservationID) -> Reservation? {
    rows.firstIndex { $0.id == id }.map { rows.remove(at: $0) }
  }
}
