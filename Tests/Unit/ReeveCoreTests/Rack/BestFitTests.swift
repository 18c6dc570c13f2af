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
    var (fullOfMemory, fullOfCpu) = (
      room(1, .cores(10, memory: 10, disk: 10)), room(2, .cores(10, memory: 10, disk: 10))
    )
    fullOfMemory.hold(.cores(0, memory: 6, disk: 6))
    fullOfCpu.hold(.cores(7))
    #expect(bestNode(.cores(1), .pack, in: [fullOfCpu, fullOfMemory]) == 1)
    #expect(bestNode(.cores(1), .spread, in: [fullOfCpu, fullOfMemory]) == 0)
  }

  @Test func `packing prefers a node that it can use up`() {
    var (usedUp, even) = (room(1, .cores(10, memory: 10)), room(2, .cores(10, memory: 10)))
    usedUp.hold(.cores(8, memory: 1))
    even.hold(.cores(5, memory: 5))
    #expect(bestNode(.cores(2), .pack, in: [even, usedUp]) == 1)
  }

  @Test func `shares of a node count, not amounts`() {
    var large = room(1, .cores(100))
    large.hold(.cores(90))
    #expect(bestNode(.cores(1), .pack, in: [large, room(2, .cores(8))]) == 0)
    #expect(bestNode(.cores(1), .spread, in: [large, room(2, .cores(8))]) == 1)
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
      guard let node = rooms.bestNode(for: .cores(1), by: .spread) else { continue }
      nodes.append(node)
      rooms.hold(.cores(1), on: node)
    }
    #expect(nodes == [2, 1, 0, 2, 1, 0])
  }

  @Test func `the choice equals a full comparison, for all clusters of three small nodes`() {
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

  @Test(arguments: 1...20) func `the best node stays the best until it is full`(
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
        rooms[first].hold(need)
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
    rooms[0].hold(used)
    return rooms
  }

  private func some(upTo n: Int, _ random: inout SeededRandom) -> Resources {
    .cores(.random(in: 0...n, using: &random), memory: .random(in: 0...n, using: &random), disk: 1)
  }

  private func bestNode(_ need: Resources, _ rule: PlacementRule, in rooms: [NodeCapacity]) -> Int? {
    var rooms = CapacityIndex(rooms)
    return rooms.bestNode(for: need, by: rule)
  }
}

/// Chooses a node by comparing all of them, as the rules are defined.
func naive(_ need: Resources, _ rule: PlacementRule, _ rooms: [NodeCapacity]) -> Int? {
  func part(_ amount: Int64, of total: Int64) -> Double {
    total > 0 ? Double(amount) * (1 / Double(total)) : 0
  }
  func parts(_ amounts: Resources, of total: Resources) -> [Double] {
    [
      part(amounts.cpuMillis, of: total.cpuMillis), part(amounts.memory, of: total.memory),
      part(amounts.disk, of: total.disk),
    ]
  }
  func score(_ room: NodeCapacity) -> Double {
    switch rule {
    case .pack: parts(room.free - need, of: room.total).map { $0 + 1.0 / 1_024 }.reduce(1, *)
    case .spread:
      parts(room.total - room.free + need, of: room.total).map { $0 * $0 }.reduce(0, +)
    }
  }
  return rooms.indices.filter { rooms[$0].isOpen && need.fits(in: rooms[$0].free) }
    .min { (score(rooms[$0]), rooms[$0].number) < (score(rooms[$1]), rooms[$1].number) }
}

extension CapacityIndex {
  init(_ rooms: [NodeCapacity]) {
    self.init()
    for room in rooms { append(room) }
  }
}
