import ReeveModel

/// The nodes that are reserved for tasks that don't fit yet, each for one task or one member of a gang.
struct ReservationPlan: Sendable {
  struct ReservedNode: Sendable {
    let request: AllocationRequest.Key
    /// Whether the node was chosen so that the owner of the task catches up with the share of another.
    var raisesShare = false
    /// The rank of the task, if this is the first reservation of its user or framework.
    ///
    /// Only a better rank overrides such a reservation. Otherwise users with level shares would take each
    /// other's reserved nodes in turn, and no large task would start.
    var protectedRank: Double?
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

  /// By index in `OfferedNodes`.
  private var rows: [ReservedNode?] = []
  /// The limits for other tasks on each reserved node, and the revision of the node for which they hold.
  var windows: [(limits: BackfillWindow, revision: UInt64)?] = []
  private(set) var nodes = NodeBitset()
  private(set) var count = 0
  /// The nodes of each request, the oldest reservation first.
  private(set) var nodesByRequest: [AllocationRequest.Key: [Int]] = [:]
  /// The number of open offers for gangs on each node.
  private var offerCounts: [Int: Int] = [:]
  /// Nodes that were reserved or released since the racks were told.
  var changedNodes: [Int] = []
  /// Nodes on which an endless attempt was in the way of each shape. They are examined again later.
  private var hopelessNodesByShape: [ShapeNumber: NodeBitset] = [:]
  private var hopelessSince = (time: Instant(microseconds: 0), longRunCount: UInt64(0))

  subscript(node: Int) -> ReservedNode? {
    _read { if node < rows.count { yield rows[node] } else { yield nil } }
    _modify { yield &rows[node] }
  }

  func nodes(of request: AllocationRequest.Key) -> [Int] {
    count == 0 ? [] : nodesByRequest[request] ?? []
  }

  var hasOffers: Bool { !offerCounts.isEmpty }

  /// Whether only the master may place tasks on a node, because it is reserved or offered for a gang.
  func isClosedToRack(_ node: Int) -> Bool { nodes[node] || hasOffers && offerCounts[node] != nil }

  /// Counts offers for a gang. Negative: they are over.
  mutating func addOffers(_ count: Int, on members: [Int]) {
    for node in members {
      let sum = offerCounts[node, default: 0] + count
      offerCounts[node] = sum > 0 ? sum : nil
    }
    changedNodes += members
  }

  /// Reserves a node. This replaces its earlier reservation.
  mutating func reserve(_ node: Int, _ row: ReservedNode) {
    release(node)
    while rows.count <= node {
      rows.append(nil)
      windows.append(nil)
    }
    (rows[node], nodes[node]) = (row, true)
    nodesByRequest[row.request, default: []].append(node)
    changedNodes.append(node)
    count += 1
  }

  mutating func release(_ node: Int) {
    guard let request = self[node]?.request else { return }
    (rows[node], windows[node], nodes[node]) = (nil, nil, false)
    nodesByRequest[request]?.removeAll { $0 == node }
    if nodesByRequest[request]?.isEmpty == true { nodesByRequest[request] = nil }
    changedNodes.append(node)
    count -= 1
  }

  /// Releases the newest nodes of a request, until at most `count` are left.
  mutating func trim(_ request: AllocationRequest.Key, to count: Int) {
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
