import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

// Resumed jobs, archived jobs and frameworks.
extension PowerCutTests {
  /// Submits the job `next`, which reuses some tasks of another one.
  private mutating func resume(_ job: JobID, as spec: JobSpec, reusing count: Int) throws {
    master.turn(.copiesWanted(master.request(), .job(job)))
    var copies: [JobCopy] = []
    for case .copied(_, let found) in master.sent { copies = found }
    var resumed = spec
    resumed.files = try ResumePlan(spec, resuming: try #require(copies.first), rerun: []).files
    resumed.files.id = JobID("next")
    #expect(resumed.files.reusedCount == count)
    master.submit(resumed)
  }

  @Test(arguments: [NodeStatus.Liveness.up, .suspect, .lost])
  mutating func `a reused task is marked with the task that ran`(state: NodeStatus.Liveness) throws {
    _ = master.place("n2")
    completeFirst()
    report(Self.before, state)
    try resume("first", as: .of(2, id: "next", edges: [[], [0]]), reusing: 1)
    if state == .lost { completeElsewhere(3) } else { offer() }
    #expect((master.state(3) == .queued) == (state == .suspect))
    try check()
    report(Self.cut)
    if state == .up { master.report { [returned = master.named(3)] in $0.returned = [returned] } }
    #expect(try view("next").isHitByPowerCut && master.reason(3) == .dataMissing)
    try check()
  }

  @Test mutating func `a revoked result also fails in the job that reuses it`() throws {
    _ = master.place("n2")
    completeFirst()
    report(Self.before, .lost)
    submitDependent("late")
    completeElsewhere(2)
    var spec = JobSpec.of(2, id: "next", edges: [[], [0]])
    spec.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    try resume("late", as: spec, reusing: 1)
    completeElsewhere(4)
    report(Self.cut)
    #expect((1...4).map(master.state) == [.succeeded, .failed, .failed, .failed])
    try check()
  }

  @Test mutating func `dependents of a lost node's tasks stay out of the archive`() throws {
    var settings = MasterCore.Settings.prompt
    settings.finishedMax = FinishedJobs(jobs: 0, tasks: 0, bytes: 0)
    master = MasterStory(settings: settings)
    master.connect()
    for node in ["n1", "n2"] { _ = master.place(node) }
    func submit(_ id: String, after target: JobID? = nil, to master: inout MasterStory) {
      var spec = JobSpec.of(1, id: id)
      spec.externalDependencies = target.map { [ExternalDependency(entry: 0, job: $0)] } ?? []
      master.submit(spec)
      for case .lookUp(let number, _) in master.sent { master.turn(.lookedUp(number, .success([]))) }
    }
    report(Self.before)
    submit("first", to: &master)
    offer()
    end(1)
    report(Self.before, .lost)
    submit("late", after: "first", to: &master)
    submit("later", after: "late", to: &master)
    submit("unrelated", to: &master)
    for task in 2...4 { completeElsewhere(task) }
    master.offer(.cores(0), largest: .cores(100, memory: 64))
    for _ in 0..<3 {
      master.time += 1_000
      master.turn(.archived(isStored: true))
    }
    #expect(master.core.state.jobs.jobs.map(\.spec.id.text) == ["first", "late", "later"])
    report(Self.cut)
    #expect([2, 3].map(master.state) == [.failed, .failed])
  }

  @Test(arguments: ["first", "other"])
  mutating func `the dependencies of a job stay while a lost node can fail it`(dependency: String) throws {
    _ = master.place("n2")
    completeFirst()
    report(Self.before, .lost)
    master.submit(.of(1, id: "other"))
    completeElsewhere(2)
    var late = JobSpec.of(1, id: "late")
    late.externalDependencies = ["first", "other"].map { ExternalDependency(entry: 0, job: $0) }
    master.submit(late)
    completeElsewhere(3)
    #expect(isKeptForLostNode(dependency))
    report(Self.cut)
    #expect(master.reason(3) == .dataMissing)
    try check()
  }

  @Test mutating func `the dependencies of a workflow stay while a lost node can fail its later tasks`()
    throws
  {
    _ = master.place("n2")
    master.submit(.of(1, id: "other"))
    var workflow = JobSpec.of(2, id: "workflow", edges: [[], [0]])
    workflow.externalDependencies = [ExternalDependency(entry: 1, job: "other")]
    master.submit(workflow)
    offer()
    end(2)
    report(Self.before, .lost)
    for task in [1, 3] { completeElsewhere(task) }
    #expect(isKeptForLostNode("other"))
    report(Self.cut)
    #expect(master.reason(3) == .dataMissing)
  }

  @Test mutating func `a lost node keeps no job that nothing has used`() {
    completeFirst()
    report(Self.before, .lost)
    #expect(!isKeptForLostNode("first") && master.core.state.jobs.jobs.isEmpty)
  }

  /// Tries to forget a job. The runtime asks before, so that it deletes no files in vain.
  private mutating func isKeptForLostNode(_ job: String) -> Bool {
    master.turn(.copiesWanted(master.request(), .dependent(needing: [JobID(job)])))
    var users: [JobCopy] = []
    for case .copied(_, let found) in master.sent { users = found }
    master.order(.forget, job)
    var message = ""
    for case .obeyed(_, .failure(let refusal)) in master.sent { message = refusal.message }
    #expect(message.contains("lost node") == !users.isEmpty)
    return !users.isEmpty
  }

  @Test mutating func `a framework's reader loses its outputs, and its dependents fail`() throws {
    _ = master.place("n2")
    completeFirst()
    report(Self.before, .lost)
    var late = JobSpec.of(1, id: "late")
    late.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    late.templates[0].outputs = ["*"]
    master.submit(late)
    completeElsewhere(2, writing: ["bad"])
    master.subscribe("f", on: 9)
    master.demand(1, of: .cores(1), on: 9)
    var offers = master.offered(on: 9)
    offer()
    offers += master.offered(on: 9)
    var reader = JobSpec.of(1, id: "f")
    reader.addition = "a"
    reader.templates[0].inputs = ["late:bad"]
    reader.templates[0].outputs = ["*"]
    master.say(.accept(offers.map(\.id), reader, hasRoom: true), on: 9)
    completeElsewhere(3, writing: ["worse"])
    var last = JobSpec.of(1, id: "last")
    last.templates[0].inputs = ["f:worse"]
    master.submit(last)
    completeElsewhere(4)
    report(Self.cut)
    #expect((2...4).map(master.state) == [.failed, .succeeded, .failed])
    #expect(master.sent.contains(.resultsDoubted(firstTask: "f/t0", count: 1, node: "n1")))
    var withdrawn: [DataName] = []
    for case .order(_, let commands) in master.commands { withdrawn += commands.data.withdrawn }
    #expect(withdrawn.map(\.path) == ["worse"])
    try check()
  }
}
