import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: retries with more memory") struct MoreMemoryTests {
  private var master = MasterStory()

  /// Submits tasks that request 1 GiB and may grow to 5 GiB.
  private mutating func begin(_ count: Int = 1) {
    submit(count, largest: 64)
    offer()
  }

  private mutating func submit(_ count: Int, largest: Int) {
    var spec = JobSpec.of(count)
    spec.templates[0].mayGrow(from: 1 << 30, to: 5 << 30)
    master.connect()
    _ = master.place("n")
    master.offer(.cores(100, memory: largest))
    master.submit(spec)
  }

  private mutating func offer() { master.offer(.cores(100, memory: 64)) }

  private mutating func end(_ task: Int, _ reason: FailureReason = .outOfMemory, peak: Int = 0) {
    var end = master.end(task, reason)
    end.usage.memoryPeak = Int64(peak) << 20
    master.report { $0.ends = [end] }
    offer()
  }

  /// Memory that the current attempt of a task requests, in GiB.
  private func memory(_ task: UInt64) -> Int64? {
    let state = master.core.state
    return state.active[TaskNumber(task)].map {
      state.templates[$0.template.index].resources.memory >> 30
    }
  }

  @Test mutating func `memory doubles up to its maximum, and then the task fails`() {
    begin(3)
    for memory in [1, 2, 4, 5] as [Int64] {
      #expect(self.memory(2) == memory && self.memory(1) == 1)
      #expect(master.core.state.retryStates[2]?.retries ?? 0 == 0)
      #expect(master.core.violations() == [])
      end(2)
    }
    #expect(master.state(2) == .failed && master.reason(2) == .outOfMemory)
    #expect(master.state(1) == .assigned)
    #expect(master.replayed == master.core.state)
    // The next round starts with the last amount.
    master.order(.retry(alsoCancelled: false), "j/t1")
    offer()
    #expect(memory(2) == 5)
  }

  @Test mutating func `a retry gets more memory than the previous attempt used`() {
    begin()
    end(1, peak: 3_000)
    #expect(memory(1) == 4)
    end(1, peak: 4_900)
    #expect(memory(1) == 5)
  }

  @Test mutating func `retries with more memory have their own template, which racks receive`() {
    begin(2)
    master.report { [end = master.end(1, .outOfMemory)] in $0.ends = [end] }
    let sent = master.commands.flatMap { effect -> [NumberedTemplate] in
      if case .order(_, let commands) = effect { commands.launches.newTemplates } else { [] }
    }
    #expect(sent.map(\.number) == [1])
    #expect(sent.map(\.template.resources.memory) == [2 << 30])
    #expect(sent.map(\.template.memoryLimit) == [2 << 30])
    // Templates of the next job follow it.
    master.submit(.of(1, id: "k"))
    #expect(master.core.state.jobs[JobNumber(2)].firstTemplate == 2)
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `other failures count as usual, and a cancelled task isn't retried`() {
    begin(2)
    end(1, .exitCode)
    #expect(master.state(1) == .failed)
    master.order(.cancel, "j/t1")
    end(2)
    #expect(master.state(2) == .cancelled)
  }

  @Test mutating func `explain says why the task waits and how much memory it requests`() {
    begin()
    var end = master.end(1, .outOfMemory)
    end.usage.memoryPeak = 1 << 30
    // After a short attempt, the task would wait in the rack's backlog.
    end.started = .ms(0)
    end.ended = .ms(5_000)
    master.offer(.zero, largest: .cores(100, memory: 64))
    master.report { $0.ends = [end] }
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let why))? = master.sent.first else { return #expect(Bool(false)) }
    #expect(why.task.resources.memory == 2 << 30 && why.task.memoryMax == 5 << 30)
    #expect(why.sentence.contains("ran out of memory"), "\(why.sentence)")
  }

  @Test(.timeLimit(.minutes(1)))
  mutating func `queue entries with the old amount are ignored`() {
    submit(1, largest: 64)
    master.offer(.zero, largest: .cores(100, memory: 64))
    // Each release adds the task to the queue once more.
    for order in [.hold, .release, .hold, .release] as [OperatorCommand] { master.order(order, "j/t0") }
    offer()
    #expect(memory(1) == 1)
    end(1)
    #expect(memory(1) == 2)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a maximum above the largest node is refused`() {
    submit(1, largest: 4)
    guard case .submitted(_, .failure(let refusal))? = master.sent.first else {
      return #expect(Bool(false), "\(master.sent)")
    }
    #expect(refusal.field == "tasks[0].memory.max" && refusal.code == .exceedsLargestNode)
  }
}
