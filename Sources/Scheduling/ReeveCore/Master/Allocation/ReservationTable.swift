import OrderedCollections
import ReeveModel

/// Reservations that racks were asked for. They end with the session of their rack.
struct ReservationTable: Sendable {
  struct MasterReservation: Sendable {
    /// The demand to offer it for, or the ready tasks to assign to it.
    let name: StarvationTable.Name
    var resources: Resources
    var rack: RackNumber
    /// The rack may wait until a node has freed enough resources.
    var isGathered: Bool
    /// When the rack was asked.
    var since: Instant
    /// When the rack last got the amounts to take from other roles.
    var reclaimed: Instant?
    /// The reserved node. `nil`: the rack hasn't granted the reservation yet.
    var node: NodeNumber?
    /// The reservation is part of an open offer.
    var isOffered = false
    /// The attempts that may be preempted for it, and the task that needs them to be.
    var preemption: ReservationRequest.Preemption?
    var task = TaskNumber(0)

    var framework: FrameworkNumber { name.framework }
    var key: UInt32? { name.key }
    var shape: ShapeNumber { name.shape }
  }

  private(set) var rows: OrderedDictionary<ReservationID, MasterReservation> = [:]
  private var next: UInt64 = 1

  subscript(id: ReservationID) -> MasterReservation? { rows[id] }

  mutating func add(_ row: MasterReservation) -> ReservationID {
    defer { next += 1 }
    rows[ReservationID(next)] = row
    return ReservationID(next)
  }

  mutating func remove(_ id: ReservationID) -> MasterReservation? { rows.removeValue(forKey: id) }
  mutating func change(_ id: ReservationID, _ body: (inout MasterReservation) -> Void) {
    guard var row = rows[id] else { return }
    body(&row)
    rows[id] = row
  }

  func all(where isWanted: (MasterReservation) -> Bool) -> [ReservationID] {
    rows.filter { isWanted($0.value) }.map(\.key)
  }

  /// Pending reservations: the rack waits until a node has freed enough resources.
  var gathering: [(id: ReservationID, row: MasterReservation)] {
    rows.compactMap { $0.value.isGathered && $0.value.node == nil ? (id: $0.key, row: $0.value) : nil }
  }

  /// The pending reservation of the queue for a shape.
  func ofQueue(for shape: ShapeNumber) -> MasterReservation? {
    gathering.first { $0.row.framework == .batch && $0.row.shape == shape }?.row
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
  struct Name: Hashable, Sendable {
    var framework: FrameworkNumber
    /// The key of a framework's demand. `nil`: ready tasks.
    var key: UInt32?
    var shape: ShapeNumber
  }

  struct Starvation: Sendable {
    var since: Instant
    /// Others have received resources meanwhile.
    var isOvertaken = false
  }

  private var rows: [Name: Starvation] = [:]
  /// Whether tasks of several shapes are ready, so that some could pass others.
  private(set) var isMixed = false
  /// The deadline for load reports of racks, if a choice waits for them.
  private(set) var answersDue: Instant?
  /// The head of the queue, if it waits for its role's limit. All other tasks then wait for it.
  var limited: ShapeNumber?
  /// Shapes that waited in a backlog while others started there. Until the given time, they join no backlog.
  private var stalled: [ShapeNumber: Instant] = [:]
  private static let stalledFor = TimeSpan.seconds(10)

  /// The number of reservations that took too long, by rack.
  private var tries: [Name: [RackNumber: Int]] = [:]

  /// Begins a round of the allocator, with the number of shapes in the queue.
  mutating func beginRound(shapeCount: Int) { (isMixed, limited, answersDue) = (shapeCount > 1, nil, nil) }

  /// Whether a choice waits for load reports that are due at this time.
  mutating func awaits(_ due: Instant?, at now: Instant) -> Bool {
    guard let due, due > now else { return false }
    answersDue = due
    return true
  }

  func tries(_ name: Name, on rack: RackNumber) -> Int { tries.isEmpty ? 0 : tries[name]?[rack] ?? 0 }

  mutating func noteTry(_ name: Name, on rack: RackNumber) {
    tries[name, default: [:]][rack, default: 0] += 1
  }

  /// Forgets the waiting time and the failed tries, because a task has received its resources.
  mutating func served(_ name: Name) {
    forget(name)
    if !tries.isEmpty { tries[name] = nil }
  }

  mutating func noteStalled(_ shape: ShapeNumber, at now: Instant) {
    stalled = stalled.filter { $0.value > now }
    stalled[shape] = now + Self.stalledFor
  }

  func isStalled(_ shape: ShapeNumber, at now: Instant) -> Bool {
    !stalled.isEmpty && stalled[shape].map { $0 > now } ?? false
  }

  subscript(name: Name) -> Starvation? { rows[name] }

  /// Notes that a request is next in line and doesn't fit.
  mutating func note(_ name: Name, othersGot: Bool, at now: Instant) {
    rows[name, default: Starvation(since: now)].isOvertaken = (rows[name]?.isOvertaken ?? false) || othersGot
  }

  mutating func forget(_ name: Name) { if !rows.isEmpty { rows[name] = nil } }

  mutating func keep(where isWanted: (Name) -> Bool) {
    if !rows.isEmpty { rows = rows.filter { isWanted($0.key) } }
  }

  /// The next time at which a request will have waited for `wait`.
  func next(after wait: TimeSpan, from now: Instant) -> Instant? {
    rows.values.lazy.map { $0.since + wait }.filter { $0 > now }.min()
  }
}
