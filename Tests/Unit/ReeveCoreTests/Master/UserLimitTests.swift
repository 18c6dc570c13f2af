import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: limits of users") struct UserLimitTests {
  var master = MasterStory()

  init() {
    master.connect()
    for user in ["ada", "bob", "eve"] { master.turn(.callerSeen(Caller(user: user, access: .user))) }
  }

  private mutating func submit(
    _ count: Int,
    of user: String,
    cores: Int = 1,
    priority: Int32 = 0,
    isExclusive: Bool = false
  ) {
    var spec = JobSpec.of(count, id: "\(user)\(priority)", cores: cores, priority: priority)
    spec.user = user
    spec.templates[0].placement.isExclusive = isExclusive
    master.submit(spec)
  }

  private mutating func limitEve(cpus: Int64) {
    var change = UserChange(name: "eve")
    change.limits.resources = ResourceQuota(Resources(cpuMillis: cpus * 1_000, memory: .max, disk: .max))
    master.order(.user(change))
  }

  private mutating func addFrameworksOfEve() -> [SessionNumber] {
    let sessions = [SessionNumber(11), SessionNumber(12), SessionNumber(13)]
    for session in sessions {
      var info = FrameworkInfo(id: JobID("f\(session.rawValue)"))
      info.user = "eve"
      master.turn(.frameworkSubscribed(session, info))
      master.demand(100, of: .cores(1), on: session)
    }
    return sessions
  }

  private var launched: [Int] { master.launches.map(\.task).sorted() }

  @Test(arguments: QueueOrder.allCases)
  mutating func `a user at the limit doesn't block others`(order: QueueOrder) {
    master.order(.policy(PolicySetting(order, backfills: true)))
    submit(10, of: "eve")
    submit(3, of: "bob")
    limitEve(cpus: 2)
    master.offer(.cores(20))
    #expect(launched == [1, 2, 11, 12, 13])
    #expect(master.core.violations().isEmpty)
  }

  @Test mutating func `a priority orders own tasks, but doesn't pass other users`() {
    submit(10, of: "eve", priority: 5)
    submit(10, of: "eve", priority: 900)
    submit(10, of: "bob")
    master.offer(.cores(4))
    #expect(launched == [11, 12, 21, 22])
  }

  @Test mutating func `an operator keeps priorities when an own task submits`() {
    submit(10, of: "bob")
    submit(10, of: "root", priority: 1)
    master.turn(.callerSeen(Caller(user: "root", access: .user)))
    master.offer(.cores(2))
    #expect(launched == [11, 12])
  }

  @Test
  mutating func `the files of the first user's job don't have its ID, which a shared directory may have`() {
    submit(1, of: "eve")
    #expect(master.core.state.jobs.jobs.map { $0.spec.fileID.isFileID } == [true])
  }

  @Test mutating func `small tasks leave the limit to an urgent one`() {
    limitEve(cpus: 2)
    submit(1, of: "eve")
    master.offer(.cores(20))
    submit(1, of: "eve", cores: 2, priority: 9)
    submit(5, of: "eve", priority: 1)
    #expect(launched == [1])
  }

  @Test mutating func `frameworks add nothing to a user's share`() {
    let sessions = addFrameworksOfEve()
    for user in ["eve", "ada", "bob"] { submit(100, of: user) }
    master.offer(.cores(30))
    let offered = sessions.flatMap { master.offered(on: $0) }.reduce(0) { $0 + $1.count }
    #expect(offered > 0 && offered + launched.count == 30)
    #expect(launched.filter { $0 > 100 }.count == 20)
  }

  @Test mutating func `offers count towards the limit, and a lower one rescinds them`() {
    limitEve(cpus: 6)
    let sessions = addFrameworksOfEve()
    master.offer(.cores(30))
    #expect(sessions.flatMap { master.offered(on: $0) }.map(\.count) == [2, 2, 2])
    submit(5, of: "eve")
    limitEve(cpus: 4)
    #expect(sessions.flatMap { master.rescinded(on: $0) }.count == 1)
    #expect(launched.isEmpty)
  }

  @Test mutating func `an exclusive task counts as its whole node`() {
    master.connect("s", on: SessionNumber(2), incarnation: 8)
    master.offer(.cores(8))
    master.offer(.cores(8), on: SessionNumber(2))
    limitEve(cpus: 10)
    submit(2, of: "eve", isExclusive: true)
    submit(5, of: "eve", priority: 1)
    #expect(launched == [1, 3, 4])
  }

  @Test mutating func `an exclusive node counts as usage`() {
    let node = master.place("n1")
    master.report { $0.nodes = [NodeStatus(number: node, name: "n1", state: .up, total: .cores(8))] }
    master.offer(.cores(8))
    submit(1, of: "eve", isExclusive: true)
    var end = master.end(1)
    end.started = WallTime(microseconds: 5_000_000)
    end.ended = WallTime(microseconds: 15_000_000)
    master.report { $0.ends = [end] }
    var sum = UsageSum()
    for series in master.core.state.ledger.series { for period in series.periods { sum.add(period.total) } }
    #expect((sum.requested.cpu / sum.seconds).rounded() == 8)
  }

  @Test mutating func `growth and holds are part of a snapshot`() throws {
    _ = master.place("n1")
    master.offer(.cores(8))
    limitEve(cpus: 3)
    submit(1, of: "eve")
    let growth = AccessRequest.admitResize(TaskNumber(1), master.attempt(1), .cores(3), node: "n1")
    master.turn(.accessRequested(master.request(), growth))
    submit(3, of: "eve", priority: 1)
    master.turn(.ordered(master.request(), .hold, [TaskSelector(job: "eve1", task: "t0")], by: "root"))
    #expect(launched == [1])
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .none) { try restoration.restore($0) }
    let restored = try restoration.finish().state
    #expect(restored == master.core.state)
    let end = master.end(1)
    master.report { $0.ends = [end] }
    #expect(launched == [1, 3, 4])
  }
}
