import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: archived jobs") struct ArchivingTests {
  var master = Self.story(keeping: FinishedJobs(jobs: 0, tasks: 0, bytes: 0))
  var rows: [JobNumber: ArchiveRow] = [:]
  var isComplete = true

  private static func story(keeping limit: FinishedJobs) -> MasterStory {
    var settings = MasterCore.Settings.prompt
    settings.finishedMax = limit
    return MasterStory(settings: settings)
  }

  private var ids: [String] { master.core.state.jobs.jobs.map { $0.spec.id.text } }

  private var refusal: String {
    for case .obeyed(_, .failure(let refusal)) in master.sent { return refusal.message }
    return ""
  }

  /// Stores the rows of the last turn.
  private mutating func store() {
    for case .archive(let batch) in master.sent { for row in batch { rows[row.job.number] = row } }
  }

  /// Completes all moves that are due.
  private mutating func move() {
    for _ in 0..<3 {
      store()
      master.time += 60_000
      master.turn(.archived(isStored: true))
    }
  }

  /// The archive's answer to the look-up of the last turn.
  private var lookupAnswer: MasterEvent? {
    for case .lookUp(let number, let keys) in master.sent {
      let matches = rows.values.filter { row in
        keys.contains(.number(row.job.number)) || row.names.contains { keys.contains(.name($0)) }
      }
      return .lookedUp(number, .success(matches.map { $0.job }), isComplete: isComplete)
    }
    return nil
  }

  private mutating func lookUp() { while let event = lookupAnswer { master.turn(event) } }

  private mutating func submit(_ id: String, tasks: Int = 1, after target: String? = nil) {
    var spec = JobSpec.of(tasks, id: id)
    spec.externalDependencies = target.map { [ExternalDependency(entry: 0, job: JobID($0), task: "")] } ?? []
    master.submit(spec)
    lookUp()
    store()
  }

  private mutating func order(_ command: OperatorCommand, _ id: String) {
    master.order(command, id)
    lookUp()
    store()
  }

  private mutating func finish(_ id: String, tasks: Int = 1) {
    submit(id, tasks: tasks)
    order(.cancel, id)
    move()
  }

  private mutating func ask(_ query: Query) -> Answer? {
    master.turn(.asked(master.request(), query))
    lookUp()
    for case .answered(_, let answer) in master.sent { return answer }
    return nil
  }

  @Test mutating func `the oldest jobs move, a huge one moves alone, and a full store moves more`() {
    master = Self.story(keeping: FinishedJobs(jobs: 2, tasks: 10, bytes: 1 << 20))
    submit("waiting")
    for id in ["a", "b", "c"] { finish(id) }
    finish("huge", tasks: 11)
    #expect(ids == ["waiting", "b", "c"])
    master.turn(.diskChanged(isLow: true))
    move()
    #expect(ids == ["waiting"])
    #expect(master.core.state.jobs.nextTask == TaskNumber(16))
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `an incomplete archive rejects only the IDs that it lacks`() {
    for id in ["lost", "kept"] { finish(id) }
    rows = rows.filter { $0.value.progress.id == "kept" }
    isComplete = false
    submit("lost")
    submit("", after: "lost")
    order(.cancel, "lost")
    #expect(ids.isEmpty && refusal.contains("can't tell whether"))
    submit("", after: "kept")
    #expect(ids.count == 2)
  }

  @Test mutating func `on a full disk, a job is forgotten without coming back`() {
    finish("a")
    master.turn(.diskChanged(isLow: true))
    order(.forget, "a")
    #expect(refusal.isEmpty && master.replayed == master.core.state)
    order(.forget, "a")
    #expect(refusal.contains("not found"))
  }

  @Test mutating func `jobs that end one by one move in batches`() {
    master = Self.story(keeping: FinishedJobs(jobs: 63, tasks: 100, bytes: 1 << 20))
    for number in 1...64 { finish("j\(number)") }
    #expect(ids.first == "j5")
    for number in 65...67 { finish("j\(number)") }
    #expect(ids.first == "j5")
  }

  @Test mutating func `definitions have a limit of their own`() {
    master = Self.story(keeping: FinishedJobs(jobs: 9, tasks: 9, bytes: 5_000))
    for id in ["a", "b"] { finish(id) }
    #expect(ids == ["b"])
  }

  @Test mutating func `queries get the same answers after the move, and bring nothing back`() {
    submit("a", tasks: 3)
    order(.cancel, "a")
    let queries: [Query] = [
      .jobs(Query.JobFilter(job: JobID("a"))), .explain(TaskSelector(job: JobID("a"), task: "t1")),
      .tasks(Query.TaskFilter(selector: TaskSelector(job: JobID("a")), details: true)),
    ]
    let before = queries.map { ask($0) }
    move()
    let after = queries.map { ask($0) }
    #expect(after == before)
    #expect(ids.isEmpty)
  }

  @Test(arguments: [true, false]) mutating func `a job stays after a retry or a failed write`(isStored: Bool)
  {
    submit("a")
    master.time += 60_000
    order(.cancel, "a")
    #expect(rows.count == 1)
    if isStored { order(.retry(alsoCancelled: true), "a") }
    master.turn(.archived(isStored: isStored))
    #expect(ids == ["a"])
  }

  @Test mutating func `a look-up from before a move is repeated`() throws {
    finish("old")
    master.submit(.of(1, id: "a"))
    let late = try #require(lookupAnswer)
    finish("a")
    master.turn(late)
    lookUp()
    #expect(master.core.state.jobs.next == JobNumber(3))
    #expect(ids == ["a"])
  }

  @Test mutating func `a retry brings back the dependencies, which leave again after their end`() {
    finish("a")
    submit("b", after: "a")
    move()
    #expect(ids.isEmpty)
    order(.retry(alsoCancelled: true), "b")
    #expect(ids == ["a", "b"])
    master.order(.retry(alsoCancelled: true), "a", "b")
    master.connect()
    _ = master.place("n")
    master.offer(.cores(10, memory: 64))
    master.report { [end = master.end(1)] in $0.ends = [end] }
    move()
    #expect(ids == ["b"])
    order(.forget, "a")
    #expect(refusal.isEmpty && master.core.violations().isEmpty)
  }

  @Test mutating func `a forgotten job frees its ID, but not its files or its dependents`() {
    finish("a")
    submit("b", after: "a")
    move()
    order(.forget, "a")
    submit("a", tasks: 2)
    #expect(master.core.state.jobs.jobs.map { $0.spec.fileID.isFileID } == [true])
    order(.retry(alsoCancelled: true), "b")
    #expect(refusal.contains("was forgotten or has expired"))
  }

  @Test mutating func `a resumed job moves and returns together with its successor`() throws {
    master.connect()
    _ = master.place("n")
    submit("flow", tasks: 2)
    master.offer(.cores(10, memory: 64))
    master.report { [ends = [master.end(1), master.end(2, .exitCode)]] in $0.ends = ends }
    store()
    master.offer(.cores(0), largest: .cores(10, memory: 64))
    move()
    master.turn(.copiesWanted(master.request(), .job(JobID("flow"))))
    lookUp()
    var spec = JobSpec.of(2, id: "flow")
    var copies = [JobCopy]()
    for case .copied(_, let found) in master.sent { copies = found }
    var plan = try ResumePlan(spec, resuming: try #require(copies.first), rerun: [])
    plan.check(ResumePlan.Evidence())
    spec.files = plan.files
    spec.files.id = JobID("second")
    master.submit(spec)
    lookUp()
    move()
    #expect(ids == ["1", "flow"])
    order(.cancel, "flow")
    move()
    #expect(ids.isEmpty)
    order(.retry(alsoCancelled: false), "1")
    #expect(refusal.contains("reuses its results"))
  }

  @Test(.slow) mutating func `racks drop old templates, and get those that are still needed again`() {
    master.connect()
    _ = master.place("n")
    var spec = JobSpec.of(2_050)
    spec.templates = Array(repeating: spec.templates[0], count: 2_049)
    spec.taskTemplates = Array(0..<2_049) + [0]
    master.submit(spec)
    master.offer(.cores(2_049))
    master.offer(.cores(1), largest: .cores(2_049))
    var carried: [TemplateNumber] = []
    for case .order(_, let commands) in master.commands where commands.dropsTemplates {
      carried += commands.launches.newTemplates.map { $0.number }
    }
    #expect(carried == [TemplateNumber(0)])
  }
}
