import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: lost nodes that return") struct NodeReturnTests {
  var master = MasterStory()

  /// Runs one task on node 1 of the only rack.
  private mutating func run(
    onLoss choice: NodeLossChoice = .requeue,
    started: Bool = true,
    retry: RetryRule = RetryRule()
  ) {
    master.connect()
    _ = master.place("n1")
    _ = master.place("n2")
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = choice
    spec.templates[0].retry = retry
    master.submit(spec)
    runAgain(started: started)
  }

  private mutating func runAgain(started: Bool = true) {
    say(.up)
    master.offer(Resources(cpuMillis: 1_000))
    if started { master.report { [start = master.start(1)] in $0.started = [start] } }
  }

  private mutating func say(
    _ state: NodeStatus.Liveness,
    of node: Int = 1,
    _ fill: (inout RackReport) -> Void = { _ in }
  ) {
    master.report {
      $0.nodes = [NodeStatus(number: NodeNumber(UInt32(node)), name: "n\(node)", state: state)]
      fill(&$0)
    }
  }

  private mutating func loseNode() {
    // No resources are free, so that the task stays in the queue.
    master.offer(.zero, largest: Resources(cpuMillis: 1_000))
    say(.lost) { [lost = master.lost(1)] in $0.lost = [lost] }
  }

  @Test(arguments: [true, false]) mutating func `a queued task continues with its old attempt`(started: Bool)
  {
    run(started: started)
    let start = master.start(1)
    loseNode()
    #expect(master.state(1) == .queued && master.losses(1) == (started ? 1 : 0))
    say(.up) { $0.started = [start] }
    #expect(master.state(1) == .running && master.attempt(1) == start.attempt)
    #expect(master.losses(1) == 0 && master.kills == [])
    #expect(master.core.state.retryStates.isEmpty)
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.state(1) == .succeeded)
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `the result of an old attempt counts while the task is queued`() {
    run()
    let end = master.end(1)
    loseNode()
    say(.up) { $0.ends = [end] }
    #expect(master.state(1) == .succeeded && master.acknowledged == [end.attempt])
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `the old attempt is stopped if the task has another`() {
    run()
    let start = master.start(1)
    loseNode()
    master.offer(Resources(cpuMillis: 1_000))
    #expect(master.attempt(1) != start.attempt && master.state(1) == .assigned)
    say(.up) { $0.started = [start] }
    #expect(master.kills.map(\.attempt) == [start.attempt])
    #expect(master.state(1) == .assigned && master.losses(1) == 1)
  }

  @Test mutating func `an attempt doesn't return after the task was cancelled`() {
    run()
    let start = master.start(1)
    loseNode()
    master.order(.cancel, "j")
    #expect(master.state(1) == .cancelled)
    say(.up) { $0.started = [start] }
    #expect(master.state(1) == .cancelled && master.kills.map(\.attempt) == [start.attempt])
  }

  @Test mutating func `a held task continues, and isn't held any more`() {
    run()
    let start = master.start(1)
    loseNode()
    master.order(.hold, "j")
    say(.up) { $0.started = [start] }
    #expect(master.state(1) == .running)
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    #expect(master.state(1) == .failed)
    master.order(.retry(alsoCancelled: false), "j")
    master.offer(Resources(cpuMillis: 1_000))
    #expect(master.state(1) == .assigned)
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `losses before the start never fail a task`() {
    run(started: false)
    for _ in 0..<10 {
      loseNode()
      #expect(master.state(1) == .queued)
      runAgain(started: false)
    }
    #expect(master.losses(1) == 0)
  }

  // MARK: Tasks that may have harmed their nodes

  @Test mutating func `a task runs alone after two losses and fails with the third`() {
    run()
    loseNode()
    runAgain()
    #expect(master.definedShapes[SessionNumber(1)]?.contains { $0.shape.placement.isExclusive } == false)
    loseNode()
    runAgain()
    #expect(master.definedShapes[SessionNumber(1)]?.contains { $0.shape.placement.isExclusive } == true)
    #expect(master.state(1) == .running && master.losses(1) == 2)
    loseNode()
    #expect(master.state(1) == .failed && master.reason(1) == .nodeLost)
    #expect(master.core.state == master.replayed)
  }

  @Test(arguments: [NodeLossChoice.requeue, .fail], [FailureReason.nodeLost, .exitUnknown])
  mutating func `retries and their delay apply to losses that would fail a task`(
    choice: NodeLossChoice,
    reason: FailureReason
  ) {
    run(onLoss: choice, retry: RetryRule(limit: 2, delay: .seconds(3), reasons: [.nodeLost]))
    let delays: [Int64] =
      (choice == .fail ? [] : reason == .nodeLost ? [0, 0] : [1_000, 2_000]) + [3_000, 6_000]
    for delay in delays {
      lose(as: reason)
      if delay > 0 {
        master.time += delay - 100
        runAgain(started: false)
        #expect(master.state(1) == .queued)
        master.time += 100
      }
      runAgain()
      #expect(master.state(1) == .running && master.core.state == master.replayed)
    }
    lose(as: reason)
    #expect(master.state(1) == .failed && master.reason(1) == reason)
  }

  @Test(arguments: [true, false]) mutating func `retries for an exit code don't cover losses`(isForAll: Bool)
  {
    var settings = MasterCore.Settings.prompt
    settings.lossesMax = 1
    master = MasterStory(settings: settings)
    run(retry: RetryRule(limit: 1, exitCodes: isForAll ? [] : [75]))
    loseNode()
    #expect(master.state(1) == (isForAll ? .queued : .failed))
  }

  private mutating func lose(as reason: FailureReason) {
    guard reason == .exitUnknown else { return loseNode() }
    master.report { [end = master.end(1, reason)] in $0.ends = [end] }
  }

  @Test mutating func `a task that runs alone can be preempted`() {
    run()
    for _ in 0..<2 {
      loseNode()
      runAgain()
    }
    master.order(.policy(PolicySetting(.priority, preempts: true)))
    var node = NodeOffer(node: 1, free: .zero, occupants: 1)
    node.extras.exclusiveCount = 1
    master.report {
      $0.offer = RackOffer(nodes: [node], lowestPriorities: [RackOffer.RolePriority(role: 1, priority: 0)])
    }
    master.submit(.of(1, id: "high", priority: 5))
    master.time += 20
    master.turn()
    let requests = master.commands.flatMap { effect -> [ReservationRequest] in
      if case .order(_, let commands) = effect { commands.reservations } else { [] }
    }
    #expect(requests.map(\.preemption) == [ReservationRequest.Preemption(role: 1, below: 5)])
  }

  @Test mutating func `the number of losses is a setting`() {
    var settings = MasterCore.Settings.prompt
    settings.lossesMax = 1
    master = MasterStory(settings: settings)
    run()
    loseNode()
    #expect(master.state(1) == .failed)
  }

  @Test mutating func `a planned shutdown of a node doesn't count as a loss`() {
    run()
    for _ in 0..<5 {
      let attempt = master.attempt(1)
      master.report { [end = master.end(1, .nodeLost)] in $0.ends = [end] }
      #expect(!master.state(1).isTerminal && master.losses(1) == 0)
      runAgain(started: false)
      #expect(master.attempt(1) != attempt)
      runAgain()
    }
    #expect(master.state(1) == .running)
    #expect(master.core.state == master.replayed)
  }

  @Test mutating func `a task whose end is unknown backs off, and fails with the third loss`() {
    run()
    for delay in [1_000, 2_000] as [Int64] {
      master.report { [end = master.end(1, .exitUnknown)] in $0.ends = [end] }
      runAgain(started: false)
      #expect(master.state(1) == .queued)
      master.time += delay
      runAgain()
      #expect(master.state(1) == .running)
    }
    master.report { [end = master.end(1, .exitUnknown)] in $0.ends = [end] }
    #expect(master.state(1) == .failed && master.reason(1) == .exitUnknown)
    #expect(master.core.state == master.replayed)
  }

  @Test(arguments: [FailureReason.nodeLost, .exitUnknown])
  mutating func `a task that must not run twice fails with its node`(reason: FailureReason) {
    run(onLoss: .fail)
    master.report { [end = master.end(1, reason)] in $0.ends = [end] }
    #expect(master.state(1) == .failed && master.reason(1) == reason)
  }

  // MARK: Rack schedulers that haven't heard all of their nodes

  /// Connects another rack scheduler that hasn't heard either node yet.
  private mutating func succeed() {
    var registration = RackReport()
    registration.nodes = (1...2).map {
      NodeStatus(number: NodeNumber(UInt32($0)), name: "n\($0)", state: .unknown)
    }
    master.connect(on: SessionNumber(2), incarnation: 8, registering: registration)
  }

  @Test(arguments: [NodeLossChoice.requeue, .wait]) mutating func `running tasks wait for their nodes`(
    choice: NodeLossChoice
  ) {
    run(onLoss: choice)
    let start = master.start(1)
    succeed()
    #expect(master.state(1) == .running)
    var returned = master
    returned.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .up)]
      $0.started = [start]
    }
    #expect(returned.state(1) == .running && returned.losses(1) == 0 && returned.kills == [])
    #expect(returned.core.state.awaited.isEmpty)
    var without = master
    without.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .up)]
    }
    #expect(without.state(1) == .queued && without.losses(1) == 1)
    master.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .lost)]
    }
    #expect(master.state(1) == (choice == .wait ? .running : .queued))
  }

  /// The attempt may run on either node.
  @Test(arguments: [NodeLossChoice.requeue, .wait])
  mutating func `an attempt that may have started isn't repeated beside itself`(choice: NodeLossChoice) {
    run(onLoss: choice, started: false)
    let start = master.start(1, on: NodeNumber(2))
    succeed()
    #expect(master.state(1) == .assigned)
    master.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(1), name: "n1", state: .up)]
    }
    #expect(master.state(1) == .assigned)
    master.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(2), name: "n2", state: .up)]
      $0.started = [start]
    }
    #expect(master.state(1) == .running && master.attempt(1) == start.attempt)
  }

  /// The new master hears another rack first.
  @Test(arguments: [NodeLossChoice.requeue, .wait])
  mutating func `an attempt that may have started isn't repeated by a new master`(choice: NodeLossChoice) {
    run(onLoss: choice, started: false)
    let start = master.start(1, on: NodeNumber(2))
    succeed()
    master = MasterStory(after: master.entries)
    master.connect("other", on: SessionNumber(3), incarnation: 9)
    #expect(master.state(1) == .assigned)
    succeed()
    #expect(master.state(1) == .assigned)
    master.report(on: SessionNumber(2)) {
      $0.nodes = [NodeStatus(number: NodeNumber(2), name: "n2", state: .up)]
      $0.started = [start]
    }
    #expect(master.state(1) == .running && master.attempt(1) == start.attempt)
  }

  @Test(arguments: [NodeLossChoice.requeue, .wait])
  mutating func `a node that wasn't heard yet isn't called lost`(choice: NodeLossChoice) {
    run(onLoss: choice)
    succeed()
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let explanation)) = master.sent.first else {
      return #expect(Bool(false))
    }
    #expect(explanation.sentence == #"Waiting for node "n1" to connect to its rack scheduler."#)
  }

  @Test(.slow, .timeLimit(.minutes(1))) mutating func `10,000 attempts wait for 1,000 nodes without delay`() {
    let nodes = 1...1_000 as ClosedRange<UInt32>
    func all(_ nodes: ClosedRange<UInt32>, _ state: NodeStatus.Liveness) -> [NodeStatus] {
      nodes.map { NodeStatus(number: NodeNumber($0), name: "n\($0)", state: state) }
    }
    master.connect()
    for node in nodes { _ = master.place("n\(node)") }
    var spec = JobSpec.of(1)
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 10_000)])]
    master.submit(spec)
    master.offer(Resources(cpuMillis: 10_000_000))
    var registration = RackReport()
    registration.nodes = all(nodes, .unknown)
    master.connect(on: SessionNumber(2), incarnation: 8, registering: registration)
    #expect(master.core.state.awaited.count == 10_000)
    master.report(on: SessionNumber(2)) { $0.nodes = all(1...999, .up) }
    #expect(master.core.state.awaited.count == 10_000)
    master.report(on: SessionNumber(2)) { $0.nodes = all(1_000...1_000, .up) }
    #expect(master.core.state.awaited.isEmpty && master.state(1) == .queued)
  }
}
