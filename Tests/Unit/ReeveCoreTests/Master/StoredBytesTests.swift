import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the memory of users") struct StoredBytesTests {
  var master = MasterStory()
  /// Whether each job is an array and one more task.
  var submitsArrays = false

  init() {
    master.connect()
    _ = master.place("n")
    limit(100_000)
  }

  private mutating func limit(_ bytes: Int64) {
    var change = UserChange(name: UserRecord.defaultName)
    change.limits.storedBytes = bytes
    master.order(.user(change))
  }

  /// - Returns: `nil` if the job is accepted.
  @discardableResult private mutating func submit(
    _ id: String,
    of user: String = "eve",
    bytes: Int = 60_000,
    after target: String? = nil,
    _ kind: DependencyKind = DependencyKind(.ended)
  ) -> Refusal.Code? {
    var spec = JobSpec.of(submitsArrays ? 2 : 1, id: id)
    spec.user = user
    spec.isHeld = true
    spec.templates[0].command.append(String(repeating: "x", count: bytes))
    if submitsArrays { spec.arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 1, count: 2)])] }
    if let target { spec.externalDependencies = [ExternalDependency(entry: 0, job: JobID(target), kind)] }
    master.time += 1_000
    master.submit(spec)
    for case .lookUp(let number, _) in master.sent { master.turn(.lookedUp(number, .success([]))) }
    for case .submitted(_, .failure(let refusal)) in master.sent { return refusal.code }
    return nil
  }

  @Test mutating func `a finished job counts until it is archived`() {
    submit("a")
    #expect(submit("b") == .denied)
    master.order(.cancel, "a")
    #expect(submit("b") == .rateLimited)
    master.turn(.archived(isStored: true))
    #expect(submit("b") == nil)
  }

  @Test(arguments: ["eve", "bob"])
  mutating func `a finished job counts against the user that needs more than its outcome`(owner: String) {
    report(PowerCutTests.before)
    submit("a", of: owner)
    #expect(submit("waiting", bytes: 0, after: "\(owner)@a") == nil)
    master.order(.release, "a")
    master.offer(.cores(4))
    var end = master.end(1, .none)
    end.epoch = PowerCutTests.before.unsynced.lowerBound
    master.report { [end] in $0.ends = [end] }
    // The master pauses between its reviews of finished jobs.
    master.time += 1_000
    report(PowerCutTests.cut)
    #expect(submit("b") == .denied)
    #expect(submit("c", of: "bob") == nil)
    #expect(master.core.violations().isEmpty)
  }

  private mutating func report(_ writes: NodeWrites) {
    var status = NodeStatus(number: 1, name: "n", state: .up, total: .cores(4))
    status.writes = writes
    master.report { [status] in $0.nodes = [status] }
  }

  @Test(arguments: [DependencyKind(.ended), DependencyKind(.ended, isEach: true)])
  mutating func `a finished job leaves although another one depends on it`(kind: DependencyKind) {
    submitsArrays = kind.isEach
    submit("a")
    #expect(submit("waiting", bytes: 0, after: "eve@a", kind) == nil)
    master.order(.cancel, "a")
    master.turn(.archived(isStored: true))
    #expect(submit("b") == nil)
    #expect(master.core.violations().isEmpty)
  }

  @Test mutating func `a framework gets no offers until the finished jobs of its user are archived`() {
    let session = SessionNumber(9)
    var info = FrameworkInfo(id: JobID("f"), role: "", failover: .seconds(60))
    info.user = "eve"
    master.offer(.cores(4))
    submit("a", bytes: 80_000)
    master.order(.cancel, "a")
    master.turn(.frameworkSubscribed(session, info))
    master.demand(1, of: .cores(1), on: session)
    #expect(master.reply == .success(1) && master.offered(on: session).isEmpty)
    master.turn(.archived(isStored: true))
    #expect(master.offered(on: session).count == 1)
  }

  @Test mutating func `each new size of a task counts`() {
    submit("a")
    for step in 1...100 { master.order(.resize(ResourceChange(time: .to(Int64(step) * 60_000_000))), "a") }
    #expect((10...30).contains(master.core.state.nextTemplate.index))
  }

  @Test mutating func `a user far above the limit gets no retry`() {
    var spec = JobSpec.of(2)
    spec.templates[0].retry.limit = 1
    master.submit(spec)
    master.offer(.cores(2))
    let ends = [master.end(1, .exitCode), master.end(2, .exitCode)]
    master.report { $0.ends = [ends[0]] }
    limit(1_000)
    master.report { $0.ends = [ends[1]] }
    #expect(!master.state(1).isTerminal && master.state(2) == .failed)
  }

  @Test mutating func `the files of results in one report count together`() {
    master.submit(.of(2))
    master.offer(.cores(2))
    let folder = String(repeating: "a", count: 200)
    var ends = [master.end(1), master.end(2)]
    for i in ends.indices {
      let files = (1...600).map {
        WrittenFile(path: "\(folder)/\(i)/\($0)", origin: ends[i].attempt, digest: 1)
      }
      ends[i].detail = TaskEnd.Detail()
      ends[i].detail?.outputs.set(files: files)
    }
    master.report { $0.ends = ends }
    #expect(master.state(1) == .succeeded && master.state(2) == .failed)
  }

  @Test mutating func `racks forget the shapes of removed jobs, and the numbers are reused`() {
    var settings = MasterCore.Settings.prompt
    settings.idleShapeBytesMax = 0
    settings.finishedMax.jobs = 0
    master = MasterStory(settings: settings)
    master.connect()
    _ = master.place("n")
    master.submit(.of(1, id: "a"))
    master.offer(.cores(4))
    let end = master.end(1)
    master.report { $0.ends = [end] }
    // Until its next offer, the rack is charged with the shape.
    master.offer(.cores(4))
    master.turn(.archived(isStored: true))
    var dropped: [ShapeNumber] = []
    for case .order(_, let commands) in master.commands { dropped += commands.droppedShapes }
    #expect(dropped == [ShapeNumber(0)])
    master.submit(.of(1, id: "", cores: 2))
    let defined = master.definedShapes.values.first?.last
    #expect(defined?.number == ShapeNumber(0) && defined?.shape.resources.cpuMillis == 2_000)
  }
}
