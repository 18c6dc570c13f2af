import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

private func cores(_ n: Int64) -> Resources { Resources(cpuMillis: n * 1_000) }

@Suite("Master core: submissions and cancels") struct SubmissionTests {
  var master = MasterStory()

  init() {
    master.connect()
    _ = master.place("n1")
  }

  mutating func submit(_ spec: JobSpec) -> Result<Submission, Refusal>? {
    master.turn(.submitted(master.request(), spec))
    for case .submitted(_, let result) in master.sent { return result }
    return nil
  }

  mutating func cancel(_ task: String? = nil) -> Int? {
    master.turn(.ordered(master.request(), .cancel, [TaskSelector(job: "j", task: task)]))
    for case .obeyed(_, let result) in master.sent { return try? result.get() }
    return nil
  }

  private func code(_ result: Result<Submission, Refusal>?) -> Refusal.Code? {
    if case .failure(let refusal) = result { refusal.code } else { nil }
  }

  @Test mutating func `the answer names the options that the policy overrules`() throws {
    var spec = JobSpec.of(1, priority: 5)
    spec.templates[0].deadline = .seconds(60)
    master.order(.policy(PolicySetting(.fcfs)))
    let first = try #require(submit(spec)).get()
    #expect(first.warnings.map(\.field) == ["tasks[0].priority", "tasks[0].deadline"])
    let criteria = PriorityCriteria(terms: [.init(.priority), .init(.deadline)])
    master.order(.policy(PolicySetting(.priority, preempts: true, criteria: criteria)))
    spec.id = "second"
    let second = try #require(submit(spec)).get()
    #expect(second.warnings.isEmpty)
  }

  @Test mutating func `a repeated request is recognised by its key`() throws {
    var job = JobSpec.of(2)
    job.key = "request"
    let first = try #require(submit(job)).get()
    #expect(first.tasks == 2 && !first.isDuplicate)
    let second = try #require(submit(job)).get()
    #expect(second.tasks == 2 && second.isDuplicate)
    #expect(master.newEntries == [])
    #expect(master.core.state.jobs.jobs.count == 1)
  }

  @Test mutating func `a repeated request may differ only in the variables of its terminal`() throws {
    func job(path: String = "/bin", terminal: String = "1", input: TaskInput = .empty) -> JobSpec {
      var job = JobSpec.of(1)
      job.key = "request"
      job.templates[0].inheritedEnvironment = [
        .init(name: "PATH", value: path), .init(name: "SSH_TTY", value: terminal),
      ]
      job.templates[0].standardInput = input
      return job
    }
    _ = submit(job())
    #expect(try #require(submit(job(terminal: "2"))).get().isDuplicate)
    #expect(code(submit(job(path: "/usr/bin"))) == .conflict)
    #expect(code(submit(job(input: .bytes([1])))) == .conflict)
  }

  @Test mutating func `jobs from one shell share their variables in memory`() {
    for id in ["a", "b"] {
      var job = JobSpec.of(1, id: id)
      job.templates[0].inheritedEnvironment = [.init(name: "PATH", value: "/bin")]
      _ = submit(job)
    }
    let addresses = master.core.state.templates.values.map { template in
      template.inheritedEnvironment.withUnsafeBufferPointer { $0.baseAddress }
    }
    #expect(addresses.count == 2 && addresses[0] == addresses[1])
  }

  @Test(arguments: [2, 3]) mutating func `a used ID is refused, even for an equal job`(tasks: Int) {
    _ = submit(.of(2))
    #expect(code(submit(.of(tasks))) == .conflict)
    #expect(master.newEntries == [])
  }

  @Test mutating func `a task that is larger than every node is refused`() {
    #expect(code(submit(.of(1, id: "early", cores: 100))) == nil)
    master.offer(cores(2), largest: cores(8))
    #expect(code(submit(.of(1, id: "late", cores: 9))) == .exceedsLargestNode)
    #expect(code(submit(.of(1, id: "whole", cores: 8))) == nil)
  }

  @Test mutating func `waiting tasks end at once when they are cancelled`() {
    _ = submit(.of(3, edges: [[], [0], [1]]))
    #expect(cancel() == 3)
    #expect((1...3).map { master.state($0) } == [.cancelled, .cancelled, .cancelled])
    #expect(cancel() == 0)
    master.offer(cores(4))
    #expect(master.launches == [])
  }

  @Test mutating func `a running task is killed, and ends as cancelled whatever its result`() {
    _ = submit(.of(1))
    master.offer(cores(4))
    master.report { [start = master.start(1)] in $0.started = [start] }
    #expect(cancel("t0") == 1)
    #expect(master.kills == [KillCommand(attempt: master.attempt(1), reason: .cancelled)])
    #expect(master.state(1) == .running)
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.state(1) == .cancelled)
  }

  @Test(arguments: [
    (FailureReason.none, UInt16(1), TaskState.succeeded), (.exitCode, 0, .failed), (.exitCode, 1, .cancelled),
    (.preempted, 0, .cancelled),
  ])
  mutating func `a container that has finished before a cancel reached it keeps its result`(
    reason: FailureReason,
    retries: UInt16,
    expected: TaskState
  ) {
    var spec = JobSpec.of(1)
    spec.templates[0].retry.limit = retries
    _ = submit(spec)
    master.offer(cores(4))
    #expect(cancel("t0") == 1)
    var end = master.end(1)
    end.reason = reason
    end.status = reason == .none ? 0 : 3
    end.detail = TaskEnd.Detail()
    end.detail?.image = ImageUse(driver: "docker")
    master.report { [end] in $0.ends = [end] }
    #expect(master.state(1) == expected)
  }

  @Test mutating func `a result that was journaled before the cancel counts`() {
    _ = submit(.of(1))
    master.offer(cores(4))
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(cancel() == 0)
    #expect(master.state(1) == .succeeded)
  }

  @Test mutating func `a cancelled task that is returned or lost ends as cancelled`() {
    _ = submit(.of(2))
    master.offer(cores(4))
    _ = cancel()
    master.report { [task = master.named(1)] in $0.returned = [task] }
    master.report { [lost = master.lost(2)] in $0.lost = [lost] }
    #expect((1...2).map { master.state($0) } == [.cancelled, .cancelled])
  }

  @Test mutating func `the next leader carries out a journaled cancel`() {
    _ = submit(.of(1))
    master.offer(cores(4))
    master.report { [start = master.start(1)] in $0.started = [start] }
    _ = cancel()
    var next = MasterStory(after: master.entries)
    var registration = RackReport()
    registration.started = [next.start(1)]
    next.connect(registering: registration)
    #expect(next.kills.map(\.attempt) == [next.attempt(1)])
  }

  @Test mutating func `cancelling an unknown task is refused`() {
    _ = submit(.of(1))
    #expect(cancel("t7") == nil)
    #expect(master.newEntries == [])
  }
}
