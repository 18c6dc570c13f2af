import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: moving nodes between racks") struct NodeMoveTests {
  var master = MasterStory()

  /// Connects two racks. Two tasks run on n1 in the first one.
  init() {
    master.connect("a", on: 1, incarnation: 7)
    master.connect("b", on: 2, incarnation: 8)
    _ = master.place("n1", rack: "a")
    _ = master.place("n2", rack: "b")
    master.submit(.of(3))
    master.offer(.cores(3), on: 1)
    let starts = [master.start(1), master.start(2)]
    master.report(on: 1) { $0.started = starts }
    up(1, on: 1)
    up(2, on: 2)
  }

  private mutating func up(_ node: NodeNumber, on session: SessionNumber) {
    master.report(on: session) {
      $0.nodes = [NodeStatus(number: node, name: "n\(node)", state: .up, total: .cores(4))]
    }
  }

  private func commands(on session: SessionNumber) -> RackCommands {
    for case .order(session, let commands) in master.commands { return commands }
    return RackCommands()
  }

  private mutating func move() {
    master.turn(.ordered(master.request(), .moveNodes(["n1"], to: "b"), []))
  }

  @Test mutating func `the new rack gets the node with a higher generation, and its tasks continue`() {
    move()
    let since = Generation(term: 1, number: 3)
    #expect(commands(on: 1).departures == [1])
    #expect(commands(on: 2).arrivals == [RegisteredNode(number: 1, name: "n1", lowestGeneration: since)])
    #expect(master.core.state.active[1]?.rack == 2 && master.core.state.registry.racks[1].runningCount == 2)
    // Task 3 hasn't started yet, so it still belongs to the first rack.
    #expect(master.core.state.registry.racks[0].waitingCount == 1)
    #expect(Set(master.core.state.awaited.keys) == [1, 2])
    let starts = [master.start(1), master.start(2)]
    master.report(on: 2) { $0.started = starts }
    up(1, on: 2)
    #expect(master.core.state.awaited.isEmpty)
    #expect([1, 2].map { master.state($0) } == [.running, .running])
    #expect(master.kills == [])
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `only the new rack decides which tasks of the node are lost`() {
    move()
    let first = master.start(1)
    let second = master.lost(2)
    master.report(on: 1) {
      $0.lost = [second]
      $0.started = [first]
    }
    #expect([1, 2].map { master.state($0) } == [.running, .running])
    #expect(Set(master.core.state.awaited.keys) == [1, 2])
    master.report(on: 2) {
      $0.started = [first]
      $0.nodes = [NodeStatus(number: 1, name: "n1", state: .up, total: .cores(4))]
    }
    #expect([1, 2].map { master.state($0) } == [.running, .queued])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a launch that was under way waits until the node has registered`() {
    move()
    let sent = master.lost(3)
    master.report(on: 1) { $0.lost = [sent] }
    #expect(master.state(3) == .assigned)
    let start = master.start(3)
    master.report(on: 2) { $0.started = [start] }
    #expect(master.state(3) == .running && master.core.state.active[3]?.rack == 2)
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `a launch that the node lacks after its registration is queued again`() {
    move()
    let sent = master.lost(3)
    up(1, on: 2)
    master.report(on: 1) { $0.lost = [sent] }
    #expect(master.state(3) == .queued)
    #expect(master.losses(3) == 0)
  }

  @Test(arguments: [true, false])
  mutating func `a launch that must not be repeated fails if the moved node has a new disk`(isReported: Bool)
  {
    var spec = JobSpec.of(1, id: "once")
    spec.templates[0].onNodeLoss = .fail
    master.submit(spec)
    master.offer(.cores(1), on: 1)
    let sent = master.lost(4)
    move()
    var node = NodeStatus(number: 1, name: "n1", state: .up, total: .cores(4))
    node.incarnation = 6
    master.report(on: 2) { $0.nodes = [node] }
    if isReported {
      master.report(on: 1) { $0.lost = [sent] }
    } else {
      master.connect("a", on: 3, incarnation: 9)
    }
    #expect(master.state(4) == .failed && master.reason(4) == .nodeLost)
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test(arguments: [true, false])
  mutating func `a launch that the old rack has forgotten waits for the moved node`(hasArrived: Bool) {
    move()
    master.connect("a", on: 3, incarnation: 9)
    #expect(master.state(3) == .assigned)
    // A report about another node decides nothing.
    up(2, on: 2)
    #expect(master.state(3) == .assigned)
    let starts = (hasArrived ? [1, 2, 3] : [1, 2]).map { master.start($0) }
    master.report(on: 2) { $0.started = starts }
    up(1, on: 2)
    #expect(master.state(3) == (hasArrived ? .running : .queued))
    #expect(master.core.state.awaited.isEmpty)
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `a launch that the old rack has forgotten can wait for a moved node that is lost`() {
    var spec = JobSpec.of(1, id: "waits")
    spec.templates[0].onNodeLoss = .wait
    master.submit(spec)
    master.offer(.cores(1), on: 1)
    move()
    master.report(on: 2) { $0.nodes = [NodeStatus(number: 1, name: "n1", state: .lost)] }
    master.connect("a", on: 3, incarnation: 9)
    #expect([3, 4].map { master.state($0) } == [.queued, .assigned])
    up(1, on: 2)
    #expect(master.state(4) == .queued)
  }

  @Test mutating func `if the node is lost during the move, its tasks are queued again`() {
    move()
    master.report(on: 2) { $0.nodes = [NodeStatus(number: 1, name: "n1", state: .lost)] }
    #expect([1, 2].map { master.state($0) } == [.queued, .queued])
  }

  @Test mutating func `a moved node stays in its new rack until it is released`() {
    move()
    func rack() -> String {
      master.core.state.registry.racks[Int(master.core.state.registry.nodes[0].rack.rawValue) - 1].name
    }
    _ = master.place("n1", rack: "a")
    #expect(rack() == "b")
    let starts = [master.start(1), master.start(2)]
    master.report(on: 2) {
      $0.started = starts
      $0.nodes = [NodeStatus(number: 1, name: "n1", state: .suspect, total: .cores(4))]
    }
    master.turn(.ordered(master.request(), .moveNodes(["n1"], to: nil), []))
    _ = master.place("n1", rack: "a")
    #expect(rack() == "a")
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `an agent that names another rack moves once its old stream has ended`() {
    _ = master.place("n1", rack: "b")
    #expect(commands(on: 1).departures == [], "two agents of one name do not take it from each other")
    master.report(on: 1) { $0.nodes = [NodeStatus(number: 1, name: "n1", state: .suspect, total: .cores(4))] }
    _ = master.place("n1", rack: "b")
    #expect(commands(on: 1).departures == [1])
    #expect(Set(master.core.state.awaited.keys) == [1, 2])
  }

  @Test mutating func `an old rack that still reports the node must release it`() {
    move()
    up(1, on: 1)
    #expect(commands(on: 1).departures == [1])
    #expect([1, 2].map { master.state($0) } == [.running, .running], "and nothing is lost for it")
    #expect(Set(master.core.state.awaited.keys) == [1, 2])
  }

  @Test mutating func `a node that has obeyed its old rack unnoticed gets a higher generation`() {
    move()
    master.connect("a", on: 3, incarnation: 9)
    var status = NodeStatus(number: 1, name: "n1", state: .suspect, total: .cores(4))
    status.foreignGeneration = Generation(term: 1, number: 4)
    master.report(on: 2) { $0.nodes = [status] }
    let since = Generation(term: 1, number: 5)
    #expect(commands(on: 2).arrivals == [RegisteredNode(number: 1, name: "n1", lowestGeneration: since)])
    master.report(on: 2) { $0.nodes = [status] }
    #expect(commands(on: 2).arrivals == [], "once is enough")
    status.foreignGeneration = Generation(term: 9, number: 1)
    master.report(on: 2) { $0.nodes = [status] }
    #expect(commands(on: 2).arrivals == [], "no master has issued it")
  }

  @Test
  mutating func `a node that obeys a new scheduler of its old rack still moves`() {
    move()
    // A new process serves the old rack, and the node registers there before either knows of the move.
    master.connect("a", on: 3, incarnation: 9)
    up(1, on: 3)
    #expect(commands(on: 3).departures == [1])
    let since = Generation(term: 1, number: 5)
    #expect(commands(on: 2).arrivals == [RegisteredNode(number: 1, name: "n1", lowestGeneration: since)])
    up(1, on: 3)
    #expect(commands(on: 2).arrivals == [], "once is enough")
    #expect(master.core.state.registry[1].rack == 2 && master.replayed == master.core.state)
  }

  @Test mutating func `a node isn't moved again before its new rack has reported it`() {
    move()
    master.turn(.ordered(master.request(), .moveNodes(["n1"], to: "a"), []))
    #expect(master.newEntries == [])
    let starts = [master.start(1), master.start(2)]
    master.report(on: 2) { $0.started = starts }
    up(1, on: 2)
    master.turn(.ordered(master.request(), .moveNodes(["n1"], to: "a"), []))
    #expect(commands(on: 1).arrivals.map(\.number) == [1])
  }

  @Test mutating func `a task that is cancelled during the move is killed in the new rack`() {
    move()
    master.order(.cancel, "j")
    let start = master.start(3)
    master.report(on: 2) { $0.started = [start] }
    #expect(master.kills.map(\.attempt) == [master.attempt(3)])
  }

  @Test mutating func `a launch on a node that was lost during the move is queued again`() {
    move()
    master.report(on: 2) { $0.nodes = [NodeStatus(number: 1, name: "n1", state: .lost)] }
    let sent = master.lost(3)
    master.report(on: 1) { $0.lost = [sent] }
    #expect(master.state(3) == .queued)
  }
}
