import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: details of tasks") struct TaskDetailsTests {
  private var master = MasterStory()

  private mutating func begin(_ spec: JobSpec) {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    offer()
  }

  private mutating func offer() { master.offer(.cores(100, memory: 64)) }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none, rows: String? = nil) {
    var end = master.end(task, reason)
    if let rows { end.detail = TaskEnd.Detail(outputs: .of(("rows", rows))) }
    master.report { [end] in $0.ends = [end] }
    offer()
  }

  private mutating func details(_ task: String, of job: String = "j") -> TaskView.Details? {
    let filter = Query.TaskFilter(selector: TaskSelector(job: job, task: task), details: true)
    master.turn(.asked(master.request(), .tasks(filter)))
    guard case .answered(_, .tasks(let views, _))? = master.sent.first else { return nil }
    return views.first?.details
  }

  private mutating func progress(_ job: String = "j") -> JobProgress? {
    master.turn(.asked(master.request(), .jobs(Query.JobFilter(job: JobID(job), all: true))))
    guard case .answered(_, .jobs(let jobs, _))? = master.sent.first else { return nil }
    return jobs.first
  }

  private static func array(_ entry: UInt32, _ count: UInt32, values: [String] = []) -> TaskArray {
    TaskArray(entry: entry, runs: [.init(first: 0, count: count)], values: PackedStrings(values))
  }

  @Test mutating func `a command has its values in place of the placeholders`() {
    var spec = JobSpec.of(1)
    spec.append(name: "use", template: 0, arguments: ["%{value}", "%{index}", "%{t0.rows}%"], after: [0])
    spec.arrays = [Self.array(1, 2, values: ["a b", "%{job}"])]
    spec.templates[0].environment = [TaskTemplate.Variable(name: "TRY", value: "%{job}/%{attempt}")]
    begin(spec)
    #expect(details("use.1")?.command == ["run", "%{job}", "1", "%{t0.rows}%"])
    #expect(details("use.1")?.environment.first?.value == "j/%{attempt}")
    end(1, rows: "1042")
    #expect(details("use.0")?.command == ["run", "a b", "0", "1042%"])
    #expect(details("use.0")?.environment.first?.value == "j/\(master.attempt(2))")
    #expect(details("use.0")?.value == "a b")
    #expect(details("t0")?.value == nil)
  }

  @Test mutating func `a task that never ran names the first failure before it`() {
    begin(.of(4, edges: [[], [0], [1], [1, 2]]))
    end(1, .exitCode)
    for task in ["t1", "t2", "t3"] {
      let origin = details(task)?.failedDependency
      #expect(origin?.name == "t0" && origin?.state == .failed && origin?.reason == FailureReason.none)
    }
    #expect(details("t0")?.failedDependency == nil)
    let job = progress()
    #expect(job?.counts[.failed] == 4 && job?.dependencyFailures == 3)
  }

  @Test mutating func `in a task-by-task dependency, each task names its own failure`() {
    var spec = JobSpec.of(2)
    spec.appendDependency(0, DependencyKind(isEach: true))
    spec.arrays = [Self.array(0, 3), Self.array(1, 3)]
    begin(spec)
    end(3, .exitCode)
    end(1, .exitCode)
    let origins = [details("t1.0"), details("t1.1"), details("t1.2")].map { $0?.failedDependency?.name }
    #expect(origins == ["t0.0", nil, "t0.2"])
  }

  @Test mutating func `a cancelled task of another job is named with its job`() {
    master.submit(.of(2, id: "first", edges: [[], [0]]))
    var next = JobSpec.of(1, id: "next")
    next.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    master.submit(next)
    master.order(.cancel, "first/t0")
    let origin = details("t0", of: "next")?.failedDependency
    #expect(origin?.name == "first/t0" && origin?.state == .cancelled && origin?.reason == .cancelled)
    let job = progress("next")
    #expect(job?.counts[.failed] == 1 && job?.dependencyFailures == 1)
  }
}
