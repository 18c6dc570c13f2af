import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: tasks of lost nodes") struct NodeLossTests {
  var master = MasterStory()

  /// Runs one task with this choice on node 1 of the only rack.
  private mutating func run(_ choice: NodeLossChoice, started: Bool = true) {
    master.connect()
    _ = master.place("n1")
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = choice
    master.turn(.submitted(master.request(), spec))
    say(.up)
    master.offer(Resources(cpuMillis: 1_000))
    if started { master.report { [start = master.start(1)] in $0.started = [start] } }
  }

  private mutating func say(_ state: NodeStatus.Liveness, _ fill: (inout RackReport) -> Void = { _ in }) {
    master.report {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: state)]
      fill(&$0)
    }
  }

  private mutating func loseNode() {
    say(.lost) { [lost = master.lost(1)] in $0.lost = [lost] }
  }

  private mutating func view() -> TaskView? {
    master.turn(
      .asked(
        master.request(),
        .tasks(Query.TaskFilter(selector: TaskSelector(job: master.core.state.jobs.jobs[0].spec.id)))
      )
    )
    guard case .answered(_, .tasks(let views, _)) = master.sent.last else { return nil }
    return views.first
  }

  /// The rack may launch tasks on the returned node, and then fail before it reports that.
  @Test mutating func `a lost node that asks for its rack is expected again`() {
    run(.wait)
    loseNode()
    let next = { (story: inout MasterStory) -> [RegisteredNode]? in
      story.turn(.rackConnected(SessionNumber(9), RackHello(rack: "r", address: "r", incarnation: 9)))
      guard case .assign(_, let assignment)? = story.sent.last else { return nil }
      return assignment.nodes
    }
    var without = master
    #expect(next(&without) == [])
    #expect(master.place("n1") == NodeNumber(1))
    #expect(master.newEntries == [.nodePlaced(RegisteredNode(number: NodeNumber(1), name: "n1"), 1)])
    #expect(master.place("n1") == NodeNumber(1) && master.newEntries == [])
    #expect(next(&master) == [RegisteredNode(number: NodeNumber(1), name: "n1")])
    // This rack scheduler doesn't find the node either, so the node is marked as lost again.
    master.turn(.rackRegistered(SessionNumber(9), RackReport()))
    master.report(on: SessionNumber(9)) {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .lost)]
    }
    #expect(master.newEntries == [.nodeMarked(NodeNumber(1), lost: true)])
    #expect(next(&master) == [])
  }

  @Test mutating func `a rack expects a new node, so that it reports one that never connects`() {
    master.connect()
    let node = master.place("new")
    let arrivals = master.commands.flatMap { effect -> [RegisteredNode] in
      if case .order(_, let commands) = effect { commands.arrivals } else { [] }
    }
    #expect(arrivals == [RegisteredNode(number: node, name: "new")])
  }

  enum Doubt: CaseIterable { case none, lostNode, powerCut, newDisk, removedNode }

  @Test(arguments: Doubt.allCases, [false, true])
  mutating func `a task that may not run again is placed again only if it can't have started`(
    doubt: Doubt,
    isNodeLate: Bool
  ) {
    var node = NodeStatus(number: 1, name: "n1", state: .up)
    node.incarnation = 5
    master.connect()
    _ = master.place("n1")
    master.report { $0.nodes = [node] }
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = .fail
    master.submit(spec)
    master.offer(.cores(1))
    let epoch = WriteEpoch(1)
    switch doubt {
    case .none: break
    case .lostNode: node.state = .lost
    case .powerCut: node.writes = NodeWrites(unsynced: epoch.next...epoch.next.next, lost: epoch...epoch)
    case .newDisk: node.incarnation = 6
    case .removedNode: master = MasterStory(after: master.entries + [.nodeForgotten(1)])
    }
    var registration = RackReport()
    registration.nodes = doubt == .removedNode ? [] : [node]
    let nodes = registration.nodes
    if isNodeLate {
      registration.nodes = nodes.map { NodeStatus(number: $0.number, name: $0.name, state: .unknown) }
    }
    master.connect(on: 9, incarnation: 9, registering: registration)
    master.report(on: 9) { $0.nodes = nodes }
    #expect(master.core.violations().isEmpty)
    #expect(master.state(1) == (doubt == .none ? .queued : .failed))
  }

  @Test mutating func `by default, the task is queued again`() {
    run(.requeue)
    loseNode()
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a job counts a requeue, unless the attempt returns with its node`() {
    run(.requeue)
    let start = master.start(1)
    loseNode()
    #expect(master.core.state.jobs.jobs[0].requeues == 1)
    say(.up) { $0.started = [start] }
    #expect(master.core.state.jobs.jobs[0].requeues == 0)
  }

  @Test mutating func `with the choice fail, the task fails`() {
    run(.fail)
    loseNode()
    #expect(master.state(1) == .failed && master.reason(1) == .nodeLost)
  }

  @Test(arguments: [true, false]) mutating func `a waiting task continues when its node returns`(
    started: Bool
  ) {
    run(.wait, started: started)
    let attempt = master.attempt(1)
    loseNode()
    #expect(master.state(1) == (started ? .running : .assigned))
    #expect(view()?.awaitsNode == true)
    master.offer(Resources(cpuMillis: 4_000))
    #expect(master.launches.count == 1)
    say(.up) { [start = master.start(1)] in $0.started = [start] }
    #expect(master.state(1) == .running && master.attempt(1) == attempt)
    #expect(view()?.awaitsNode == false)
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.state(1) == .succeeded)
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `a waiting task is queued again if its node returns without it`() {
    run(.wait)
    loseNode()
    say(.up)
    #expect(master.state(1) == .queued)
    #expect(master.losses(1) == 1)
  }

  @Test mutating func `a waiting task ends if its node returns with its result`() {
    run(.wait)
    loseNode()
    say(.up) { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.state(1) == .succeeded)
  }

  /// The registration lacks the attempt, and its start was never reported. The lost node may still run it.
  @Test(arguments: [true, false]) mutating func `a task that may run on a lost node waits`(
    isForgotten: Bool
  ) {
    run(.wait, started: false)
    var registration = RackReport()
    registration.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .lost)]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.state(1) == .assigned && view()?.awaitsNode == true)
    #expect(master.core.state == master.replayed)
    if isForgotten {
      master.turn(.forgetRequested(master.request(), node: "n1"))
    } else {
      master.report(on: SessionNumber(2)) {
        $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .up)]
      }
    }
    #expect(master.state(1) == .queued)
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `a cancelled task whose start was unknown is killed when its node returns`() {
    run(.wait, started: false)
    var registration = RackReport()
    registration.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .lost)]
    master.connect(on: SessionNumber(2), registering: registration)
    master.order(.cancel, master.core.state.jobs.jobs[0].spec.id.text)
    master.report(on: SessionNumber(2)) { [start = master.start(1)] in
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .up)]
      $0.started = [start]
    }
    #expect(master.kills.map(\.attempt) == [master.attempt(1)])
  }

  @Test mutating func `a task doesn't wait for a node that was lost before its assignment`() {
    master.connect()
    for node in ["n1", "n2"] { _ = master.place(node) }
    master.report { $0.nodes = [NodeStatus(number: NodeNumber(2), name: "n2", state: .lost)] }
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = .wait
    master.turn(.submitted(master.request(), spec))
    say(.up)
    master.offer(Resources(cpuMillis: 1_000))
    var registration = RackReport()
    registration.nodes = [NodeStatus(number: NodeNumber(2), name: "n2", state: .lost)]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a task doesn't wait if its node returns without it at once`() {
    run(.wait)
    say(.up) { [lost = master.lost(1)] in $0.lost = [lost] }
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a task keeps waiting under a new rack scheduler and a new leader`() {
    run(.wait)
    loseNode()
    var registration = RackReport()
    registration.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .lost)]
    master.connect(on: SessionNumber(2), incarnation: 8, registering: registration)
    #expect(master.state(1) == .running)
    master = MasterStory(after: master.entries)
    master.connect(on: SessionNumber(1), incarnation: 9, registering: registration)
    #expect(master.state(1) == .running)
    say(.up)
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a task that is cancelled while it waits is killed when its node returns`() {
    run(.wait)
    loseNode()
    master.turn(
      .ordered(master.request(), .cancel, [TaskSelector(job: master.core.state.jobs.jobs[0].spec.id)])
    )
    #expect(master.state(1) == .running)
    say(.up) { [start = master.start(1)] in $0.started = [start] }
    #expect(master.kills.map(\.attempt) == [master.attempt(1)])
  }

  @Test mutating func `tasks of a forgotten node are queued, and its name gets a new number`() {
    run(.wait)
    master.turn(.forgetRequested(master.request(), node: "n1"))
    #expect(master.sent.last.map { "\($0)" }?.contains("isn't lost") == true)
    #expect(master.newEntries == [])
    loseNode()
    master.turn(.forgetRequested(master.request(), node: "n1"))
    #expect(master.sent.contains { if case .forgotten(_, .success(1)) = $0 { true } else { false } })
    #expect(master.state(1) == .queued)
    #expect(master.place("n1") == NodeNumber(2))
    master.turn(.asked(master.request(), .nodes))
    guard case .answered(_, .nodes(let nodes)) = master.sent.last else { return #expect(Bool(false)) }
    #expect(nodes.map(\.status.number) == [NodeNumber(2)])
    master.turn(.forgetRequested(master.request(), node: "nobody"))
    #expect(
      master.sent.contains {
        if case .forgotten(_, .failure(let why)) = $0 { why.code == .notFound } else { false }
      }
    )
    #expect(master.core.state == master.replayed)
  }
}
