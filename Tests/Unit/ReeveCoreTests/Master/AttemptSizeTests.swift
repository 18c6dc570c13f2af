import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the sizes of attempts") struct AttemptSizeTests {
  enum Owner: CaseIterable { case user, role }

  var master = MasterStory()
  private static let gib: Int64 = 1 << 30
  private static let node = Resources(cpuMillis: 8_000, memory: 64 * gib)

  init() {
    master.connect()
    master.turn(.callerSeen(Caller(user: "eve", access: .user)))
    _ = master.place("n1")
    master.offer(Self.node)
  }

  private mutating func limit(_ owner: Owner, cpus: Int64 = 100, gib: Int64 = 1_000) {
    let amounts = Resources(cpuMillis: cpus * 1_000, memory: gib * Self.gib, disk: .max)
    var change = UserChange(name: "eve")
    change.limits.resources = ResourceQuota(amounts)
    master.order(
      owner == .user ? .user(change) : .role(RoleChange(name: Role.batchName, limit: .amounts(amounts)))
    )
  }

  private mutating func submit(_ count: Int = 1, as id: String = "j", cores: Int = 1, maxGiB: Int64? = nil) {
    var spec = JobSpec.of(count, id: id, cores: cores)
    spec.user = "eve"
    spec.templates[0].resources.memory = Self.gib
    spec.templates[0].memoryMax = maxGiB.map { $0 * Self.gib }
    master.submit(spec)
  }

  @discardableResult private mutating func start(_ task: Int) -> TaskStart {
    var start = master.start(task)
    start.started = master.now.wall
    master.report { $0.started = [start] }
    return start
  }

  /// - Returns: the message of the refusal. `nil`: the master has admitted the size.
  @discardableResult private mutating func resize(_ task: Int, cpus: Int64, gib: Int64 = 1) -> String? {
    let size = Resources(cpuMillis: cpus * 1_000, memory: gib * Self.gib)
    let request = AccessRequest.admitResize(TaskNumber(UInt64(task)), master.attempt(task), size, node: "n1")
    master.turn(.accessRequested(master.request(), request))
    for case .accessAnswered(_, .failure(let refusal)) in master.sent { return refusal.message }
    return nil
  }

  private mutating func finish(_ start: TaskStart) {
    var end = master.end(start.task.index, of: start.attempt)
    end.started = start.started
    end.ended = master.now.wall
    master.report { $0.ends = [end] }
  }

  private var launched: [Int] { master.launches.map(\.task) }

  private var cpuSeconds: Double {
    master.core.state.ledger.series.flatMap(\.periods).reduce(0) { $0 + $1.total.requested.cpu }.rounded()
  }

  private func expectEqualSnapshot() throws {
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .none) { try restoration.restore($0) }
    #expect(try restoration.finish().state == master.core.state)
  }

  @Test(arguments: Owner.allCases) mutating func `a task grows only within a limit`(of owner: Owner) {
    limit(owner, cpus: 3)
    submit()
    start(1)
    #expect(resize(1, cpus: 4)?.contains("is limited to 3 CPUs") == true)
    #expect(resize(1, cpus: 3) == nil)
    submit(as: "later")
    #expect(launched == [1])
    resize(1, cpus: 2)
    #expect(launched == [1, 2])
  }

  @Test(arguments: Owner.allCases)
  mutating func `a limit counts the memory to which tasks can grow`(of owner: Owner) throws {
    limit(owner, gib: 10)
    submit(1, as: "plain")
    submit(3, as: "growing", maxGiB: 4)
    #expect(launched == [1, 2, 3])
    let first = start(2)
    limit(owner, gib: 5)
    #expect(resize(2, cpus: 1, gib: 4) == nil)
    #expect(resize(2, cpus: 1, gib: 5) != nil)
    try expectEqualSnapshot()
    limit(owner, gib: 9)
    #expect(launched == [1, 2, 3])
    finish(first)
    #expect(launched == [1, 2, 3, 4])
  }

  @Test mutating func `usage counts each size for its time`() {
    submit()
    let attempt = start(1)
    for (cpus, seconds) in [(1, 5), (8, 10), (2, 1)] as [(Int64, Int64)] {
      resize(1, cpus: cpus)
      master.time += seconds * 1_000
    }
    finish(attempt)
    #expect(cpuSeconds == 5 + 80 + 2)
  }

  @Test mutating func `a lost attempt counts with its size, and has it again when it returns`() throws {
    submit()
    let attempt = start(1)
    resize(1, cpus: 4)
    master.order(.hold, "j")
    master.offer(.zero, largest: Self.node)
    master.time += 10_000
    let lost = master.lost(1)
    master.report { $0.lost = [lost] }
    #expect(cpuSeconds == 40)
    try expectEqualSnapshot()
    master.report { $0.started = [attempt] }
    #expect(master.state(1) == .running)
    master.time += 10_000
    finish(attempt)
    #expect(cpuSeconds == 80)
  }

  @Test mutating func `a task doesn't grow into the room of a planned start`() {
    master.order(.policy(PolicySetting(.fcfs, backfills: true)))
    func timedJob(_ id: String, cores: Int, seconds: Int64) -> JobSpec {
      var spec = JobSpec.of(1, id: id, cores: cores)
      spec.templates[0].timeLimit = .seconds(seconds)
      return spec
    }
    submit(2)
    master.submit(timedJob("long", cores: 2, seconds: 60))
    for task in 1...3 { start(task) }
    master.offer(Resources(cpuMillis: 4_000, memory: 62 * Self.gib), largest: Self.node)
    submit(as: "large", cores: 5)
    master.submit(timedJob("passing", cores: 1, seconds: 10))
    start(5)
    #expect(resize(1, cpus: 2)?.contains("reserved for a waiting task") == true)
    #expect(resize(5, cpus: 2) == nil)
  }
}
