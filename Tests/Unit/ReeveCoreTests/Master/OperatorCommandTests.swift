import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: operator commands") struct OperatorCommandTests {
  private var master = MasterStory()

  private mutating func begin(_ spec: JobSpec, room: Int = 100) {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    master.offer(.cores(room, memory: 64), largest: .cores(100, memory: 64))
  }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none, status: Int32 = 0) {
    var end = master.end(task, reason)
    end.status = status
    master.report { $0.ends = [end] }
  }

  private func answer() -> Result<Int, Refusal>? {
    for case .obeyed(_, let result) in master.sent { return result }
    return nil
  }

  // MARK: Hold and release

  @Test mutating func `a held task starts only after its release`() {
    begin(.of(3), room: 0)
    master.order(.hold, "j/t1")
    #expect(answer() == .success(1))
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1, 3])
    master.order(.hold, "j/t1")
    #expect(answer() == .success(0))
    master.order(.release, "j")
    #expect(answer() == .success(1) && master.launches.map(\.task) == [1, 3, 2])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `all tasks of a held job wait, also those that become ready later`() {
    var spec = JobSpec.of(2, edges: [[], [0]])
    spec.isHeld = true
    begin(spec)
    #expect(master.launches.isEmpty)
    master.order(.release, "j/t0")
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1])
    end(1)
    #expect(master.state(2) == .queued && master.launches.count == 1)
    let next = MasterStory(after: master.entries)
    #expect(next.launches.isEmpty && next.state(2) == .queued)
    master.order(.release, "j")
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1, 2])
  }

  // MARK: Priority and policy

  @Test mutating func `with the priority policy, higher priorities go first, and changes apply at once`() {
    begin(.of(3), room: 0)
    master.submit(.of(2, id: "k"))
    master.order(.policy(PolicySetting(.priority)))
    master.order(.priority(5), "k/t1")
    master.order(.priority(-1), "j/t0")
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [5, 2, 3, 4, 1])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `with fcfs, priorities are ignored`() {
    begin(.of(2), room: 0)
    master.order(.policy(PolicySetting(.fcfs)))
    master.order(.priority(5), "j/t1")
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1, 2])
  }

  @Test mutating func `the policy can change while tasks wait, and the next leader keeps it`() {
    begin(.of(3), room: 0)
    master.order(.priority(1), "j/t2")
    master.order(.policy(PolicySetting(.priority)))
    #expect(answer() == .success(3))
    master.order(.policy(PolicySetting(.priority)))
    #expect(answer() == .success(0))
    var next = MasterStory(after: master.entries)
    next.connect()
    next.offer(.cores(1, memory: 64))
    #expect(next.launches.map(\.task) == [3])
    next.order(.policy(PolicySetting(.fcfs)))
    next.offer(.cores(8, memory: 64))
    #expect(next.launches.map(\.task) == [3, 1, 2])
  }

  @Test mutating func `the queue is listed in policy order`() {
    begin(.of(3), room: 0)
    master.order(.policy(PolicySetting(.priority)))
    master.order(.priority(1), "j/t1")
    master.turn(.asked(master.request(), .queue(limit: 2)))
    guard case .answered(_, .tasks(let tasks, _)) = master.sent.first else { return }
    #expect(tasks.map(\.name) == ["t1", "t0"])
  }

  // MARK: Retries and rounds

  @Test mutating func `a failed task is retried after doubling waits, and fails after its last retry`() {
    var spec = JobSpec.of(1)
    spec.templates[0].retry = RetryRule(limit: 2, delay: .milliseconds(100))
    begin(spec)
    for (attempt, wait) in [(1, 100), (2, 200)] as [(Int, Int64)] {
      end(1, .exitCode, status: 3)
      #expect(master.state(1) == .queued && master.launches.count == attempt)
      master.time += wait - 1
      master.offer(.cores(8, memory: 64))
      #expect(master.launches.count == attempt)
      master.time += 1
      master.offer(.cores(8, memory: 64))
      #expect(master.launches.count == attempt + 1)
    }
    end(1, .exitCode, status: 3)
    #expect(master.state(1) == .failed)
    guard case .ended(let ends) = master.newEntries.first else { return }
    #expect(ends[0].earlier == 2 && master.core.state.retryStates.isEmpty)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `only the exit codes and reasons of the rule are retried`() {
    var spec = JobSpec.of(3)
    spec.templates[0].retry = RetryRule(limit: 1, delay: .zero, exitCodes: [75], reasons: [.outOfMemory])
    begin(spec)
    end(1, .exitCode, status: 1)
    end(2, .exitCode, status: 75)
    end(3, .outOfMemory, status: -9)
    #expect([master.state(1), master.state(2), master.state(3)] == [.failed, .assigned, .assigned])
  }

  @Test mutating func `the wait before a retry continues under the next leader, and a cancel ends it`() {
    var spec = JobSpec.of(2)
    spec.templates[0].retry = RetryRule(limit: 1, delay: .seconds(10))
    begin(spec)
    end(1, .exitCode, status: 3)
    end(2, .exitCode, status: 3)
    var next = MasterStory(after: master.entries)
    next.time = master.time + 4_000
    next.connect()
    next.offer(.cores(8, memory: 64))
    #expect(next.launches.isEmpty)
    next.order(.cancel, "j/t1")
    next.time += 20_000
    next.offer(.cores(8, memory: 64))
    #expect(next.launches.map(\.task) == [1])
  }

  @Test mutating func `hold and release don't shorten the wait before a retry`() {
    var spec = JobSpec.of(1)
    spec.templates[0].retry = RetryRule(limit: 1, delay: .seconds(10))
    begin(spec)
    end(1, .exitCode, status: 3)
    master.order(.hold, "j")
    master.order(.release, "j")
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.count == 1)
    master.time += 10_000
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.count == 2)
  }

  @Test mutating func `failed dependents don't count towards the job's failure limit`() {
    var spec = JobSpec.of(5, edges: [[], [0], [0], [0], []])
    spec.failuresMax = 2
    begin(spec)
    end(1, .exitCode)
    #expect(master.state(5) == .assigned && master.kills.isEmpty)
    #expect(master.core.state.jobs.jobs[0].counts[.failed] == 4)
  }

  @Test mutating func `a retry repeats failed tasks and their dependents`() {
    begin(.of(4, edges: [[], [0], [1], []]))
    end(1)
    end(4)
    end(2, .exitCode)
    #expect((1...4).map { master.state($0) } == [.succeeded, .failed, .failed, .succeeded])
    #expect(master.core.state.jobs.jobs[0].ended != .none)
    master.order(.retry(alsoCancelled: false), "j")
    #expect(answer() == .success(2))
    #expect((1...4).map { master.state($0) } == [.succeeded, .assigned, .blocked, .succeeded])
    #expect(master.core.state.jobs.jobs[0].ended == .none)
    end(2)
    end(3)
    #expect(master.core.state.jobs.jobs[0].counts[.succeeded] == 4)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `a retried dependent fails again if its dependency wasn't retried`() {
    begin(.of(2, edges: [[], [0]]))
    end(1, .exitCode)
    master.order(.retry(alsoCancelled: false), "j/t1")
    #expect(master.state(2) == .failed && master.reason(2) == .dependencyFailed)
    #expect(master.core.violations().isEmpty)
  }

  @Test mutating func `a job is stopped when it reaches its failure limit`() {
    var spec = JobSpec.of(5)
    spec.failuresMax = 2
    begin(spec, room: 3)
    end(1, .exitCode)
    #expect(master.state(4) == .queued)
    end(2, .exitCode)
    #expect((4...5).map { master.reason($0) } == [.jobStopped, .jobStopped])
    #expect(master.kills.map(\.attempt) == [master.attempt(3)])
    end(3)
    #expect(master.state(3) == .cancelled && master.reason(3) == .jobStopped)
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `if the journal ends within many results, the next leader stops a failing job`() {
    var spec = JobSpec.of(4)
    spec.failuresMax = 1
    begin(spec, room: 3)
    let ends = [master.end(1, .exitCode), master.end(2), master.end(3)]
    var journal = master.entries
    master.report { $0.ends = ends }
    var results: [TaskEnd] = []
    for case .ended(let part) in master.newEntries { results += part }
    journal.append(.ended(results.dropLast()))
    master = MasterStory(after: journal)
    var registration = RackReport()
    registration.ends = ends
    master.connect(registering: registration)
    #expect(master.reason(4) == .jobStopped)
  }

  // MARK: Selectors

  @Test mutating func `tasks are selected by label, user and state, and an empty selection is refused`() {
    var spec = JobSpec.of(2)
    spec.user = "ann"
    spec.labels = [.init(name: "team", value: "x")]
    begin(spec, room: 1)
    master.turn(
      .ordered(master.request(), .hold, [TaskSelector(job: "", label: .init(name: "team", value: "x"))])
    )
    #expect(answer() == .success(1))
    for selector in [
      TaskSelector(job: "", label: .init(name: "team", value: "y")), TaskSelector(job: "j", user: "bob"),
      TaskSelector(job: "j", state: "failed"), TaskSelector(job: "none"),
    ] {
      master.turn(.ordered(master.request(), .cancel, [selector]))
      guard case .failure(let refusal) = answer() else {
        Issue.record("\(selector) means something")
        continue
      }
      #expect(refusal.code == .notFound)
    }
    #expect(master.core.state.jobs.jobs[0].counts.ended == 0)
  }

  @Test(.optimised) mutating func `entries for 20,000 scattered tasks are applied within 3 s`() {
    let count = 40_000
    begin(.of(count), room: 0)
    let odd = stride(from: 1, to: UInt64(count), by: 2)
    let time = cpuTime {
      let runs = odd.map { TaskRange(first: TaskNumber($0), count: 1) }
      var state = master.core.state
      state.apply(.prioritySet(runs, 3))
      state.apply(.calledOff(runs, .cancelled, at: .ms(1)))
      state.apply(.seriesBegan(runs))
      #expect(state.jobs.jobs[0].counts[.queued] == count)
    }
    #expect(time < .seconds(3))
  }
}
