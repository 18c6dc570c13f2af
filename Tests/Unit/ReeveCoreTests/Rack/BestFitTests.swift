import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Placement rules") struct BestFitTests {
  @Test(arguments: PlacementRule.allCases)
  func `a task doesn't fit on a closed node, or on one that lacks a single resource`(
    rule: PlacementRule
  ) {
    #expect(bestNode(.cores(1), rule, in: []) == nil)
    #expect(bestNode(.cores(1), rule, in: [room(1, .cores(4), isOpen: false)]) == nil)
    let need = Resources.cores(1, memory: 1, disk: 1)
    let small: [Resources] = [.cores(0, memory: 1, disk: 1), .cores(1, disk: 1), .cores(1, memory: 1)]
    for total in small { #expect(bestNode(need, rule, in: [room(1, total)]) == nil) }
    #expect(bestNode(need, rule, in: [room(1, need)]) == 0)
  }

  @Test func `memory and disk count as much as cpu`() {
    var fullOfMemory = room(1, .cores(10, memory: 10, disk: 10))
    var fullOfCpu = room(2, .cores(10, memory: 10, disk: 10))
    fullOfMemory.add(TaskNeeds(.cores(0, memory: 6, disk: 6)))
    fullOfCpu.add(TaskNeeds(.cores(7)))
    #expect(bestNode(.cores(1), .pack, in: [fullOfCpu, fullOfMemory]) == 1)
    #expect(bestNode(.cores(1), .spread, in: [fullOfCpu, fullOfMemory]) == 0)
  }

  @Test func `packing prefers a node that it can use up`() {
    var usedUp = room(1, .cores(10, memory: 10))
    var even = room(2, .cores(10, memory: 10))
    usedUp.add(TaskNeeds(.cores(8, memory: 1)))
    even.add(TaskNeeds(.cores(5, memory: 5)))
    #expect(bestNode(.cores(2), .pack, in: [even, usedUp]) == 1)
  }

  @Test func `packing keeps large nodes free, and spreading compares shares`() {
    var large = room(1, .cores(100))
    #expect(bestNode(.cores(1), .pack, in: [large, room(2, .cores(8))]) == 1)
    large.add(TaskNeeds(.cores(90)))
    #expect(bestNode(.cores(1), .spread, in: [large, room(2, .cores(8))]) == 1)
    large.add(TaskNeeds(.cores(5)))
    #expect(bestNode(.cores(1), .pack, in: [large, room(2, .cores(8))]) == 0)
  }

  @Test(arguments: PlacementRule.allCases) func `the lowest number wins among equal nodes`(
    rule: PlacementRule
  ) {
    #expect(bestNode(.cores(1), rule, in: [room(9, .cores(4)), room(3, .cores(4)), room(5, .cores(4))]) == 1)
  }

  @Test func `spreading uses equal nodes in turn`() {
    var rooms = CapacityIndex(world([.cores(4), .cores(4), .cores(4)], used: .zero))
    var nodes: [Int] = []
    for _ in 0..<6 {
      guard let node = rooms.bestNode(for: TaskNeeds(.cores(1)), by: .spread) else { continue }
      nodes.append(node)
      rooms.add(TaskNeeds(.cores(1)), to: node)
    }
    #expect(nodes == [2, 1, 0, 2, 1, 0])
  }

  @Test(.slow) func `the choice equals a full comparison, for all clusters of three small nodes`() {
    let sizes = (0...2).flatMap { c in (0...2).map { Resources.cores(c, memory: $0, disk: 1) } }
    for a in sizes {
      for b in sizes {
        for c in sizes {
          for used in sizes {
            let rooms = world([a, b, c], used: used)
            for need in sizes {
              #expect(bestNode(need, .pack, in: rooms) == naive(need, .pack, rooms))
              #expect(bestNode(need, .spread, in: rooms) == naive(need, .spread, rooms))
            }
          }
        }
      }
    }
  }

  @Test(.slow, arguments: 1...20) func `the best node stays the best until it is full`(
    seed: UInt64
  ) {
    var random = SeededRandom(seed)
    for _ in 0..<200 {
      var rooms = world(
        (0..<5).map { _ in some(upTo: 12, &random) },
        used: some(upTo: 4, &random)
      )
      let need = some(upTo: 3, &random)
      guard need != .zero, let first = bestNode(need, .pack, in: rooms) else { continue }
      for _ in 0..<need.count(in: rooms[first].free) {
        #expect(naive(need, .pack, rooms) == first)
        rooms[first].add(TaskNeeds(need))
      }
    }
  }

  private func room(_ number: NodeNumber, _ total: Resources, isOpen: Bool = true) -> NodeCapacity {
    var room = NodeCapacity(number: number, total: total)
    room.isOpen = isOpen
    return room
  }

  /// Nodes with the resources `totals`. The first one already uses `used`, which may exceed its total.
  private func world(_ totals: [Resources], used: Resources) -> [NodeCapacity] {
    var rooms = totals.enumerated().map { room(NodeNumber(UInt32(10 - $0.offset)), $0.element) }
    rooms[0].add(TaskNeeds(used))
    return rooms
  }

  private func some(upTo n: Int, _ random: inout SeededRandom) -> Resources {
    .cores(.random(in: 0...n, using: &random), memory: .random(in: 0...n, using: &random), disk: 1)
  }

  private func bestNode(_ need: Resources, _ rule: PlacementRule, in rooms: [NodeCapacity]) -> Int? {
    var rooms = CapacityIndex(rooms)
    return rooms.bestNode(for: TaskNeeds(need), by: rule)
  }
}

/// Chooses a node by comparing all of them, as the rules are defined. Rounding errors don't decide.
func naive(_ need: Resources, _ rule: PlacementRule, _ rooms: [NodeCapacity]) -> Int? {
  func score(_ room: NodeCapacity) -> Double {
    func share(_ used: Int64, _ total: Int64) -> Double { total > 0 ? Double(used) / Double(total) : 0 }
    let used = room.total - room.free + need
    let total = room.total
    let shares = [
      share(used.cpuMillis, total.cpuMillis), share(used.memory, total.memory), share(used.disk, total.disk),
    ]
    switch rule {
    case .pack: return shares.reduce(Double(total.cpuMillis)) { $0 * (1_025.0 / 1_024 - $1) }
    case .spread: return shares.reduce(0) { $0 + $1 * $1 }
    }
  }
  return rooms.indices.filter { rooms[$0].isOpen && need.fits(in: rooms[$0].free) }
    .map { (index: $0, rank: (Float(score(rooms[$0])), rooms[$0].number)) }.min { $0.rank < $1.rank }?.index
}

extension CapacityIndex {
  init(_ rooms: [NodeCapacity]) {
    self.init()
    for room in rooms { append(room) }
  }
}
