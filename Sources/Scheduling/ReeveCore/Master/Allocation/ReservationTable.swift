import OrderedCollections
import ReeveModel

/// Reservations that racks were asked for. They end with the session of their rack.
struct ReservationTable: Sendable {
  struct Reservation: Sendable {
    /// The demand to offer it for, or the ready tasks to assign to it.
    let name: RequestKey
    var rack: RackNumber
    /// Index in `ShareTree`.
    let account: Int
    /// The index in `OfferedNodes` of the node that the rack is expected to choose.
    var predictedNode: Int?
    /// The attempts that are expected to end for the reservation.
    var victims: [AttemptID] = []
    /// The amounts that the rack may reclaim from other roles.
    var reclaimLimits: [ReservationRequest.ReclaimLimit] = []
    /// The reserved node. `nil`: the rack hasn't granted the reservation yet.
    var node: NodeNumber?
    /// The reservation is part of an open offer.
    var isOffered = false
    /// The attempts that may be preempted for it, and the task that needs them to be.
    var preemption: ReservationRequest.Preemption?
    var preemptingTask = TaskNumber(0)

    var framework: FrameworkNumber { name.framework }
    var lane: ReadyQueue.LaneIndex? { name.lane }
    var key: UInt32? { name.demandKey }
    var shape: ShapeNumber { name.shape }
    /// Whether the rack may still preempt attempts for the reservation.
    var isPending: Bool { node == nil && (preemption != nil || !reclaimLimits.isEmpty) }
  }

  private(set) var rows: OrderedDictionary<ReservationID, Reservation> = [:]
  private var nextID: UInt64 = 1
  private var countsByFramework: [FrameworkNumber: Int] = [:]

  subscript(id: ReservationID) -> Reservation? { rows[id] }

  mutating func add(_ row: Reservation) -> ReservationID {
    defer { nextID += 1 }
    rows[ReservationID(nextID)] = row
    countsByFramework[row.framework, default: 0] += 1
    return ReservationID(nextID)
  }

  mutating func remove(_ id: ReservationID) -> Reservation? {
    guard let row = rows.removeValue(forKey: id) else { return nil }
    countsByFramework[row.framework, default: 0] -= 1
    return row
  }

  func count(of framework: FrameworkNumber) -> Int { countsByFramework[framework] ?? 0 }

  mutating func change(_ id: ReservationID, _ body: (inout Reservation) -> Void) {
    guard var row = rows[id] else { return }
    body(&row)
    rows[id] = row
  }

  func all(where isWanted: (Reservation) -> Bool) -> [ReservationID] {
    rows.isEmpty ? [] : rows.filter { isWanted($0.value) }.map(\.key)
  }

  /// The reservations whose racks are preempting attempts.
  var pending: [Reservation] { rows.values.filter { $0.isPending } }

  /// Number of reservations for the tasks of a lane.
  func pendingCount(for lane: ReadyQueue.LaneIndex) -> Int {
    rows.isEmpty ? 0 : rows.values.count { $0.lane == lane }
  }
}

/// Numbers of roles, as racks know them. The first is 1.
struct RoleNumbers: Sendable {
  private var numbers: OrderedSet<String> = []

  mutating func number(of name: String) -> RoleNumber {
    RoleNumber(UInt32(numbers.append(name).index) + 1)
  }
}

/// When each request was next in line and first didn't fit.
struct StarvationTable: Sendable {
  private var starvingSince: [RequestKey: Instant] = [:]

  subscript(name: RequestKey) -> Instant? { starvingSince[name] }

  func hasWaited(_ name: RequestKey, for span: TimeSpan, at now: Instant) -> Bool {
    starvingSince[name].map { $0 + span <= now } ?? false
  }

  mutating func add(_ name: RequestKey, at now: Instant) {
    if starvingSince[name] == nil { starvingSince[name] = now }
  }

  mutating func remove(_ name: RequestKey) { if !starvingSince.isEmpty { starvingSince[name] = nil } }

  mutating func keep(only names: Set<RequestKey>) {
    for name in starvingSince.keys.filter({ !names.contains($0) }) { starvingSince[name] = nil }
  }
}
