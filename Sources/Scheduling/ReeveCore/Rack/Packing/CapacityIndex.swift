package import ReeveModel

/// An index that finds the node for a task by free resources.
///
/// Nodes are in blocks, in the order in which they were added. For each block, the smallest and the largest
/// free amounts are known. The search skips blocks in which nothing fits, or in which nothing is better than
/// the best node so far. The result is the same as if all nodes were compared.
package struct CapacityIndex: RandomAccessCollection, Sendable {
  private var rooms: [NodeCapacity] = []
  private var blocks: [RoomBlock] = []
  /// Binary logarithm of the block size. Comparing 16 nodes takes about as long as skipping 60 blocks.
  private static let blockShift = 4

  package init() {}

  package var startIndex: Int { 0 }
  package var endIndex: Int { rooms.count }
  package subscript(node: Int) -> NodeCapacity { rooms[node] }

  package mutating func append(_ room: NodeCapacity) {
    if rooms.count >> Self.blockShift == blocks.count { blocks.append(RoomBlock()) }
    rooms.append(room)
    changed(rooms.count - 1)
  }

  package mutating func hold(_ amount: Resources, on node: Int) {
    rooms[node].hold(amount)
    changed(node)
  }

  package mutating func release(_ amount: Resources, on node: Int) {
    rooms[node].release(amount)
    changed(node)
  }

  package mutating func resize(_ node: Int, to total: Resources) {
    rooms[node].resize(to: total)
    changed(node)
  }

  package mutating func setOpen(_ node: Int, _ isOpen: Bool) {
    rooms[node].isOpen = isOpen
    changed(node)
  }

  private mutating func changed(_ node: Int) { blocks[node >> Self.blockShift].isStale = true }

  /// The best open node on which `need` fits. Among equals, the lowest node number wins.
  /// - Complexity: O(blocks) if most of them are skipped, O(nodes) if none is.
  package mutating func bestNode(for need: Resources, by rule: PlacementRule) -> Int? {
    switch rule {
    case .pack: bestNode(for: need, by: BestFit.self) { _ in true }
    case .spread: bestNode(for: need, by: LeastLoaded.self) { _ in true }
    }
  }

  /// Considers only the nodes for which `isMet` returns true.
  package mutating func bestNode(for need: Resources, by rule: PlacementRule, where isMet: (Int) -> Bool)
    -> Int?
  {
    switch rule {
    case .pack: bestNode(for: need, by: BestFit.self, where: isMet)
    case .spread: bestNode(for: need, by: LeastLoaded.self, where: isMet)
    }
  }

  @inline(__always)
  private mutating func bestNode<R: Ranking>(
    for need: Resources,
    by ranking: R.Type,
    where isMet: (Int) -> Bool
  ) -> Int? {
    var best: Int?
    var least = Double.infinity
    var number = NodeNumber(.max)
    for b in blocks.indices {
      let range = b << Self.blockShift..<Swift.min(rooms.count, (b + 1) << Self.blockShift)
      if blocks[b].isStale { blocks[b] = RoomBlock(of: rooms, range) }
      guard need.fits(in: blocks[b].mostFree) else { continue }
      let bound = R.bound(of: blocks[b], for: need)
      guard bound < least || bound == least && blocks[b].leastNumber < number else { continue }
      for i in range where rooms[i].isOpen && need.fits(in: rooms[i].free) && isMet(i) {
        let score = R.score(of: rooms[i], for: need)
        guard score < least || score == least && rooms[i].number < number else { continue }
        (best, least, number) = (i, score, rooms[i].number)
      }
    }
    return best
  }
}

/// Bounds for the open nodes of a block.
package struct RoomBlock: Sendable {
  /// Largest free amount of each resource. Negative: no node is open.
  fileprivate(set) var mostFree = Resources(cpuMillis: .min, memory: .min, disk: .min)
  private(set) var leastFree = Resources(cpuMillis: .max, memory: .max, disk: .max)
  private(set) var leastUsed = Resources(cpuMillis: .max, memory: .max, disk: .max)
  private(set) var leastScale = Shares(inverseOf: Resources(cpuMillis: 1, memory: 1, disk: 1))
  fileprivate private(set) var leastNumber = NodeNumber(.max)
  /// Whether a node has changed since the bounds were computed.
  fileprivate var isStale = true

  fileprivate init() {}

  fileprivate init(of rooms: [NodeCapacity], _ range: Range<Int>) {
    for i in range where rooms[i].isOpen {
      mostFree = mostFree.maximum(rooms[i].free)
      leastFree = leastFree.minimum(rooms[i].free)
      leastUsed = leastUsed.minimum(rooms[i].total - rooms[i].free)
      leastScale.formMinimum(rooms[i].scale)
      leastNumber = Swift.min(leastNumber, rooms[i].number)
    }
    isStale = false
  }
}
