import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: stale offers and racks that refuse tasks") struct UnreliableOfferTests {
  private var master = MasterStory()
  private let idle = RackOffer(node: 1, free: .cores(4), total: .cores(4))

  init() {
    master.connect("a")
    master.offer(.cores(4))
  }

  /// Returns task 1 whenever the first rack has it, at most 100 times.
  private mutating func refuse() {
    for _ in 0..<100 where master.core.state.active[1]?.rack == 1 {
      master.report { [attempt = master.named(1), idle] in
        $0.returned = [attempt]
        $0.offer = idle
      }
    }
  }

  @Test mutating func `a task leaves a rack that has the best node and refuses everything`() {
    master.connect("b", on: 2)
    master.offer(.cores(64), on: 2)
    master.submit(.of(1))
    refuse()
    #expect(master.launches.map(\.session) == Array(repeating: 1, count: 8) + [2])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `the only rack gets a refused task again after pauses that double up to a limit`()
    throws
  {
    master.submit(.of(1))
    var pauses: [Int64] = []
    for _ in 0..<9 {
      refuse()
      let next = try #require(master.core.nextDeadline).microseconds / 1_000
      pauses.append(next - master.time)
      master.time = next
      master.turn()
    }
    #expect(pauses == [100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 12_800])
    #expect(master.launches.count == 17 && master.state(1) == .assigned)
  }

  @Test mutating func `offers that don't count the last launches free no resources`() {
    master.submit(.of(100))
    for _ in 0..<10 {
      master.report { [idle] in
        $0.countedIn = 0
        $0.offer = idle
      }
    }
    #expect(master.launches.count == 4)
    master.offer(.cores(1), largest: .cores(4))
    #expect(master.launches.count == 5)
  }

  @Test mutating func `a launch in transit is charged to another node if its own has become full`() {
    master.submit(.of(2, cores: 4))
    var offer = RackOffer(node: 2, free: .cores(4), total: .cores(4))
    offer.nodes.append(NodeOffer(node: 1, free: .zero))
    master.report {
      $0.countedIn = 0
      $0.offer = offer
    }
    #expect(master.launches.count == 1)
  }

  @Test mutating func `offers of a rack's earlier session don't count`() {
    master.connect("a", on: 2)
    master.submit(.of(100))
    master.offer(.cores(4), on: 1)
    #expect(master.launches == [])
    master.offer(.cores(1), on: 2)
    #expect(master.launches.map(\.session) == [2])
  }
}
