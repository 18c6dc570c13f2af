package import ReeveModel

/// An index that finds the nodes on which a task fits.
///
/// Nodes are in blocks, in the order in which they were added. The search skips blocks whose largest free
/// amounts are too small, and an update of its result skips those that haven't changed.
package struct CapacityIndex: RandomAccessCollection, Sendable {
  private var rooms: [NodeCapacity] = []
  private var blocks: [RoomBlock] = []
  /// Grows with each change of a node.
  private(set) var version: UInt64 = 1

  private static var blockSize: Int { UInt16.bitWidth }

  /// Bounds for the open nodes of a block.
  private struct RoomBlock: Sendable {
    /// Largest free amount of each resource. Negative: no node is open.
    var mostFree = Resources(cpuMillis: .min, memory: .min, disk: .min)
    var mostGPUMillis: Int64 = 0
    /// The `version` of the index when a node of the block last changed.
    var version: UInt64
    /// Whether a node has changed since the bounds were computed.
    var isStale = true

    func mayFit(_ needs: TaskNeeds) -> Bool {
      isStale || needs.resources.fits(in: mostFree) && needs.gpuMillis <= mostGPUMillis
    }
  }

  package init() {}

  package var startIndex: Int { 0 }
  package var endIndex: Int { rooms.count }

  package subscript(node: Int) -> NodeCapacity {
    @inline(__always) _read { yield rooms.span[node] }
    @inline(__always) _modify {
      noteChange(of: node)
      yield &rooms[node]
    }
  }

  package mutating func append(_ room: NodeCapacity) {
    if rooms.count.isMultiple(of: Self.blockSize) { blocks.append(RoomBlock(version: version)) }
    rooms.append(room)
    self[rooms.count - 1] = room
  }

  package mutating func add(_ needs: TaskNeeds, count: Int = 1, to node: Int) {
    self[node].add(needs, count: count)
  }

  @inline(__always) private mutating func noteChange(of node: Int) {
    version += 1
    blocks[node / Self.blockSize] = RoomBlock(version: version)
  }

  /// Updates the set of open nodes on which a task fits. It was right at an earlier `version`.
  func update(_ nodes: inout NodeBitset, fitting needs: TaskNeeds, since earlierVersion: UInt64) {
    for block in blocks.indices where blocks[block].version > earlierVersion {
      var bits: UInt16 = 0
      forEachNode(in: block, fitting: needs) { node, _ in bits |= 1 << UInt16(node % Self.blockSize) }
      nodes.replaceBits(from: block * Self.blockSize, by: bits)
    }
  }

  /// Visits the open nodes of a block on which a task fits.
  @inline(__always) private func forEachNode(
    in block: Int,
    fitting needs: TaskNeeds,
    _ body: (Int, borrowing NodeCapacity) -> Void
  ) {
    guard blocks[block].mayFit(needs) else { return }
    let rooms = rooms.span
    for node in nodes(in: block) where rooms[node].isOpen && rooms[node].fits(needs) {
      body(node, rooms[node])
    }
  }

  private func nodes(in block: Int) -> Range<Int> {
    block * Self.blockSize..<Swift.min(rooms.count, (block + 1) * Self.blockSize)
  }

  /// Lets later searches skip the blocks that have changed, if these have no room.
  mutating func computeBounds() {
    for block in blocks.indices where blocks[block].isStale { computeBounds(of: block) }
  }

  private mutating func computeBounds(of block: Int) {
    var bounds = RoomBlock(version: blocks[block].version, isStale: false)
    for node in nodes(in: block) where rooms[node].isOpen {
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
    computeBounds()
    var best: ScoredNode?
    for block in blocks.indices {
      forEachNode(in: block, fitting: needs) { node, room in
        guard isAllowed(node) else { return }
        let scored = ScoredNode(score: room.score(for: needs, by: rule), number: room.number, index: node)
        best = Swift.min(best ?? scored, scored)
      }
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
