package import ReeveModel

/// An index that finds the nodes on which a task fits.
///
/// Nodes are in blocks, in the order in which they were added. The search skips blocks whose largest free
/// amounts are too small, and blocks that haven't gained room since the same search failed.
package struct CapacityIndex: RandomAccessCollection, Sendable {
  private var rooms: [NodeCapacity] = []
  private var blocks: [RoomBlock] = []
  /// Grows whenever a node may have gained room.
  package private(set) var growth: UInt64 = 1

  private static let blockSize = 16

  /// Bounds for the open nodes of a block.
  private struct RoomBlock: Sendable {
    /// Largest free amount of each resource. Negative: no node is open.
    var mostFree = Resources(cpuMillis: .min, memory: .min, disk: .min)
    var mostGPUMillis: Int64 = 0
    /// The value of `growth` when a node of the block last gained room.
    var growth: UInt64
    /// Whether a node has changed since the bounds were computed.
    var isStale = true
  }

  package init() {}

  package var startIndex: Int { 0 }
  package var endIndex: Int { rooms.count }

  package subscript(node: Int) -> NodeCapacity {
    @inline(__always) _read { yield rooms.span[node] }
    @inline(__always) _modify {
      growth += 1
      blocks[node / Self.blockSize] = RoomBlock(growth: growth)
      yield &rooms[node]
    }
  }

  package mutating func append(_ room: NodeCapacity) {
    if rooms.count.isMultiple(of: Self.blockSize) { blocks.append(RoomBlock(growth: growth)) }
    rooms.append(room)
    self[rooms.count - 1] = room
  }

  /// Adds tasks to a node. Unlike other changes, this doesn't count as growth.
  package mutating func add(_ needs: TaskNeeds, count: Int = 1, to node: Int) {
    rooms[node].add(needs, count: count)
    blocks[node / Self.blockSize].isStale = true
  }

  /// Visits the open nodes on which a task fits.
  /// - Parameters:
  ///   - needs: the task.
  ///   - failedAt: a value of `growth` at which the task fitted on no node.
  ///   - body: gets the index and the resources of each node.
  @inline(__always) mutating func forEachNode(
    fitting needs: TaskNeeds,
    failedAt: UInt64 = 0,
    _ body: (Int, borrowing NodeCapacity) -> Void
  ) {
    guard failedAt < growth else { return }
    for block in blocks.indices where blocks[block].growth > failedAt {
      let range = block * Self.blockSize..<Swift.min(rooms.count, (block + 1) * Self.blockSize)
      if blocks[block].isStale { computeBounds(of: block, range) }
      guard needs.resources.fits(in: blocks[block].mostFree), needs.gpuMillis <= blocks[block].mostGPUMillis
      else { continue }
      let rooms = rooms.span
      for node in range where rooms[node].isOpen && rooms[node].fits(needs) { body(node, rooms[node]) }
    }
  }

  private mutating func computeBounds(of block: Int, _ range: Range<Int>) {
    var bounds = RoomBlock(growth: blocks[block].growth, isStale: false)
    for node in range where rooms[node].isOpen {
      bounds.mostFree = bounds.mostFree.maximum(rooms[node].free)
      bounds.mostGPUMillis = Swift.max(bounds.mostGPUMillis, rooms[node].largestGPURequest)
    }
    blocks[block] = bounds
  }

  /// The open node with the lowest score among those that fit a task and pass a test.
  package mutating func bestNode(
    for needs: TaskNeeds,
    by rule: PlacementRule,
    where isAllowed: (Int) -> Bool = { _ in true }
  ) -> Int? {
    var best: ScoredNode?
    forEachNode(fitting: needs) { node, room in
      guard isAllowed(node) else { return }
      let scored = ScoredNode(score: room.score(for: needs, by: rule), number: room.number, index: node)
      best = Swift.min(best ?? scored, scored)
    }
    return best?.index
  }
}

/// A node with its score. Among equals, the lowest node number wins, so that both levels agree.
///
/// When it packs, the master compares racks before that. A job then stays in few racks, and needs few messages.
struct ScoredNode: Comparable, Sendable {
  var score: Double
  var rack = RackNumber(0)
  var number: NodeNumber
  var index: Int

  static func < (a: ScoredNode, b: ScoredNode) -> Bool {
    a.score != b.score ? a.score < b.score : a.rack != b.rack ? a.rack < b.rack : a.number < b.number
  }
}
