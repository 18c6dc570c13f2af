import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: power cuts") struct PowerCutTests {
  var master = MasterStory()

  /// Node 1 runs tasks in epoch 10. After its power cut, it is in epoch 12.
  static let before = NodeWrites(unsynced: WriteEpoch(10)...WriteEpoch(11))
  private static let synced = NodeWrites(unsynced: WriteEpoch(11)...WriteEpoch(12))
  static let cut = NodeWrites(unsynced: WriteEpoch(12)...WriteEpoch(13), lost: before.unsynced)

  init() {
    master.connect()
    _ = master.place("n1")
    report(Self.before)
  }

  private static func status(_ writes: NodeWrites, _ state: NodeStatus.Liveness = .up) -> NodeStatus {
    var status = NodeStatus(number: 1, name: "n1", state: state, total: .cores(100, memory: 64))
    status.writes = writes
    return status
  }

  mutating func report(_ writes: NodeWrites, _ state: NodeStatus.Liveness = .up) {
    master.report { $0.nodes = [Self.status(writes, state)] }
  }

  mutating func offer() { master.offer(.cores(100, memory: 64)) }

  mutating func end(_ task: Int, _ reason: FailureReason = .none, epoch: UInt32 = 10) {
    var end = master.end(task, reason)
    end.epoch = WriteEpoch(epoch)
    end.detail = (try? TaskOutputs([.init(name: "n", value: "\(epoch)")])).map { TaskEnd.Detail(outputs: $0) }
    master.report { [end] in $0.ends = [end] }
  }

  /// Completes task 1, the only one of the job `first`.
  mutating func completeFirst(outputs: [String] = []) {
    var spec = JobSpec.of(1, id: "first")
    spec.templates[0].outputs = outputs
    master.submit(spec)
    offer()
    end(1)
  }

  mutating func submitDependent(
    _ id: String = "second",
    isHeld: Bool = false,
    inputs: [String] = [],
    user: String = ""
  ) {
    var spec = JobSpec.of(1, id: id)
    spec.externalDependencies = [ExternalDependency(entry: 0, job: user.isEmpty ? "first" : "@first")]
    spec.isHeld = isHeld
    spec.user = user
    spec.templates[0].inputs = inputs
    master.submit(spec)
  }

  mutating func view(_ job: String) throws -> TaskView {
    let request = master.request()
    master.turn(.asked(request, .tasks(Query.TaskFilter(selector: TaskSelector(job: job), details: true))))
    let views = master.sent.compactMap { if case .answered(_, .tasks(let all, _)) = $0 { all } else { nil } }
    return try #require(views.first?.first)
  }

  func check() throws {
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `a power cut marks unsynced tasks once, and each report is confirmed`() throws {
    completeFirst()
    try check()
    let confirmed = [RecordedPowerCut(node: 1, epoch: WriteEpoch(11))]
    for entries in [[JournalEntry.writesSettled(1, Self.cut)], []] {
      report(Self.cut)
      #expect(master.newEntries == entries)
      #expect(
        master.commands.contains {
          if case .order(_, let all) = $0 { all.recordedPowerCuts == confirmed } else { false }
        }
      )
    }
    #expect(try view("first").isHitByPowerCut && master.state(1) == .succeeded)
    try check()
  }

  @Test mutating func `synced tasks aren't marked`() throws {
    completeFirst()
    report(Self.synced)
    report(NodeWrites(unsynced: WriteEpoch(13)...WriteEpoch(14), lost: Self.synced.unsynced))
    submitDependent()
    offer()
    #expect(try !view("first").isHitByPowerCut && master.state(2) == .assigned)
    try check()
  }

  @Test mutating func `a result that arrives after the report is marked`() throws {
    report(Self.cut)
    completeFirst()
    #expect(try view("first").isHitByPowerCut)
    try check()
  }

  @Test mutating func `held and later dependents fail, and name the power cut`() throws {
    completeFirst()
    submitDependent(isHeld: true)
    report(Self.cut)
    master.order(.release, "second")
    submitDependent("third")
    #expect([2, 3].map(master.reason) == [.dataMissing, .dataMissing] && master.launches.count == 1)
    let message = try #require(try view("second").details?.end?.message)
    #expect(message.contains("first/t0") && message.contains("node \"n1\" had a power cut"))
    try check()
  }

  @Test mutating func `an assigned dependent is stopped, and a running one fails if it must start again`()
    throws
  {
    master.submit(.of(4, edges: [[], [0], [0], [1]]))
    offer()
    end(1)
    offer()
    master.report { [start = master.start(3)] in $0.started = [start] }
    report(Self.cut)
    #expect(master.kills.map(\.attempt) == [master.attempt(2)] && master.state(3) == .running)
    master.report { [returned = master.named(2), lost = master.lost(3)] in
      $0.returned = [returned]
      $0.lost = [lost]
    }
    #expect([2, 3, 4].map(master.reason) == [.dataMissing, .dataMissing, .dependencyFailed])
    try check()
  }

  @Test mutating func `in arrays, only the counterparts of marked tasks fail`() throws {
    var first = JobSpec.of(1, id: "first")
    first.arrays = [TaskArray(entry: 0, runs: [.init(first: 1, count: 3)])]
    var second = first
    second.id = "second"
    second.isHeld = true
    second.externalDependencies = [ExternalDependency(entry: 0, job: "first", DependencyKind(isEach: true))]
    master.submit(first)
    master.submit(second)
    offer()
    for task in [1, 3] { end(task) }
    end(2, epoch: 11)
    report(Self.synced)
    report(NodeWrites(unsynced: WriteEpoch(13)...WriteEpoch(14), lost: Self.synced.unsynced))
    master.order(.release, "second")
    offer()
    #expect([4, 5, 6].map(master.state) == [.assigned, .failed, .assigned])
    try check()
  }

  @Test mutating func `a reader of declared outputs runs, and other dependents don't`() throws {
    completeFirst(outputs: ["result"])
    report(Self.cut)
    submitDependent("reader", inputs: ["first:result"])
    submitDependent("other")
    #expect(!master.state(2).isTerminal && master.reason(3) == .dataMissing)
  }

  @Test mutating func `a retry repeats the marked dependency first`() throws {
    completeFirst()
    report(Self.cut)
    submitDependent()
    submitDependent("held", isHeld: true)
    master.order(.retry(alsoCancelled: false), "second")
    master.order(.release, "held")
    offer()
    #expect([1, 2, 3].map(master.state) == [.assigned, .blocked, .blocked])
    try check()
    end(1, epoch: 12)
    offer()
    #expect(try [2, 3].map(master.state) == [.assigned, .assigned] && !view("first").isHitByPowerCut)
    try check()
  }

  @Test mutating func `a retry doesn't repeat the task of another user`() throws {
    completeFirst()
    report(Self.cut)
    submitDependent(user: "bob")
    master.order(.retry(alsoCancelled: false), "second")
    #expect([1, 2].map(master.state) == [.succeeded, .failed])
    #expect(try view("second").details?.end?.message.hasSuffix("Its owner must repeat it first.") == true)
  }

  @Test mutating func `a repeated task of a completed job gets the values of its dependency`() throws {
    var spec = JobSpec.of(1)
    spec.append(name: "use", template: 0, arguments: ["%{t0.n}"], after: [0])
    master.submit(spec)
    offer()
    end(1)
    offer()
    end(2, epoch: 11)
    report(Self.synced)
    report(NodeWrites(unsynced: WriteEpoch(13)...WriteEpoch(14), lost: Self.synced.unsynced))
    try check()
    master.order(.retry(alsoCancelled: false), "j")
    offer()
    #expect(master.launches.map(\.task) == [1, 2, 2] && master.referred[2]?.map(\.value) == ["10"])
    end(2, epoch: 13)
    report(NodeWrites(unsynced: WriteEpoch(14)...WriteEpoch(15)))
    try check()
  }

  enum Outcome: CaseIterable { case returns, reportsPowerCut, isLost, staysSilent }

  @Test(arguments: Outcome.allCases)
  mutating func `a dependent waits for the report of a node that is away`(outcome: Outcome) throws {
    completeFirst()
    report(Self.before, .suspect)
    submitDependent()
    offer()
    #expect(master.state(2) == .queued)
    switch outcome {
    case .returns: report(Self.before)
    case .reportsPowerCut: report(Self.cut)
    case .isLost: report(Self.before, .lost)
    case .staysSilent: master.time += Limits.defaultNodeTimeout.milliseconds
    }
    offer()
    #expect(master.state(2) == (outcome == .reportsPowerCut ? .failed : .assigned))
    try check()
  }

  @Test mutating func `a dependent stops waiting for a node that is removed`() {
    completeFirst()
    report(Self.before, .suspect)
    submitDependent()
    master.connect("other", on: 2, incarnation: 8)
    _ = master.place("n2", rack: "other")
    master.offer(.cores(100, memory: 64), on: 2)
    #expect(master.state(2) == .queued)
    master.order(.removeNode("n1"))
    master.offer(.cores(100, memory: 64), on: 2)
    #expect(master.state(2) == .assigned)
  }

  @Test mutating func `a dependent that started while the node was lost is stopped`() throws {
    completeFirst()
    let other = master.place("n2")
    report(Self.before, .lost)
    submitDependent()
    offer()
    master.report { [start = master.start(2, on: other)] in $0.started = [start] }
    report(Self.cut)
    #expect(master.kills.map(\.attempt) == [master.attempt(2)])
    try check()
  }

  /// Completes a task on node 2, which syncs no files.
  mutating func completeElsewhere(_ task: Int, writing paths: [String] = []) {
    offer()
    var end = master.end(task, .none)
    end.node = 2
    let files = paths.map { WrittenFile(path: $0, origin: end.attempt, digest: 1) }
    end.detail = TaskEnd.Detail()
    end.detail?.outputs.set(files: files)
    master.report { [end] in $0.ends = [end] }
  }

  @Test(arguments: [false, true])
  mutating func `dependents that completed while the node was lost fail, and earlier ones don't`(
    hasNewLeader: Bool
  ) throws {
    _ = master.place("n2")
    completeFirst()
    submitDependent("early")
    completeElsewhere(2)
    report(Self.before, .lost)
    var spec = JobSpec.of(3, id: "late", edges: [[], [0], [1]])
    spec.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    master.submit(spec)
    for task in 3...5 { completeElsewhere(task) }
    if hasNewLeader {
      master = MasterStory(after: master.entries)
      var registration = RackReport()
      registration.nodes = [Self.status(Self.cut)]
      master.connect(registering: registration)
    } else {
      report(Self.cut)
    }
    #expect((1...5).map(master.state) == [.succeeded, .succeeded, .failed, .failed, .failed])
    #expect(try view("late").details?.end?.message.contains("node \"n1\" had a power cut") == true)
    try check()
    master.order(.retry(alsoCancelled: false), "late")
    offer()
    #expect([1, 3].map(master.state) == [.assigned, .blocked])
    try check()
  }

  @Test mutating func `readers and dependents of a revoked task fail in other jobs, too`() throws {
    _ = master.place("n2")
    completeFirst()
    report(Self.before, .lost)
    var late = JobSpec.of(2, id: "late")
    late.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    late.templates[0].outputs = ["*"]
    master.submit(late)
    completeElsewhere(2, writing: ["bad"])
    completeElsewhere(3, writing: ["good"])
    for (task, path) in [(4, "bad"), (5, "good")] {
      var reader = JobSpec.of(1, id: path)
      reader.templates[0].inputs = ["late:\(path)"]
      master.submit(reader)
      completeElsewhere(task)
    }
    var last = JobSpec.of(1, id: "last")
    last.externalDependencies = [ExternalDependency(entry: 0, job: "bad")]
    master.submit(last)
    completeElsewhere(6)
    report(Self.cut)
    #expect((2...6).map(master.state) == [.failed, .succeeded, .failed, .succeeded, .failed])
    try check()
  }

  @Test mutating func `in an unfinished job, a dependent that completed before the loss keeps its result`()
    throws
  {
    _ = master.place("n2")
    master.submit(.of(4, edges: [[], [0], [1], [0, 2]]))
    offer()
    end(1)
    completeElsewhere(2)
    report(Self.before, .lost)
    for task in [3, 4] { completeElsewhere(task) }
    report(Self.cut)
    #expect((1...4).map(master.state) == [.succeeded, .succeeded, .succeeded, .failed])
    try check()
  }

  @Test mutating func `a new leader waits for the node, too`() throws {
    completeFirst()
    submitDependent(isHeld: true)
    master = MasterStory(after: master.entries)
    master.connect("other", on: 2, incarnation: 8)
    _ = master.place("n2", rack: "other")
    master.order(.release, "second")
    master.offer(.cores(100, memory: 64), on: 2)
    #expect(master.state(2) == .queued)
    var registration = RackReport()
    registration.nodes = [Self.status(Self.cut)]
    master.connect(registering: registration)
    #expect(master.reason(2) == .dataMissing && master.launches.isEmpty)
    try check()
  }
}
