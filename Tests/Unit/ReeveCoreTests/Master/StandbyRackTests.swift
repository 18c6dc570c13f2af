import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: standby rack schedulers") struct StandbyRackTests {
  var master = MasterStory()

  private static let own = SessionNumber(1)
  private static let standby = SessionNumber(2)

  /// The first message of a standby process, or of a process that has adopted `rack`.
  private func standby(_ incarnation: UInt64, at address: String = "b", of rack: String = "") -> RackHello {
    RackHello(
      rack: rack,
      claim: rack.isEmpty ? .standby : .adopted,
      address: address,
      incarnation: incarnation
    )
  }

  /// Connects a process that claims rack `r` by name, with one node.
  private mutating func beginWithNode() {
    master.connect("r", on: Self.own)
    _ = master.place("n", rack: "r")
  }

  /// Runs a turn after `milliseconds`. If `isAwake`, it also runs one at each earlier deadline, as a runtime
  /// does.
  private mutating func wait(_ milliseconds: Int64, isAwake: Bool = true) {
    let end = master.time + milliseconds
    while isAwake, let due = master.core.nextDeadline, due.microseconds < end * 1_000 {
      master.time = due.microseconds / 1_000
      master.turn()
    }
    master.time = end
    master.turn()
  }

  /// The racks that were assigned in the last turn, by session.
  private var assigned: [SessionNumber: String] {
    var assigned: [SessionNumber: String] = [:]
    for case .assign(let session, let assignment) in master.sent { assigned[session] = assignment.name }
    return assigned
  }

  @Test
  mutating func `after 3 s a standby takes over a rack with a higher generation, and its tasks continue`() {
    master.connect("r", on: Self.own)
    let node = master.place("n")
    master.turn(.submitted(master.request(), .of(1)))
    master.offer(.cores(4))
    master.report { [start = master.start(1, on: node)] in $0.started = [start] }
    master.turn(.rackConnected(Self.standby, standby(9)))
    #expect(assigned == [:])

    master.turn(.rackDisconnected(Self.own))
    wait(2_999)
    #expect(master.newEntries == [])
    wait(1)
    #expect(
      master.sent == [
        .assign(
          Self.standby,
          RackAssignment(
            rack: 1,
            name: "r",
            term: 1,
            generation: Generation(term: 1, number: 2),
            nodes: [RegisteredNode(number: node, name: "n")]
          )
        )
      ]
    )
    let grant = RackOwnership(rack: 1, name: "r", incarnation: 9, generation: Generation(term: 1, number: 2))
    #expect(master.newEntries == [.rackGranted(grant)])
    var registration = RackReport()
    registration.started = [master.start(1, on: node)]
    master.turn(.rackRegistered(Self.standby, registration))
    #expect(master.state(1) == .running && master.kills == [])
    #expect(master.core.nextDeadline == nil)
  }

  @Test mutating func `a rack scheduler that returns in time keeps its rack`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    wait(2_000)
    master.connect("r", on: SessionNumber(3))
    wait(60_000)
    #expect(assigned == [:])
  }

  @Test mutating func `a standby that connects later gets the waiting rack`() {
    beginWithNode()
    master.turn(.rackDisconnected(Self.own))
    wait(10_000)
    master.turn(.rackConnected(Self.standby, standby(9)))
    #expect(assigned == [Self.standby: "r"])
  }

  @Test mutating func `a disconnected standby gets no rack`() {
    beginWithNode()
    master.turn(
      .rackConnected(Self.standby, standby(9)),
      .rackDisconnected(Self.standby),
      .rackDisconnected(Self.own)
    )
    wait(10_000)
    #expect(assigned == [:])
    #expect(master.core.nextDeadline == nil)
  }

  @Test mutating func `a process that claims the rack by name gets it back from the standby`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    wait(3_000)
    master.turn(.rackConnected(SessionNumber(3), RackHello(rack: "r", address: "a", incarnation: 7)))
    #expect(assigned == [SessionNumber(3): "r"])
    #expect(master.sent.contains(.refuseRack(Self.standby, "rack r has opened a newer session")))
    #expect(master.core.state.registry[RackNumber(1)].generation == Generation(term: 1, number: 3))
  }

  @Test mutating func `an adopted rack survives a broken stream, unless another process has it`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    wait(3_000)
    master.turn(.rackDisconnected(Self.standby))
    master.turn(.rackConnected(SessionNumber(3), standby(9, of: "r")))
    #expect(assigned == [SessionNumber(3): "r"])
    #expect(master.newEntries == [])

    master.turn(.rackDisconnected(SessionNumber(3)))
    master.connect("r", on: SessionNumber(4))
    master.turn(.rackConnected(SessionNumber(5), standby(9, of: "r")))
    #expect(master.sent == [.refuseRack(SessionNumber(5), "rack r was assigned to another rack scheduler")])
    master.turn(.rackConnected(SessionNumber(6), standby(9, of: "nowhere")))
    #expect(
      master.sent == [.refuseRack(SessionNumber(6), "rack nowhere was assigned to another rack scheduler")]
    )
  }

  /// Rack schedulers notice a dead leader at once, and a silent one only after seconds.
  @Test(arguments: [0, 5_000])
  mutating func `after a fail-over, a rack has 3 s from the arrival of the first rack scheduler`(
    arrival: Int64
  ) {
    beginWithNode()
    master = MasterStory(after: master.entries)
    wait(arrival)
    master.turn(.rackConnected(Self.standby, standby(9)))
    wait(2_000)
    master.turn(.rackConnected(SessionNumber(3), standby(10, at: "c")))
    wait(999)
    #expect(master.core.state.registry[RackNumber(1)].generation.term == 1)
    wait(1)
    #expect(assigned == [Self.standby: "r"])
  }

  /// Messages from racks wait in sockets meanwhile, so the racks can't be blamed for the silence.
  @Test mutating func `a suspended master extends the deadlines of racks`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    wait(1_000)
    wait(15_000, isAwake: false)
    #expect(assigned == [:])
    master.connect("r", on: SessionNumber(3))
    wait(1_000)
    #expect(assigned == [:])
  }

  @Test mutating func `a node that asks a late master doesn't move its rack`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    master.time += 15_000
    _ = master.place("n", rack: "r")
    #expect(assigned == [:])
  }

  @Test mutating func `a late master extends the fail-over time of frameworks`() {
    beginWithNode()
    let session = SessionNumber(20)
    master.subscribe("f", on: session, failover: .seconds(5))
    let live = master.core.state.frameworks.live
    master.turn(
      .rackConnected(Self.standby, standby(9)),
      .rackDisconnected(Self.own),
      .frameworkDisconnected(session)
    )
    wait(15_000, isAwake: false)
    #expect(master.core.state.frameworks.live == live)
    for _ in 0..<5 { wait(1_000) }
    #expect(master.core.state.frameworks.live != live)
  }

  @Test mutating func `an empty rack gets a standby only when a node names it`() {
    master.connect("r", on: Self.own)
    master.turn(.rackConnected(Self.standby, standby(9)), .rackDisconnected(Self.own))
    for _ in 0..<5 { wait(1_000) }
    #expect(assigned == [:] && master.core.nextDeadline == nil)
    _ = master.place("n", rack: "r")
    #expect(assigned == [Self.standby: "r"])
  }

  @Test mutating func `the first process that claims a rack by name keeps it`() {
    beginWithNode()
    let other = RackHello(rack: "r", address: "other", incarnation: 8)
    master.turn(.rackConnected(Self.standby, other))
    #expect(
      master.sent == [
        .refuseRack(Self.standby, "rack r is already served by r, which was started with the same name")
      ]
    )
    // A successor at the same address is accepted at once. Another process is accepted when the rack is free.
    master.turn(
      .rackConnected(SessionNumber(3), RackHello(rack: "r", address: "r", incarnation: 9))
    )
    #expect(assigned == [SessionNumber(3): "r"])
    master.turn(.rackDisconnected(SessionNumber(3)), .rackConnected(SessionNumber(4), other))
    #expect(assigned == [SessionNumber(4): "r"])
  }

  @Test mutating func `a standby that reconnects is considered once`() {
    beginWithNode()
    master.turn(.rackConnected(Self.standby, standby(9)), .rackConnected(SessionNumber(3), standby(9)))
    master.turn(.rackDisconnected(Self.own))
    wait(3_000)
    #expect(assigned == [SessionNumber(3): "r"])
  }

  @Test mutating func `the standby of the process with the fewest racks is chosen`() {
    master.connect("r1", on: SessionNumber(1), incarnation: 1)
    master.connect("r2", on: SessionNumber(2), incarnation: 2)
    _ = master.place("n", rack: "r2")
    master.turn(
      .rackConnected(SessionNumber(3), standby(3, at: "r1")),
      .rackConnected(SessionNumber(4), standby(4, at: "idle")),
      .rackDisconnected(SessionNumber(2))
    )
    wait(3_000)
    #expect(assigned == [SessionNumber(4): "r2"])
  }

  @Test mutating func `an unknown rack that an agent names is created and given to a standby`() {
    master.turn(.rackConnected(Self.standby, standby(9)))
    let node = master.place("n", rack: "west")
    #expect(assigned == [Self.standby: "west"])
    #expect(master.core.state.registry[node].rack == 1)
    // No standby is left.
    master.turn(.nodeLocated(RequestNumber(77), node: "m", rack: "east"))
    #expect(
      master.sent == [
        .located(
          RequestNumber(77),
          .failure(
            Refusal(
              .unavailable,
              field: "rack",
              #"no rack scheduler is available for the new rack "east""#,
              hint: "start one with `reeve rack`"
            )
          )
        )
      ]
    )
    #expect(master.newEntries == [])
  }

  @Test
  mutating func `a node whose rack has no scheduler waits up to 4 s for one`() {
    beginWithNode()
    master.turn(.rackDisconnected(Self.own))
    master.turn(.nodeLocated(RequestNumber(77), node: "n", rack: "r"))
    #expect(master.sent == [])
    wait(3_999)
    #expect(master.sent == [])
    wait(1)
    guard case .located(RequestNumber(77), .failure(let refusal))? = master.sent.last else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.message.contains("no rack scheduler"))
    master.turn(.nodeLocated(RequestNumber(78), node: "n", rack: "r"))
    #expect(master.sent == [])
    master.turn(.rackConnected(Self.standby, standby(9)))
    guard case .located(RequestNumber(78), .success(let location))? = master.sent.last else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(location.address == "b")
  }

  @Test mutating func `the first node creates a rack`() {
    master.turn(.rackConnected(Self.standby, standby(9)))
    _ = master.place("n")
    #expect(assigned == [Self.standby: "main"])
    master.turn(.rackConnected(SessionNumber(3), standby(10)))
    _ = master.place("m")
    #expect(assigned == [:])
  }

  @Test mutating func `the number of racks is limited`() {
    var settings = MasterCore.Settings.prompt
    settings.racksMax = 1
    master = MasterStory(settings: settings)
    master.turn(.rackConnected(Self.standby, standby(9)), .rackConnected(SessionNumber(3), standby(10)))
    _ = master.place("n", rack: "a")
    _ = master.place("m", rack: "b")
    #expect(master.core.state.registry.racks.count == 1)
    guard case .located(_, .failure(let refusal))? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(
      refusal.message == #"rack "b" not found, and the cluster has reached its limit of 1 racks"#
    )
    master.turn(.rackConnected(SessionNumber(4), RackHello(rack: "c", address: "c", incarnation: 4)))
    #expect(
      master.sent == [.refuseRack(SessionNumber(4), "the cluster has reached its limit of 1 racks")]
    )
  }
}
