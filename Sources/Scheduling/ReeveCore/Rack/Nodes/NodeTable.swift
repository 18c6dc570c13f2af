package import ReeveModel

/// The nodes of a rack, with their sessions, states and resources.
///
/// A node keeps its index as long as the table exists. Values that placement reads are in `rooms`, all others
/// in `rows`.
package struct NodeTable: Sendable {
  package internal(set) var rooms = CapacityIndex()
  var rows: [Node] = []
  var indexOf: [NodeNumber: Int] = [:]
  /// Drains, maintenance windows and bars, also of nodes that haven't connected yet.
  var services: [NodeNumber: ServiceChange] = [:]
  /// Number of nodes that are excluded or on trial.
  package internal(set) var distrusted = 0
  var failures = FailureTracker()
  /// All node indices, sorted by node number. Effects are created in this order.
  package private(set) var indices: [Int] = []
  package var constraints = ConstraintTable()
  var extras: [ExtrasOwner: OwnedExtras] = [:]
  /// Placement rule of the cluster, for tasks without one of their own.
  package var rule = PlacementRule.pack
  /// Grows with each change that can affect an offer.
  package private(set) var version: UInt64 = 0
  /// Whether waiting launches must be checked again. The caller clears this.
  ///
  /// This is so if resources have become free, or if a node has gone and some launches no longer fit
  /// anywhere.
  package var hasGrown = false {
    didSet { if hasGrown { needsReservationCheck = true } }
  }
  /// Whether reservations must be checked again. The caller clears this.
  var needsReservationCheck = false

  package struct Node: Sendable {
    package let number: NodeNumber
    package var name: String
    package var address = ""
    var version = ""
    package var state = NodeStatus.Liveness.unknown
    /// Incarnation of the agent in its last registration. 0: not registered yet.
    package var incarnation: UInt64 = 0
    /// Serial number of the last registration.
    var serial: UInt64 = 0
    /// The lowest generation that can command the node, even if the rack's own is lower.
    package fileprivate(set) var lowestGeneration = Generation.none
    /// The generation last sent to the node.
    package var welcomed = Generation.none
    /// The highest generation that the agent had obeyed at its registration.
    fileprivate(set) var obeyed = Generation.none
    /// The newest session. Its stream may be closed.
    package var session: SessionNumber?
    package var isConnected = false
    /// Time of the last message. Before the first one, when the rack learned about the node.
    package var lastHeardAt: Instant
    /// When the timeout last began again without a message.
    fileprivate var awaitedSince = Instant(microseconds: .min)
    /// The leader whose session has restarted the timeout of the present absence. `nil`: none has.
    fileprivate var awaitedInTerm: Term?
    var timeoutStart: Instant { max(lastHeardAt, awaitedSince) }
    /// The node gets no launches before this time.
    package var pausedUntil: Instant?
    package internal(set) var isDrained = false
    package internal(set) var health = NodeHealth.healthy
    package internal(set) var trust = NodeExclusion.trusted
    /// Length of the last exclusion. Zero: the node is trusted.
    package internal(set) var exclusionTime = TimeSpan.zero
    /// Why the node is excluded.
    package internal(set) var trialReason = ""
    /// The tasks whose failures have caused the exclusion, oldest first.
    var failedTasks: [TaskNumber] = []
    /// The attributes that its agent reports.
    var attributes: [TaskTemplate.Variable] = []
    /// Why the node was last lost.
    package fileprivate(set) var loss = (reason: "", silentSince: WallTime.none)
    /// Number of attempts on the node, including those that wait there for resources.
    package var running = 0
    /// Rate at which attempts end.
    var pace = EventRate()
    /// Resources of each launch last sent beyond the free resources.
    var aheadShape = Resources.zero
    /// Whether the node gets more launches in advance.
    ///
    /// True when at most half of the target waits there, and false when the target is reached.
    var isRefilled = true
    /// Resources freed by the last end.
    var endShape = Resources.zero
    /// The registered size of the disk. `rooms` has the part that attempts can request now.
    var diskBytes: Int64 = 0
    /// Custom resources, as the agent has registered them.
    var units: [CustomResourceAmount] = []
    /// Number of reservations that wait for their victims on this node to end.
    fileprivate(set) var preemptors = 0
    /// Whether the master keeps the node for a task that doesn't fit yet.
    fileprivate(set) var isClosed = false
    /// The kind of change since the last offer.
    var offerChange = StatusChange.none
    /// Number of granted reservations.
    ///
    /// The node then gets no launches in advance, because it doesn't know about reservations and would start
    /// them.
    fileprivate(set) var grantedReservations = 0
    /// Whether the node was removed from the registry and hasn't registered since.
    package var isDeregistered = false
    package var statusChange = StatusChange.none
    var data = DataFigures()
    var images = ReportedImages()
    package internal(set) var usage: NodeUse?
    var waits: [AttemptWait] = []
    var writes: NodeWrites?
  }

  /// The kind of change that the master doesn't know yet.
  package enum StatusChange: UInt8, Comparable, Sendable {
    case none
    case figures
    case state
    package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  }

  package init() {}

  package subscript(node: Int) -> Node { rows[node] }
  package func index(of number: NodeNumber) -> Int? { indexOf[number] }

  /// Whether each expected node has registered or is lost.
  package var isComplete: Bool { !rows.contains { $0.state == .unknown && !$0.isDeregistered } }

  // MARK: Sessions

  /// Adds the expected nodes, and removes all others that aren't connected.
  /// - Returns: the indices of the removed nodes.
  package mutating func expect(_ nodes: [RegisteredNode], in term: Term, at now: Instant) -> [Int] {
    let expected = Set(nodes.map(\.number))
    for node in nodes { expect(node, at: now) }
    let absentNodes = indices.filter { !rows[$0].isConnected && !rows[$0].isDeregistered }
    // An agent needs a master to find its rack, so its timeout starts again. Only the first session with
    // each leader counts, because a faulty link would otherwise keep a dead node forever.
    for index in absentNodes where rows[index].awaitedInTerm != term {
      rows[index].awaitedInTerm = term
      rows[index].awaitedSince = now
    }
    let removedNodes = absentNodes.filter { !expected.contains(rows[$0].number) }
    for index in removedNodes { deregister(index) }
    return removedNodes
  }

  /// Adds an expected node. A lost or removed node is expected again.
  /// - Returns: its index.
  @discardableResult package mutating func expect(_ node: RegisteredNode, at now: Instant) -> Int {
    let index = indexOf[node.number] ?? add(node.number, name: node.name, at: now)
    rows[index].lowestGeneration = max(rows[index].lowestGeneration, node.lowestGeneration)
    guard rows[index].isDeregistered || rows[index].state == .lost else { return index }
    // The node counts as new. A lost one does too, because it may be about to register.
    rows[index].isDeregistered = false
    requireRegistration(index, at: now)
    return index
  }

  /// Removes a node that no longer belongs to the rack. The master gets no report about it.
  package mutating func deregister(_ node: Int) {
    rows[node].isConnected = false
    setLiveness(.lost, node)
    rows[node].isDeregistered = true
    rows[node].statusChange = .none
  }

  /// The generation under which the rack can command a node.
  package func generation(of node: Int, in rack: Generation) -> Generation {
    max(rack, rows[node].lowestGeneration)
  }

  /// Opens the session of a node and stores its registration.
  /// - Returns: the index of the node. `nil`: a newer session or registration is known. The message was then
  ///   delayed on an old stream.
  package mutating func connect(_ session: SessionNumber, _ registration: NodeRegistration, at now: Instant)
    -> Int?
  {
    let node = indexOf[registration.node] ?? add(registration.node, name: registration.name, at: now)
    if let currentSession = rows[node].session, currentSession >= session { return nil }
    if rows[node].incarnation == registration.incarnation, rows[node].serial > registration.serial {
      return nil
    }
    rows[node].session = session
    rows[node].isConnected = true
    rows[node].isDeregistered = false
    rows[node].lastHeardAt = now
    rows[node].awaitedInTerm = nil
    rows[node].pausedUntil = nil
    rows[node].aheadShape = .zero
    rows[node].incarnation = registration.incarnation
    rows[node].serial = registration.serial
    rows[node].version = registration.version
    rows[node].name = registration.name
    rows[node].address = registration.address
    rows[node].waits = []
    rows[node].writes = registration.writes
    rows[node].obeyed = registration.obeyed
    record(registration.health, of: node)
    rooms[node].resize(to: registration.total, units: registration.units)
    record(attributes: registration.attributes, of: node)
    rows[node].units = registration.units
    rows[node].diskBytes = registration.total.disk
    setLiveness(.up, node)
    return node
  }

  package mutating func welcome(_ node: Int, under generation: Generation) {
    rows[node].welcomed = generation
  }

  /// Records that a node has sent a message.
  /// - Returns: the index of the node. `nil`: the message doesn't belong to its open session.
  package mutating func noteContact(_ session: SessionNumber, _ number: NodeNumber, at now: Instant) -> Int? {
    guard let node = indexOf[number], rows[node].isConnected, rows[node].session == session else {
      return nil
    }
    rows[node].lastHeardAt = now
    if rows[node].state == .suspect { setLiveness(.up, node) }
    return node
  }

  /// Closes the session of a node, which is then suspect at once.
  package mutating func disconnect(_ node: Int) {
    rows[node].isConnected = false
    setLiveness(.suspect, node)
  }

  /// Closes the session of a node, which is then expected to register again.
  package mutating func requireRegistration(_ node: Int, at now: Instant) {
    rows[node].isConnected = false
    rows[node].awaitedSince = now
    setLiveness(.unknown, node)
  }

  package mutating func suspect(_ node: Int) { setLiveness(.suspect, node) }

  package mutating func lose(_ node: Int, because reason: String, silentSince: WallTime) {
    rows[node].isConnected = false
    rows[node].loss = (reason, silentSince)
    setLiveness(.lost, node)
  }

  package mutating func pause(_ node: Int, until end: Instant) {
    rows[node].pausedUntil = end
    refreshOpen(node)
  }

  /// Ends the pauses that are over.
  package mutating func resume(at now: Instant) {
    for node in indices {
      guard let end = rows[node].pausedUntil, end <= now else { continue }
      rows[node].pausedUntil = nil
      refreshOpen(node)
    }
  }

  /// Extends the deadlines of all nodes by a time in which this process was suspended.
  package mutating func extendDeadlines(by gap: TimeSpan, at now: Instant) {
    guard gap > .zero else { return }
    for node in indices {
      rows[node].lastHeardAt = min(now, rows[node].lastHeardAt + gap)
      rows[node].awaitedSince = min(now, rows[node].awaitedSince + gap)
    }
  }

  // MARK: Resources

  package mutating func hold(_ amount: Resources, on node: Int) {
    rooms.add(TaskNeeds(amount), to: node)
    rows[node].running += 1
    changed(node, .figures)
  }

  /// Sets resources aside for a granted reservation.
  package mutating func setAside(_ amount: Resources, on node: Int) {
    rooms.add(TaskNeeds(amount), to: node)
    rows[node].grantedReservations += 1
    changed(node, .figures)
  }

  package mutating func giveBack(_ amount: Resources, on node: Int) {
    rooms[node].remove(TaskNeeds(amount))
    rows[node].grantedReservations -= 1
    hasGrown = true
    changed(node, .figures)
  }

  /// Changes the number of reservations that wait for their victims. Meanwhile the node gets no launches.
  mutating func addPreemptors(_ count: Int, on node: Int) {
    rows[node].preemptors += count
    refreshOpen(node)
  }

  /// Replaces the closed nodes. They get only the launches that the master suggests for them.
  mutating func close(nodes numbers: [NodeNumber]) {
    var isClosed = Array(repeating: false, count: rows.count)
    for case let node? in numbers.map(index(of:)) { isClosed[node] = true }
    for node in indices where rows[node].isClosed != isClosed[node] {
      rows[node].isClosed = isClosed[node]
      refreshOpen(node)
    }
  }

  /// Records the end of an attempt, because `aheadRoom` depends on the rate of ends.
  package mutating func ended(on node: Int, freeing amount: Resources, at now: Instant) {
    rows[node].pace.add(1, at: now)
    rows[node].endShape = amount
  }

  /// Number of launches that a node can get beyond its free resources.
  ///
  /// These launches hold resources at once, so `free` becomes negative. The node starts them in order when
  /// others end. This saves a round trip to the rack for each freed core, and a message for each task. The
  /// node gets more when half of them have started.
  ///
  /// All must have the same resources, and the last end must have freed enough for one of them.
  mutating func aheadRoom(for need: Resources, on node: Int, at now: Instant) -> Int {
    guard rooms[node].isOpen, rows[node].trust == .trusted, rows[node].grantedReservations == 0,
      rooms[node].extras.exclusiveCount == 0,
      need.fits(in: rows[node].endShape)
    else { return 0 }
    guard !rooms[node].free.isNonNegative else { return backlogTarget(on: node, waiting: 0, at: now) }
    guard rows[node].aheadShape == need, let waiting = launchesAhead(on: node) else { return 0 }
    let target = backlogTarget(on: node, waiting: waiting, at: now)
    if 2 * waiting <= target { rows[node].isRefilled = true }
    if waiting >= target { rows[node].isRefilled = false }
    return rows[node].isRefilled ? target - waiting : 0
  }

  /// Number of launches that should wait on the node at the same time.
  ///
  /// For short tasks, this is the number that ends in 50 ms. For longer ones, it is a quarter of the running
  /// tasks, so that a task waits for at most a quarter of its own duration, and for at most 0.5 s.
  /// Tasks of up to 10 ms are sent for 100 ms, because a message costs about as much as one of them.
  private mutating func backlogTarget(on node: Int, waiting: Int, at now: Instant) -> Int {
    let ends = rows[node].pace.current(at: now)
    let running = rows[node].running - waiting
    let ofShort = ends >= 10 * max(1, running) ? ends : ends / 2
    return min(max(ofShort, min(running / 4, 5 * ends)), Self.aheadMax)
  }

  private static let aheadMax = 64

  mutating func sendingAhead(_ shape: Resources, to node: Int) { rows[node].aheadShape = shape }

  /// Resets the rate of ends, because launches have waited on the node for too long.
  mutating func wasTooSlow(_ node: Int) { rows[node].pace = EventRate() }

  /// Number of launches that wait on a node for resources. `nil`: the node exceeds its resources for another
  /// reason.
  func launchesAhead(on node: Int) -> Int? {
    let count = rows[node].aheadShape.count(lackingIn: rooms[node].free)
    return count == .max ? nil : count
  }

  package mutating func release(_ amount: Resources, on node: Int) {
    rooms[node].remove(TaskNeeds(amount))
    rows[node].running -= 1
    hasGrown = true
    changed(node, .figures)
  }

  mutating func changed(_ node: Int, _ change: StatusChange) {
    version += 1
    rows[node].offerChange = max(rows[node].offerChange, change)
    if !rows[node].isDeregistered { rows[node].statusChange = max(rows[node].statusChange, change) }
  }

  private mutating func add(_ number: NodeNumber, name: String, at now: Instant) -> Int {
    indexOf[number] = rows.count
    rows.append(Node(number: number, name: name, lastHeardAt: now))
    rows[rows.count - 1].isDrained = services[number]?.isDrained ?? false
    rooms.append(NodeCapacity(number: number, total: .zero))
    let node = rows.count - 1
    constraints.recordNode(node, name: name, attributes: [])
    indices.insert(node, at: indices.firstIndex { rows[$0].number > number } ?? indices.count)
    return node
  }

  private mutating func setLiveness(_ state: NodeStatus.Liveness, _ node: Int) {
    rows[node].state = state
    changed(node, .state)
    refreshOpen(node)
    hasGrown = true
  }

  mutating func refreshOpen(_ node: Int) {
    let isOpen = isForAll(node)
    if isOpen { hasGrown = true }
    needsReservationCheck = true
    rooms[node].isOpen = isOpen
    rows[node].offerChange = max(rows[node].offerChange, .figures)
    version += 1
  }

  func isForAll(_ node: Int) -> Bool {
    takesLaunches(node) && rows[node].preemptors == 0 && !rows[node].isClosed
  }

}
