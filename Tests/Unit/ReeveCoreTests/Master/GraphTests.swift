import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: dependency graphs") struct GraphTests {
  private var master = MasterStory()

  private mutating func begin(_ spec: JobSpec, room: Int = 100) {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    master.offer(.cores(room, memory: 64), largest: .cores(100, memory: 64))
  }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none) {
    master.report { [end = master.end(task, reason)] in $0.ends = [end] }
  }

  /// Task 1, and three tasks that depend on its success, its failure and its end.
  private static func conditions(id: String = "j") -> JobSpec {
    var spec = JobSpec.of(1, id: id)
    for condition in DependencyKind.Condition.withinJob {
      spec.append(name: "on-\(condition.word)", template: 0, arguments: [], after: [])
      spec.appendDependency(0, DependencyKind(condition))
    }
    return spec
  }

  @Test(arguments: [
    (FailureReason.none, [TaskState.assigned, .skipped, .assigned]),
    (.exitCode, [.failed, .assigned, .assigned]),
    (.cancelled, [.failed, .skipped, .assigned]),
  ])
  mutating func `a dependency is met by the end it names`(_ reason: FailureReason, _ states: [TaskState]) {
    begin(Self.conditions())
    #expect((2...4).map { master.state($0) } == [.blocked, .blocked, .blocked])
    if reason == .cancelled { master.order(.cancel, "j/t0") }
    end(1, reason)
    #expect((2...4).map { master.state($0) } == states)
    #expect(
      (2...4).filter { master.state($0) == .failed }.allSatisfy { master.reason($0) == .dependencyFailed }
    )
    #expect((2...4).filter { master.state($0) == .skipped }.allSatisfy { master.reason($0) == .notNeeded })
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  private static func arrays(_ kind: DependencyKind) -> JobSpec {
    var spec = JobSpec.of(1)
    spec.append(name: "next", template: 0, arguments: [], after: [])
    spec.appendDependency(0, kind)
    let run = TaskArray.IndexRun(first: 0, count: 3)
    spec.arrays = [TaskArray(entry: 0, runs: [run]), TaskArray(entry: 1, runs: [run])]
    return spec
  }

  @Test mutating func `an array waits for all tasks of another array`() {
    begin(Self.arrays(DependencyKind()))
    end(1)
    end(3)
    #expect((4...6).allSatisfy { master.state($0) == .blocked })
    end(2)
    #expect((4...6).allSatisfy { master.state($0) == .assigned })
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `one failure in an array fails all tasks that wait for the whole array`() {
    begin(Self.arrays(DependencyKind()))
    end(2, .exitCode)
    #expect((4...6).allSatisfy { master.state($0) == .failed && master.reason($0) == .dependencyFailed })
    #expect(master.state(1) == .assigned)
    #expect(master.core.violations().isEmpty)
  }

  @Test mutating func `an array waits for another task by task`() {
    begin(Self.arrays(DependencyKind(.succeeded, isEach: true)))
    end(2)
    #expect((4...6).map { master.state($0) } == [.blocked, .assigned, .blocked])
    end(1, .exitCode)
    #expect((4...6).map { master.state($0) } == [.failed, .assigned, .blocked])
    end(3)
    #expect((4...6).map { master.state($0) } == [.failed, .assigned, .assigned])
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `a job waits for a task of an earlier job, which may have ended already`() {
    begin(.of(2, id: "first"))
    var next = JobSpec.of(1, id: "next")
    next.externalDependencies = [ExternalDependency(entry: 0, job: "first", task: "t1")]
    master.submit(next)
    #expect(master.state(3) == .blocked)
    end(2)
    #expect(master.state(3) == .assigned)
    next.id = "late"
    master.submit(next)
    #expect(master.state(4) == .assigned)
    next.id = "whole"
    next.externalDependencies = [ExternalDependency(entry: 0, job: "first")]
    master.submit(next)
    #expect(master.state(5) == .blocked)
    end(1, .exitCode)
    #expect(master.state(5) == .failed && master.reason(5) == .dependencyFailed)
    next.id = "too-late"
    master.submit(next)
    #expect(master.state(6) == .failed)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `an unknown dependency is refused`() {
    begin(.of(1, id: "first"))
    var next = JobSpec.of(1, id: "next")
    for (job, task) in [("none", ""), ("first", "none")] {
      next.externalDependencies = [ExternalDependency(entry: 0, job: JobID(job), task: task)]
      master.submit(next)
      guard case .submitted(_, .failure(let refusal)) = master.sent.first else {
        Issue.record("taken: \(master.sent)")
        continue
      }
      #expect(refusal.code == .unknownDependency && refusal.field == "tasks[0].after")
    }
    #expect(master.core.state.jobs.jobs.count == 1)
  }

  @Test mutating func `a job waits for one task of an array by its index`() {
    var first = JobSpec.of(1, id: "first")
    first.arrays = [TaskArray(entry: 0, runs: [.init(first: 5, count: 3)])]
    begin(first)
    var next = JobSpec.of(1, id: "next")
    next.externalDependencies = [ExternalDependency(entry: 0, job: "first.6")]
    master.submit(next)
    #expect(master.state(4) == .blocked)
    end(1)
    #expect(master.state(4) == .blocked)
    end(2)
    #expect(master.state(4) == .assigned)
    next.id = "none"
    next.externalDependencies[0].job = "first.9"
    master.submit(next)
    #expect(master.core.state.jobs.jobs.count == 2)
  }

  // MARK: Skipped tasks

  @Test mutating func `a task that needs the success of a skipped task is skipped too`() {
    var spec = JobSpec.of(1)
    spec.append(name: "alarm", template: 0, arguments: [], after: [])
    spec.appendDependency(0, DependencyKind(.failed))
    spec.append(name: "after-alarm", template: 0, arguments: [], after: [1])
    spec.append(name: "join", template: 0, arguments: [], after: [])
    spec.appendDependency(1, DependencyKind(.ended))
    begin(spec)
    end(1)
    #expect((2...4).map { master.state($0) } == [.skipped, .skipped, .assigned])
    end(4)
    master.turn(.asked(master.request(), .jobs(Query.JobFilter(job: "j"))))
    guard case .answered(_, .jobs(let jobs, _)) = master.sent.first else { return }
    #expect(jobs.map(\.shown) == ["completed"])
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  /// Task 1 and a handler for its failure. With `count` 2, task 2 is independent of both.
  private static func withHandler(count: Int = 1) -> JobSpec {
    var spec = JobSpec.of(count, id: "first")
    spec.append(name: "alarm", template: 0, arguments: [], after: [])
    spec.appendDependency(0, DependencyKind(.failed))
    return spec
  }

  private static func job(_ id: String, after job: JobID) -> JobSpec {
    var spec = JobSpec.of(1, id: id)
    spec.externalDependencies = [ExternalDependency(entry: 0, job: job)]
    return spec
  }

  @Test(arguments: [1, 2])
  mutating func `a job that completes without its failure handler meets a dependency`(_ count: Int) {
    begin(Self.withHandler(count: count))
    master.submit(Self.job("next", after: "first"))
    for task in 1...count {
      #expect(master.state(count + 2) == .blocked)
      end(task)
    }
    #expect(master.state(count + 1) == .skipped && master.state(count + 2) == .assigned)
    master.submit(Self.job("late", after: "first"))
    #expect(master.state(count + 3) == .assigned)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `a job that fails after its handler was skipped fails its dependents`() {
    begin(Self.withHandler(count: 2))
    master.submit(Self.job("next", after: "first"))
    end(1)
    end(2, .exitCode)
    #expect(master.state(4) == .failed && master.reason(4) == .dependencyFailed)
  }

  @Test mutating func `a job whose tasks were all skipped skips its dependents`() {
    begin(.of(1, id: "first"))
    var alarm = Self.job("alarm", after: "first")
    alarm.externalDependencies[0].kind = DependencyKind(.failed)
    master.submit(alarm)
    master.submit(Self.job("next", after: "alarm"))
    end(1)
    master.submit(Self.job("late", after: "alarm"))
    #expect((2...4).map { master.state($0) } == [.skipped, .skipped, .skipped])
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `a skipped task can run in the next round`() {
    var spec = JobSpec.of(1)
    spec.append(name: "alarm", template: 0, arguments: [], after: [])
    spec.appendDependency(0, DependencyKind(.failed))
    begin(spec)
    master.order(.cancel, "j/t0")
    end(1, .cancelled)
    #expect(master.state(2) == .skipped)
    master.order(.retry(alsoCancelled: true), "j")
    #expect(master.state(1) != .cancelled && master.state(2) == .blocked)
    master.offer(.cores(8, memory: 64))
    end(1, .exitCode)
    #expect(master.state(2) == .assigned)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test(.optimised) mutating func `a failure ends all its dependents with one journal entry`() {
    let count = 100_000
    begin(.of(count, edges: (0..<count).map { $0 == 0 ? [] : [UInt32($0 - 1)] }))
    let time = cpuTime { end(1, .exitCode) }
    let unstartedEnds = master.newEntries.filter { if case .calledOff = $0 { true } else { false } }
    #expect(unstartedEnds.count == 1 && master.state(count) == .failed && time < .seconds(10))
    #expect(master.replayed == master.core.state)
  }

  // MARK: Single tasks of arrays, and arrays of other jobs

  @Test mutating func `a task waits for one task of an array in its own job`() {
    var spec = JobSpec.of(2)
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 5, count: 3)])]
    spec.externalDependencies = [ExternalDependency(entry: 1, job: JobID(""), task: "t0.6")]
    begin(spec)
    #expect(master.state(4) == .blocked)
    end(1)
    #expect(master.state(4) == .blocked)
    end(2)
    #expect(master.state(4) == .assigned)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `an array waits for an array of another job task by task`() {
    var first = JobSpec.of(1, id: "first")
    first.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 3)])]
    begin(first)
    var next = first
    next.id = "next"
    next.externalDependencies = [ExternalDependency(entry: 0, job: "first", DependencyKind(isEach: true))]
    master.submit(next)
    #expect((4...6).map { master.state($0) } == [.blocked, .blocked, .blocked])
    end(2)
    #expect((4...6).map { master.state($0) } == [.blocked, .assigned, .blocked])
    end(1, .exitCode)
    #expect((4...6).map { master.state($0) } == [.failed, .assigned, .blocked])
    master.order(.retry(alsoCancelled: false), "first")
    master.order(.retry(alsoCancelled: false), "next")
    #expect((4...6).map { master.state($0) } == [.blocked, .assigned, .blocked])
    next.id = "other"
    next.arrays[0].runs = [.init(first: 0, count: 2)]
    master.submit(next)
    guard case .submitted(_, .failure(let refusal)) = master.sent.first else { return }
    #expect(refusal.code == .invalid && refusal.message.contains("2 and 3"))
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test(.optimised) mutating func `20,000 dependencies on one job are resolved within 5 s`() {
    var first = JobSpec.of(2, id: "first")
    first.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 20_000)])]
    begin(first, room: 0)
    var next = JobSpec.of(20_000, id: "next")
    next.externalDependencies = (0..<20_000).map {
      ExternalDependency(entry: UInt32($0), job: "first", task: ["", "t0", "t0.\($0)"][$0 % 3])
    }
    let submission = cpuTime { master.submit(next) }
    let ending = cpuTime { master.order(.cancel, "first") }
    #expect(submission < .seconds(5) && ending < .seconds(5))
    #expect((20_002..<40_002).allSatisfy { master.state($0) == .failed })
    #expect(master.replayed == master.core.state)
  }
}
