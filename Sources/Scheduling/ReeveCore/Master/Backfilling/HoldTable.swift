import ReeveModel

/// The nodes that are held for a request that doesn't fit yet, each for one task or one member of a gang.
struct NodeHold: Sendable {
  /// Counts the holds in the order of their creation.
  let number: UInt64
  /// Index in `ShareTree`.
  let role: Int
  /// Indices in `OfferedNodes`, the oldest first.
  var nodes: [Int] = []
  /// The common start on all nodes. `nil`: each task starts when its node is ready.
  var plan: GangPlan?
}

struct HeldNode: Sendable {
  let request: RequestKey
  /// Whether the node was chosen so that the owner of the task catches up with the share of another.
  var raisesShare = false
  /// The rank of the task, if this is the first reservation of its user or framework.
  ///
  /// Only a better rank overrides such a reservation. Otherwise users with level shares would take each
  /// other's reserved nodes in turn, and no large task would start.
  var protectedRank: Double?
  /// Whether the task must leave the room of idle GPUs, so that their tasks don't delay it there.
  ///
  /// It stays set, because a demand for GPUs that a limit holds back returns when one of its tasks ends.
  var leavesGPURoom = false
  /// The role of the `NodeHold`, so that searches need no look-up.
  var role = 0
  /// The share of the node that the task lacked at the last review.
  var shortage = 0.0
  /// The next time at which the reservation may move. The interval doubles, so that it stays in the end.
  ///
  /// `nil`: the node belongs to the plan of a gang, which each round reviews.
  var reviewAt: Instant?
  var reviewInterval = TimeSpan.zero
  /// The time at which an attempt in the task's way counts as endless.
  var validUntil: Instant?

  var due: Instant? { reviewAt.map { min($0, validUntil ?? $0) } }
}

/// The room on nodes that is kept from other tasks. Racks start only the master's suggestions there.
struct HoldTable: Sendable {
  /// By index in `OfferedNodes`.
  private var rows: [HeldNode?] = []
  /// The limits for other tasks on each reserved node, and the revision of the node for which they hold.
  var windows: [(limits: BackfillWindow, revision: UInt64)?] = []
  /// The promise to the task of each node, with the revision of the node and the planned start for which it holds.
  var promises: [(memory: PromisedMemory?, revision: UInt64, planned: Instant?)?] = []
  var refusals = HoldRefusals()
  private(set) var nodes = NodeBitset()
  private(set) var count = 0
  private(set) var byOwner: [RequestKey: NodeHold] = [:]
  private var lastNumber: UInt64 = 0
  /// The room that idle GPUs need now, by node.
  private(set) var gpuRooms: [Int: GPURoom] = [:]
  private(set) var gpuRoomNodes = NodeBitset()
  var maintenance = MaintenanceHolds()
  /// The number of open offers for gangs on each node.
  private var offerCounts: [Int: Int] = [:]
  /// Nodes that were reserved or released since the racks were told.
  var changedNodes: [Int] = []
  /// Nodes on which an endless attempt was in the way of each shape. They are examined again later.
  private var hopelessNodesByShape: [ShapeNumber: NodeBitset] = [:]
  private var hopelessSince = (time: Instant(microseconds: 0), longRunCount: UInt64(0))

  subscript(node: Int) -> HeldNode? {
    @inline(__always) get { node < rows.count ? rows[node] : nil }
    set {
      rows[node] = newValue
      refusals.forget(node)
    }
  }

  func nodes(of request: RequestKey) -> [Int] {
    count == 0 ? [] : byOwner[request]?.nodes ?? []
  }

  var hasOffers: Bool { !offerCounts.isEmpty }

  /// Whether only the master may place tasks on a node.
  func isClosedToRack(_ node: Int) -> Bool {
    nodes[node] || hasOffers && offerCounts[node] != nil || gpuRoomNodes[node]
      || maintenance.closedNodes[node]
  }

  /// The nodes that a backlog can't count on.
  var closedNodes: NodeBitset {
    var closed = nodes
    closed.formUnion(gpuRoomNodes)
    closed.formUnion(maintenance.closedNodes)
    return closed
  }

  mutating func replaceGPURooms(by rooms: [Int: GPURoom]) {
    let roomNodes = rooms.keys.reduce(into: NodeBitset()) { $0[$1] = true }
    changedNodes += roomNodes.members(besides: gpuRoomNodes) + gpuRoomNodes.members(besides: roomNodes)
    (gpuRooms, gpuRoomNodes) = (rooms, roomNodes)
  }

  /// Takes tasks with GPUs out of the room that a node keeps for them.
  mutating func useGPURoom(on node: Int, for needs: TaskNeeds, count: Int) {
    guard var room = gpuRooms[node] else { return }
    let restMillis = room.gpuMillis - needs.gpuMillis * Int64(count)
    (room.resources, room.gpuMillis) = (
      room.resources.scaled(by: (Double(restMillis) / Double(room.gpuMillis)).nextUp), restMillis
    )
    (gpuRooms[node], gpuRoomNodes[node]) = (restMillis > 0 ? room : nil, restMillis > 0)
    if restMillis <= 0 { changedNodes.append(node) }
  }

  func plan(of request: RequestKey) -> GangPlan? { byOwner[request]?.plan }

  mutating func setPlan(_ plan: GangPlan, of request: RequestKey) {
    if plan.start != byOwner[request]?.plan?.start { for node in nodes(of: request) { windows[node] = nil } }
    for node in nodes(of: request) { refusals.forget(node) }
    byOwner[request]?.plan = plan
  }

  /// Counts offers for a gang. Negative: they are over.
  mutating func addOffers(_ count: Int, on members: [Int]) {
    for node in members {
      let sum = offerCounts[node, default: 0] + count
      offerCounts[node] = sum > 0 ? sum : nil
    }
    changedNodes += members
  }

  /// Reserves a node. This replaces its earlier reservation.
  mutating func reserve(_ node: Int, _ row: HeldNode, role: Int) {
    release(node)
    while rows.count <= node {
      rows.append(nil)
      windows.append(nil)
      promises.append(nil)
    }
    (self[node], nodes[node]) = (row, true)
    lastNumber += 1
    byOwner[row.request, default: NodeHold(number: lastNumber, role: role)].nodes.append(node)
    rows[node]?.role = byOwner[row.request]?.role ?? role
    changedNodes.append(node)
    count += 1
  }

  mutating func release(_ node: Int) {
    guard let request = self[node]?.request else { return }
    (self[node], windows[node], promises[node], nodes[node]) = (nil, nil, nil, false)
    byOwner[request]?.nodes.removeAll { $0 == node }
    if byOwner[request]?.nodes.isEmpty == true { byOwner[request] = nil }
    changedNodes.append(node)
    count -= 1
  }

  /// Gives a node to a task that its hold doesn't bind. A plan ends as a whole, so its gang needs a new turn.
  mutating func override(on node: Int) {
    guard let request = self[node]?.request, plan(of: request) != nil else { return release(node) }
    trim(request, to: 0)
  }

  /// Releases the newest nodes of a request, until at most `count` are left.
  mutating func trim(_ request: RequestKey, to count: Int) {
    for node in nodes(of: request).dropFirst(max(0, count)) { release(node) }
  }

  var nextDeadline: Instant? { count == 0 ? nil : nodes.members().lazy.compactMap { rows[$0]?.due }.min() }

  func hopelessNodes(for shape: ShapeNumber) -> NodeBitset { hopelessNodesByShape[shape] ?? NodeBitset() }

  mutating func noteHopeless(_ node: Int, for shape: ShapeNumber) {
    hopelessNodesByShape[shape, default: NodeBitset()][node] = true
  }

  /// Forgets the hopeless nodes after a second, and when the end of a long attempt has raised hope.
  mutating func expireHopeless(at now: Instant, longRunCount: UInt64) {
    guard hopelessSince.time + .seconds(1) <= now || hopelessSince.longRunCount != longRunCount else {
      return
    }
    (hopelessNodesByShape, hopelessSince) = ([:], (now, longRunCount))
  }
}
