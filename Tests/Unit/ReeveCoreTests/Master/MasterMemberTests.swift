import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: members of gangs") struct MasterMemberTests {
  var master = MasterStory()
  let first = AttemptID(term: 1, number: 1)

  /// Assigns ranks 0 and 1 to n1 and n2 in rack a, and rank 2 to n3 in rack b. No node is offered.
  private mutating func assign(_ change: (inout TaskTemplate) -> Void = { _ in }) {
    master.connect("a", on: 1)
    master.connect("b", on: 2)
    for (node, rack) in [("n1", "a"), ("n2", "a"), ("n3", "b")] { _ = master.place(node, rack: rack) }
    var spec = JobSpec.of(1)
    spec.templates[0].nodes = 3
    spec.mayWaitForNodes = true
    change(&spec.templates[0])
    master.submit(spec)
    master = MasterStory(after: master.entries + [.gangAssigned(1, first: first, nodes: [1, 2, 3])])
    register(1, waiting: [0, 1])
    register(2, waiting: [2])
  }

  private mutating func run(_ change: (inout TaskTemplate) -> Void = { _ in }) {
    assign(change)
    for rank in 0..<3 { start(rank) }
  }

  private func name(_ rank: Int) -> TaskAttempt { TaskAttempt(attempt: first.advanced(by: rank), task: 1) }
  private func node(_ rank: Int) -> NodeNumber { NodeNumber(UInt32(rank + 1)) }
  private func session(_ rank: Int) -> SessionNumber { rank < 2 ? 1 : 2 }

  private func started(_ rank: Int) -> TaskStart {
    TaskStart(attempt: name(rank).attempt, task: 1, node: node(rank), started: master.now.wall)
  }

  private func status(_ rank: Int, _ state: NodeStatus.Liveness) -> NodeStatus {
    NodeStatus(number: node(rank), name: "n\(rank + 1)", state: state, total: .cores(4))
  }

  private func kills(_ ranks: [Int], _ reason: FailureReason) -> [KillCommand] {
    ranks.map { KillCommand(attempt: name($0).attempt, reason: reason) }
  }

  private mutating func register(
    _ rack: SessionNumber,
    waiting: [Int] = [],
    running: [Int] = [],
    nodes: NodeStatus.Liveness = .up
  ) {
    var report = RackReport()
    report.waiting = waiting.map(name)
    report.started = running.map(started)
    report.nodes = (0..<3).filter { session($0) == rack }.map { status($0, nodes) }
    master.connect(rack == 1 ? "a" : "b", on: rack, registering: report)
  }

  private mutating func report(_ rank: Int, _ fill: (inout RackReport, Self) -> Void) {
    master.report(on: session(rank)) { [story = self] in fill(&$0, story) }
    #expect(master.core.violations() == [])
    #expect(master.replayed == master.core.state)
    #expect((try? restored()) == master.core.state)
  }

  private func restored() throws -> ClusterState {
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .none) { try restoration.restore($0) }
    return try restoration.finish().state
  }

  private mutating func start(_ rank: Int) { report(rank) { $0.started = [$1.started(rank)] } }
  private mutating func lose(_ rank: Int) {
    report(rank) { $0.lost = [LostAttempt($1.name(rank), on: $1.node(rank))] }
  }

  private mutating func end(_ rank: Int, _ reason: FailureReason = .none, isDisconnected: Bool = false) {
    var end = TaskEnd(
      attempt: name(rank).attempt,
      task: 1,
      node: node(rank),
      reason: reason,
      ended: master.now.wall
    )
    end.usage = TaskEnd.Usage(cpu: .seconds(1), memoryPeak: Int64(rank))
    end.detail = TaskEnd.Detail()
    end.detail?.isDisconnected = isDisconnected
    report(rank) { report, _ in report.ends = [end] }
  }

  private var result: TaskEnd? {
    for case .ended(let ends) in master.entries { return ends.first }
    return nil
  }

  @Test mutating func `a new leader repeats the requeue of a gang`() {
    run()
    master = MasterStory(after: master.entries)
    register(2, running: [2])
    master.order(.requeue(alsoEnded: false), "j")
    register(1, running: [0, 1])
    #expect(master.kills == kills([0], .requeued))
    end(0, .requeued)
    #expect(master.kills == kills([1, 2], .gangStopped))
    for rank in 1...2 { end(rank, .gangStopped) }
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a gang runs when all members have started, and its share counts them all`() {
    assign()
    start(0)
    start(2)
    #expect(master.state(1) == .assigned)
    start(1)
    #expect(master.state(1) == .running)
    #expect(master.core.state.frameworks[FrameworkNumber.batch].used.standard.cpuMillis == 3_000)
  }

  @Test mutating func `the result waits for the last member, and has the usage of all`() {
    run()
    end(1)
    #expect(master.kills == [])
    end(0)
    #expect(master.kills == kills([2], .gangStopped) && master.state(1) == .running)
    end(2, .gangStopped)
    #expect(master.state(1) == .succeeded && master.core.state.gangs.isEmpty)
    #expect(result?.usage == TaskEnd.Usage(cpu: .seconds(3), memoryPeak: 2))
    #expect(result?.detail?.members.map(\.node) == [1, 2, 3])
  }

  @Test(arguments: [FailureReason.outOfMemory, .outOfDisk])
  mutating func `a member beyond its limit fails the task even if the command succeeds`(reason: FailureReason)
  {
    run()
    end(0)
    lose(1)
    end(2, reason)
    #expect(master.state(1) == .failed && result?.reason == reason)
  }

  @Test mutating func `a loss outranks an earlier exit code, counts once, and is never resumed`() {
    run()
    end(0, .exitCode)
    lose(1)
    lose(2)
    #expect(master.state(1) == .queued && master.losses(1) == 1)
    start(0)
    #expect(master.state(1) == .queued && master.kills == kills([0], .nodeLost))
  }

  @Test mutating func `a loss that would fail a gang uses one retry`() {
    run { $0.retry.limit = 1 }
    var settings = MasterCore.Settings.prompt
    settings.lossesMax = 1
    master = MasterStory(after: master.entries, settings: settings)
    register(1, running: [0, 1])
    register(2, running: [2])
    for rank in 0..<3 { lose(rank) }
    #expect(master.state(1) == .queued && master.core.state.retryStates[1]?.retries == 1)
  }

  @Test mutating func `a member's failure outranks the failures that it causes`() {
    run()
    end(0, .exitCode)
    end(1, .nodeLost, isDisconnected: true)
    end(2, .outOfMemory)
    #expect(result?.reason == .outOfMemory && result?.detail?.message == "On node \"n3\": out of memory.")
  }

  @Test(arguments: [true, false])
  mutating func `a broken connection counts as a loss, but a shutdown doesn't`(isBroken: Bool) {
    run()
    end(0, .exitCode)
    end(1, .nodeLost, isDisconnected: isBroken)
    end(2, .gangStopped)
    #expect(master.state(1) == .queued && master.losses(1) == (isBroken ? 1 : 0))
  }

  @Test(arguments: [true, false])
  mutating func `a returned member requeues its gang, unless a failure has stopped it`(hasFailed: Bool) {
    assign()
    if hasFailed { end(2, .imageMissing) } else { report(2) { $0.returned = [$1.name(2)] } }
    #expect(master.kills == kills([0, 1], .gangStopped))
    report(0) { $0.returned = [$1.name(0), $1.name(1)] }
    #expect(master.state(1) == (hasFailed ? .failed : .queued) && master.core.state.retryStates.isEmpty)
  }

  @Test mutating func `a member that is returned after a failed command was lost with its node`() {
    assign()
    for rank in 0..<2 { start(rank) }
    end(0, .exitCode)
    end(1, .gangStopped)
    report(2) { $0.returned = [$1.name(2)] }
    #expect(master.state(1) == .queued && master.losses(1) == 1)
  }

  @Test mutating func `a new leader leaves a gang running, and repeats its kills`() {
    run()
    master = MasterStory(after: master.entries)
    register(1, running: [0, 1])
    #expect(master.kills == [] && master.newEntries == [])
    master.order(.cancel, "j")
    #expect(master.kills == kills([0, 1], .cancelled))
    register(2, running: [2])
    #expect(master.kills == kills([2], .cancelled))
    for rank in 0..<3 { lose(rank) }
    #expect(master.state(1) == .cancelled)
  }

  @Test(arguments: [NodeStatus.Liveness.up, .lost])
  mutating func `a missing member is given up only after its node is heard or lost`(
    state: NodeStatus.Liveness
  ) {
    run()
    register(2, nodes: .unknown)
    #expect(master.kills == [])
    report(2) { $0.nodes = [$1.status(2, state)] }
    #expect(master.kills == kills([0, 1], .gangStopped))
  }

  @Test mutating func `a new leader adds a result that the journal lacks`() {
    run()
    for rank in 0..<3 { end(rank) }
    master = MasterStory(after: master.entries.filter { if case .ended = $0 { false } else { true } })
    #expect(master.state(1) == .succeeded)
  }

  @Test(arguments: [true, false])
  mutating func `an eviction of any member stops the first one first`(isDrain: Bool) {
    run()
    if isDrain {
      master.order(.drain(["n3"], within: .zero))
    } else {
      report(2) { $0.preempted = [PreemptedAttempt(attempt: $1.name(2).attempt, for: 1)] }
    }
    #expect(master.kills == kills([0], .preempted))
    end(0, .preempted)
    #expect(master.kills == kills([1, 2], .gangStopped))
    end(1)
    end(2, .gangStopped)
    #expect(master.state(1) == .queued && master.core.state.retryStates[1]?.retries == 0)
  }

  @Test mutating func `a drain without a deadline spares a gang that would lack a node`() {
    run { $0.checkpoint = CheckpointRule(directory: "state") }
    master.order(.drain(["n3"], within: nil))
    #expect(master.kills == [])
  }

  @Test mutating func `a member moves to another rack with its node`() {
    run()
    master.order(.moveNodes(["n1"], to: "b"))
    lose(0)
    report(2) {
      $0.started = [$1.started(0)]
      $0.nodes = [$1.status(0, .up)]
    }
    #expect(master.core.state.gangs[1]?.ends == [] && master.core.state.active[1]?.rack == 2)
  }

  @Test mutating func `a gang in one rack keeps its nodes there, and can't be resized`() {
    assign { $0.sameRack = true }
    master.order(.moveNodes(["n1"], to: "b"))
    #expect(master.newEntries == [])
    master.order(.resize(ResourceChange(cpuMillis: .to(2_000))), "j")
    #expect(master.newEntries == [])
  }

  @Test(arguments: [true, false])
  mutating func `a gang that may not run again fails if a node with a new disk lacks its member`(isNew: Bool)
  {
    assign { $0.onNodeLoss = .fail }
    start(0)
    start(1)
    var registration = RackReport()
    registration.nodes = [status(2, .up)]
    registration.nodes[0].incarnation = isNew ? 6 : 0
    master.connect("b", on: 3, incarnation: 9, registering: registration)
    let ends = (0..<2).map {
      TaskEnd(attempt: name($0).attempt, task: 1, node: node($0), reason: .gangStopped)
    }
    master.report(on: 1) { $0.ends = ends }
    #expect(master.state(1) == (isNew ? .failed : .queued))
  }

  @Test mutating func `a node can't end the member of another node`() {
    run()
    report(1) { $0.ends = [TaskEnd(attempt: $1.first, task: 1, node: 2)] }
    #expect(master.newEntries == [])
  }

  @Test func `settings that gangs can't have are rejected`() {
    let changes: [String: (inout TaskTemplate) -> Void] = [
      "nodes": { $0.nodes = 0 }, "perNode": { $0.ranksPerNode = 0 }, "onNodeLoss": { $0.onNodeLoss = .wait },
      "memory.max": {
        $0.memoryLimit = $0.resources.memory
        $0.memoryMax = 1 << 30
      },
      "network": { $0.container = ContainerSpec(image: "debian", network: .none) },
      "driver": { $0.container = ContainerSpec(image: "debian", driver: "kubernetes") },
    ]
    for (key, change) in changes {
      var template = TaskTemplate(command: ["run"])
      template.nodes = 2
      change(&template)
      let refusal = #expect(throws: Refusal.self) { try template.validate(at: "task") }
      #expect(refusal?.field == "task.\(key)")
    }
  }
}
