import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Capacity index") struct CapacityIndexTests {
  /// An index and a plain list that get the same random changes.
  private struct TwoRacks {
    var index = CapacityIndex()
    var list: [NodeCapacity] = []
    var random: SeededRandom

    mutating func amounts(upTo most: Resources) -> Resources {
      Resources(
        cpuMillis: .random(in: 0...most.cpuMillis, using: &random),
        memory: .random(in: 0...most.memory, using: &random),
        disk: random.one(in: 2) ? 0 : .random(in: 0...most.disk, using: &random)
      )
    }

    /// Returns the resources of one of a few kinds of nodes.
    mutating func kind() -> Resources {
      let factor = Int64.random(in: 1...3, using: &random)
      return Resources(cpuMillis: 16_000 * factor, memory: 1 << 36, disk: random.one(in: 3) ? 0 : 1 << 40)
    }

    mutating func add() {
      var room = NodeCapacity(
        number: NodeNumber(UInt32.random(in: 1...1_000_000, using: &random)),
        total: kind()
      )
      room.isOpen = !random.one(in: 8)
      index.append(room)
      list.append(room)
    }

    mutating func change() {
      let node = Int.random(in: list.indices, using: &random)
      switch Int.random(in: 0..<8, using: &random) {
      case 0:
        list[node].isOpen.toggle()
        index[node].isOpen.toggle()
      case 1:
        let total = kind()
        list[node].resize(to: total, units: [])
        index[node].resize(to: total, units: [])
      case 2, 3:
        let amount = amounts(upTo: list[node].total - list[node].free.orZero)
        list[node].remove(TaskNeeds(amount))
        index[node].remove(TaskNeeds(amount))
      default:
        let amount = amounts(upTo: list[node].free.orZero)
        list[node].add(TaskNeeds(amount))
        index.add(TaskNeeds(amount), to: node)
      }
    }
  }

  @Test(.slow, arguments: 1...60) func `the index chooses the same node as a full comparison`(seed: UInt64) {
    var racks = TwoRacks(random: SeededRandom(seed))
    var found = 0
    for step in 0..<1_500 {
      if racks.list.count < 4 || racks.list.count < 150 && racks.random.one(in: 6) { racks.add() }
      racks.change()
      let need = racks.amounts(upTo: Resources(cpuMillis: 8_000, memory: 1 << 34, disk: 1 << 36))
      let rule: PlacementRule = racks.random.one(in: 3) ? .spread : .pack
      let node = racks.index.bestNode(for: TaskNeeds(need), by: rule)
      #expect(node == naive(need, rule, racks.list), "step \(step)")
      guard let node else { continue }
      found += 1
      racks.index.add(TaskNeeds(need), to: node)
      racks.list[node].add(TaskNeeds(need))
    }
    #expect(found > 300)
  }

  @Test(.slow, arguments: 1...20) func `the choice is also the same among some of the nodes`(seed: UInt64) {
    var racks = TwoRacks(random: SeededRandom(seed))
    for _ in 0..<100 { racks.add() }
    for step in 0..<400 {
      racks.change()
      let modulus = Int.random(in: 1...9, using: &racks.random)
      let need = racks.amounts(upTo: Resources(cpuMillis: 8_000, memory: 1 << 34, disk: 1 << 36))
      for rule in PlacementRule.allCases {
        var others = racks.list
        for node in others.indices where node % modulus != 0 { others[node].isOpen = false }
        #expect(
          racks.index.bestNode(for: TaskNeeds(need), by: rule) { $0 % modulus == 0 }
            == naive(need, rule, others),
          "step \(step)"
        )
      }
    }
  }
}
