import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: balance of racks over processes") struct RackBalanceTests {
  var master = MasterStory()
  private var sessions: UInt64 = 0
  private var racksOf: [SessionNumber: String] = [:]

  /// Connects a standby process. After each rack that it gets, it offers to take another one.
  private mutating func join(_ address: String) {
    sessions += 1
    let hello = RackHello(rack: "", claim: .standby, address: address, incarnation: sessions)
    addressOf[SessionNumber(sessions)] = address
    master.turn(.rackConnected(SessionNumber(sessions), hello))
    settle()
  }
  private var addressOf: [SessionNumber: String] = [:]

  private mutating func settle() {
    var sent = master.sent
    while !sent.isEmpty {
      var next: [MasterEffect] = []
      for case .assign(let session, let assignment) in sent {
        racksOf[session] = assignment.name
        moves += 1
        master.turn(.rackRegistered(session, RackReport()))
        next += master.sent
        if let address = addressOf[session] {
          sessions += 1
          addressOf[SessionNumber(sessions)] = address
          let hello = RackHello(rack: "", claim: .standby, address: address, incarnation: sessions)
          master.turn(.rackConnected(SessionNumber(sessions), hello))
          next += master.sent
        }
      }
      sent = next
    }
  }
  private var moves = 0

  private mutating func place(_ node: String, rack: String? = nil) {
    _ = master.place(node, rack: rack)
    settle()
  }

  /// The number of racks of each process, by address.
  private var loads: [String: Int] {
    var loads: [String: Int] = [:]
    for case .racks(let views) in [racks] { for view in views { loads[view.address, default: 0] += 1 } }
    return loads
  }
  private var racks: Answer {
    var copy = master
    copy.turn(.asked(copy.request(), .racks))
    for case .answered(_, let answer) in copy.sent { return answer }
    return .racks([])
  }

  @Test(.slow) mutating func `racks are spread evenly over processes that join one after the other`() {
    join("a")
    for i in 0..<40 { place("n\(i)", rack: "r\(i)") }
    #expect(loads == ["a": 40])
    join("b")
    #expect(loads == ["a": 20, "b": 20])
    join("c")
    join("d")
    #expect(loads == ["a": 10, "b": 10, "c": 10, "d": 10])
    #expect(moves == 40 + 20 + 13 + 10, "none moves twice to make room")
    #expect(master.core.violations() == [])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `racks move only if that improves the balance`() {
    join("a")
    for i in 0..<3 { place("n\(i)", rack: "r\(i)") }
    join("b")
    #expect(loads == ["a": 2, "b": 1])
    moves = 0
    join("c")
    #expect(moves == 1 && loads == ["a": 1, "b": 1, "c": 1])
    join("d")
    #expect(moves == 1)
  }

  @Test mutating func `racks that are claimed by name stay, others can be moved by a user`() {
    for name in ["x", "y", "z"] {
      sessions += 1
      master.turn(
        .rackConnected(SessionNumber(sessions), RackHello(rack: name, address: "own", incarnation: sessions)),
        .rackRegistered(SessionNumber(sessions), RackReport())
      )
      place("in-\(name)", rack: name)
    }
    join("a")
    #expect(loads == ["own": 3])
    place("n1", rack: "r1")
    #expect(loads == ["own": 3, "a": 1])
    join("b")
    master.turn(.ordered(master.request(), .moveRack("r1", to: "b"), []))
    #expect(master.sent.contains { if case .obeyed(_, .success(1)) = $0 { true } else { false } })
    settle()
    #expect(loads == ["own": 3, "b": 1])
    place("n2", rack: "r2")
    place("n3", rack: "r3")
    #expect(loads["own"] == 3 && (loads["a"] ?? 0) + (loads["b"] ?? 0) == 3)
    master.turn(.ordered(master.request(), .moveRack("r2", to: "b"), []))
    settle()
    master.turn(.ordered(master.request(), .moveRack("r3", to: "b"), []))
    settle()
    #expect(loads == ["own": 3, "b": 3])
    #expect(master.replayed == master.core.state)
  }

  @Test(
    arguments: [
      ("nowhere", "a", #"rack "nowhere" not found"#), ("x", "a", "by name to the rack scheduler at own"),
      ("r", "elsewhere", "use one of: a"),
    ]
  ) mutating func `an impossible move is refused and changes nothing`(
    rack: String,
    address: String,
    says: String
  ) {
    sessions += 1
    master.turn(
      .rackConnected(SessionNumber(sessions), RackHello(rack: "x", address: "own", incarnation: sessions)),
      .rackRegistered(SessionNumber(sessions), RackReport())
    )
    join("a")
    place("n", rack: "r")
    master.turn(.ordered(master.request(), .moveRack(rack, to: address), []))
    let refusals = master.sent.compactMap { effect -> Refusal? in
      if case .obeyed(_, .failure(let refusal)) = effect { refusal } else { nil }
    }
    #expect(refusals.count == 1 && refusals[0].text.contains(says), "\(refusals)")
    #expect(master.newEntries == [])
  }

  @Test mutating func `nodes without a rack fill one rack after the other, up to its maximum size`() {
    var settings = MasterCore.Settings.prompt
    settings.rackSize = 3
    master = MasterStory(settings: settings)
    join("a")
    for i in 0..<8 { place("n\(i)") }
    let registry = master.core.state.registry
    #expect(registry.racks.map(\.name) == ["main", "main-2", "main-3"])
    #expect(registry.racks.map(\.nodeCount) == [3, 3, 2])
    // A returning node goes to the same rack.
    place("n0")
    #expect(master.core.state.registry.racks.map(\.nodeCount) == [3, 3, 2])
  }

  /// Reports a node that has registered with its rack.
  private mutating func up(_ node: Int, running: Int, on session: SessionNumber) {
    master.report(on: session) {
      $0.nodes = [
        NodeStatus(
          number: NodeNumber(UInt32(node)),
          name: "n\(node)",
          state: .up,
          total: .cores(4),
          running: running
        )
      ]
    }
  }

  private mutating func cutOff(_ node: Int, from address: String, reaching other: String) {
    master.turn(.rackUnreachable(node: "n\(node)", at: address, reached: other))
    settle()
  }

  @Test mutating func `a rack moves if most of its nodes reach only another process, and stays there`() {
    join("a")
    for i in 1...3 { place("n\(i)", rack: "r") }
    up(3, running: 0, on: 1)
    join("b")
    place("n4", rack: "s")
    for _ in 1...2 { cutOff(1, from: "a", reaching: "b") }
    cutOff(2, from: "former", reaching: "b")
    cutOff(2, from: "a", reaching: "unknown")
    #expect(loads == ["a": 1, "b": 1])
    cutOff(2, from: "a", reaching: "b")
    #expect(loads == ["a": 1, "b": 1], "balancing moves the other rack")
    #expect(racksOf.filter { $0.value == "r" }.keys.sorted().map { addressOf[$0] } == ["a", "b"])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `an unreachable rack that is claimed by name stays`() {
    sessions += 1
    master.turn(
      .rackConnected(1, RackHello(rack: "x", address: "own", incarnation: 1)),
      .rackRegistered(1, RackReport())
    )
    place("n1", rack: "x")
    join("b")
    cutOff(1, from: "own", reaching: "b")
    #expect(loads == ["own": 1])
  }

  @Test mutating func `nodes without a rack move to a new rack one by one, idle nodes first`() {
    master.connect("a", on: 1, incarnation: 7)
    for i in 1...5 { place("n\(i)") }
    place("labelled", rack: "a")
    for i in 1...5 { up(i, running: i == 4 ? 0 : 1, on: 1) }
    #expect(master.core.state.registry.populations == [6])
    master.connect("b", on: 2, incarnation: 8)
    func racks() -> [UInt32] { master.core.state.registry.nodes.map(\.rack.rawValue) }
    #expect(racks() == [1, 1, 1, 2, 1, 1])
    master.turn()
    #expect(racks() == [1, 1, 1, 2, 1, 1], "one at a time")
    up(4, running: 0, on: 2)
    #expect(master.core.state.registry.populations == [4, 2])
    up(1, running: 1, on: 2)
    #expect(master.core.state.registry.populations == [3, 3])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `racks exceed their size if no process can take another one`() {
    var settings = MasterCore.Settings.prompt
    settings.rackSize = 2
    master = MasterStory(settings: settings)
    master.connect("own")
    for i in 0..<5 { place("n\(i)") }
    #expect(master.core.state.registry.racks.map(\.nodeCount) == [5])
  }
}
