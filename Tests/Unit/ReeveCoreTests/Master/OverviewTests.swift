import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: cluster overview and lists of jobs") struct OverviewTests {
  private var master = MasterStory()

  private mutating func overview() -> ClusterOverview {
    master.turn(.asked(master.request(), .overview))
    guard case .answered(_, .overview(let overview))? = master.sent.first else { return ClusterOverview() }
    return overview
  }

  @Test mutating func `the overview counts nodes, jobs, tasks and ended attempts`() {
    #expect(overview().nodes == 0)
    master.connect()
    _ = master.place("n1")
    master.submit(.of(3))
    master.offer(Resources(cpuMillis: 2_000))
    master.report { [start = master.start(1), end = master.end(2, .exitCode)] in
      $0.started = [start]
      // The start of this task was never reported.
      $0.ends = [end]
      $0.ends[0].started = WallTime(microseconds: 8)
    }
    let now = overview()
    #expect((now.nodes, now.racks, now.racksConnected, now.frameworks) == (1, 1, 1, 0))
    #expect((now.jobs, now.openJobs, now.tasks.total) == (1, 1, 3))
    #expect((now.tasks[.running], now.tasks[.failed]) == (1, 1))
    #expect((now.tally.started, now.tally.ended[.exitCode], now.tally.ended.total) == (2, 1, 1))
    #expect(now.tally.waits.counts.reduce(0, +) == 2)
    #expect(now.tally.assigned >= 2)
    master.order(.cancel, "j")
    for task in [1, 3] where !master.state(task).isTerminal {
      master.report { [end = master.end(task, .cancelled)] in $0.ends = [end] }
    }
    #expect((overview().openJobs, overview().tasks.unfinished) == (0, 0))
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a task that a user retries adds no second wait`() {
    master.connect()
    _ = master.place("n1")
    master.submit(.of(1))
    for _ in 1...2 {
      master.offer(Resources(cpuMillis: 1_000))
      master.report { [start = master.start(1)] in $0.started = [start] }
      master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
      master.order(.retry(alsoCancelled: false), "j")
    }
    let tally = overview().tally
    #expect(tally.started == 2)
    #expect(tally.waits.counts.reduce(0, +) == 1)
  }

  @Test(arguments: [false, true])
  mutating func `an attempt that returns with its node counts as started once`(isStartReported: Bool) {
    master.connect()
    let node = master.place("n1")
    master.submit(.of(1))
    master.offer(Resources(cpuMillis: 1_000))
    let start = master.start(1)
    if isStartReported { master.report { $0.started = [start] } }
    master.report { [lost = master.lost(1)] in
      $0.nodes = [NodeStatus(number: node, name: "n1", state: .lost)]
      $0.lost = [lost]
    }
    master.report {
      $0.nodes = [NodeStatus(number: node, name: "n1", state: .up)]
      $0.started = [start]
    }
    #expect(master.entries.contains(.resumed([start])))
    let tally = overview().tally
    #expect(tally.started == 1)
    #expect(tally.waits.counts.reduce(0, +) == 1)
  }

  @Test mutating func `tasks are listed by node`() {
    master.connect()
    let node = master.place("n1")
    _ = master.place("n2")
    master.submit(.of(3))
    master.offer(Resources(cpuMillis: 3_000))
    master.report { [start = master.start(2, on: node)] in $0.started = [start] }
    func names(on node: String) -> [String]? {
      master.turn(
        .asked(master.request(), .tasks(Query.TaskFilter(selector: TaskSelector(job: ""), node: node)))
      )
      guard case .answered(_, .tasks(let views, _))? = master.sent.first else { return nil }
      return views.map(\.name)
    }
    #expect(names(on: "n1") == ["t1"])
    #expect(names(on: "n2") == [])
    #expect(names(on: "n3") == nil)
  }

  @Test mutating func `jobs are listed by state, label and reason`() {
    for id in ["a", "b"] {
      var spec = JobSpec.of(1, id: id)
      spec.labels = [TaskTemplate.Variable(name: "team", value: id)]
      master.submit(spec)
    }
    master.order(.cancel, "a")
    func ids(_ filter: Query.JobFilter) -> [String] {
      master.turn(.asked(master.request(), .jobs(filter)))
      guard case .answered(_, .jobs(let jobs, _))? = master.sent.first else { return [] }
      return jobs.map(\.id.text)
    }
    #expect(ids(Query.JobFilter(state: "cancelled")) == ["a"])
    #expect(ids(Query.JobFilter(label: TaskTemplate.Variable(name: "team", value: "b"))) == ["b"])
    #expect(ids(Query.JobFilter()) == ["b", "a"])
    var filter = Query.JobFilter()
    filter.reasons = [FailureReasons(.cancelled), FailureReasons(.driverFailed)]
    #expect(ids(filter) == ["a"])
  }

  @Test mutating func `jobs are copied by ID and by task number`() {
    for id in ["a", "b", "c"] { master.submit(.of(2, id: id)) }
    func ids(_ wanted: JobCopy.Selection) -> [String] {
      master.turn(.copiesWanted(master.request(), wanted))
      guard case .copied(_, let copies)? = master.sent.first else { return [] }
      return copies.map(\.spec.id.text)
    }
    #expect(ids(.job(JobID("b"))) == ["b"])
    #expect(ids(.job(JobID("d"))) == [])
    #expect(ids(.after(TaskNumber(0), limit: 2)) == ["a", "b"])
    #expect(ids(.after(TaskNumber(2), limit: 9)) == ["b", "c"])
    #expect(ids(.after(TaskNumber(6), limit: 9)) == [])
  }
}
