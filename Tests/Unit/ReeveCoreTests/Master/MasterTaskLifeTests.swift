import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

private func cores(_ n: Int64) -> Resources { Resources(cpuMillis: n * 1_000) }

@Suite("Master core: task lifecycle") struct MasterTaskLifeTests {
  var master = MasterStory()

  mutating func submit(_ spec: JobSpec) { master.turn(.submitted(master.request(), spec)) }

  /// Connects a rack with one node, submits `spec` and offers `room` cores.
  mutating func begin(_ spec: JobSpec, room: Int64 = 4) {
    master.connect()
    _ = master.place("n1")
    submit(spec)
    master.offer(cores(room))
  }

  @Test mutating func `a task is assigned, starts and ends, and each step is journaled`() {
    begin(.of(1))
    #expect(master.newEntries == [.assigned(RackNumber(1), first: master.attempt(1), tasks: [TaskNumber(1)])])
    #expect(master.launches.map(\.task) == [1])
    let start = master.start(1)
    master.report { $0.started = [start] }
    #expect(master.newEntries == [.started([start])])
    let end = master.end(1)
    master.report { $0.ends = [end] }
    #expect(master.newEntries == [.ended([end])])
    #expect(master.acknowledged == [end.attempt])
    #expect(master.state(1) == .succeeded)
    #expect(master.core.state == master.replayed)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a task waits for all its dependencies`() {
    begin(.of(3, edges: [[], [], [0, 1]]))
    #expect(master.launches.map(\.task) == [1, 2])
    master.report { [end = master.end(2)] in $0.ends = [end] }
    #expect(master.state(3) == .blocked)
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.launches.map(\.task) == [1, 2, 3])
  }

  @Test mutating func `a failure ends all direct and indirect dependents`() {
    begin(.of(5, edges: [[], [0], [1], [2], []]))
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    #expect((1...4).map { master.state($0) } == [.failed, .failed, .failed, .failed])
    #expect((2...4).map { master.reason($0) } == [.dependencyFailed, .dependencyFailed, .dependencyFailed])
    #expect(master.state(5) == .assigned)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `if the journal ends after a failure, the next leader ends its dependents`() {
    begin(.of(3, edges: [[], [0], [1]]))
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    #expect(master.newEntries.count == 2)
    let cut = Array(master.entries.dropLast(1))
    let next = MasterStory(after: cut)
    #expect((1...3).map { next.state($0) } == [.failed, .failed, .failed])
    #expect(next.core.state == next.replayed)
  }

  @Test mutating func `a returned task keeps its position in the queue`() {
    begin(.of(3), room: 1)
    #expect(master.launches.map(\.task) == [1])
    master.report { [task = master.named(1)] in $0.returned = [task] }
    #expect(master.state(1) == .queued)
    master.offer(cores(2))
    #expect(master.launches.map(\.task) == [1, 1, 2])
    #expect(master.launches[0].attempt != master.launches[1].attempt)
    #expect(
      (master.core.state.retryStates[TaskNumber(1)]?.attempts ?? 0) == 0,
      "what never started is not counted"
    )
  }

  @Test mutating func `a task that has lost its node three times fails`() {
    begin(.of(1))
    for loss in 1...3 {
      #expect(master.state(1) == .assigned, "before loss \(loss)")
      master.report { [start = master.start(1)] in $0.started = [start] }
      master.report { [lost = master.lost(1)] in $0.lost = [lost] }
      if loss < 3 {
        #expect(
          master.newEntries.first
            == .lost(
              [TaskAttempt(attempt: master.launches[loss - 1].attempt, task: TaskNumber(1))],
              at: master.now.wall
            )
        )
        master.offer(cores(4))
      }
    }
    #expect(master.state(1) == .failed)
    #expect(master.reason(1) == .nodeLost)
  }

  @Test mutating func `the end of an old attempt is acknowledged and ignored`() {
    begin(.of(1))
    let old = master.attempt(1)
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    master.offer(cores(4))
    #expect(master.attempt(1) != old)
    master.report { [end = master.end(1, .exitCode, of: old)] in $0.ends = [end] }
    #expect(master.acknowledged == [old])
    #expect(master.newEntries == [])
    #expect(master.state(1) == .assigned)
  }

  @Test mutating func `a repeated end counts once`() {
    begin(.of(1))
    let end = master.end(1)
    master.report { $0.ends = [end, end] }
    master.report { $0.ends = [end] }
    #expect(master.entries.filter { $0 == .ended([end]) }.count == 1)
    #expect(master.acknowledged == [end.attempt])
  }

  @Test mutating func `an attempt that is over is killed if it still runs`() {
    begin(.of(1))
    let start = master.start(1)
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    master.report { $0.started = [start] }
    #expect(master.kills.map(\.attempt) == [start.attempt])
  }

  @Test mutating func `a job ends with its latest task, although that is reported first`() {
    begin(.of(2))
    let early = master.end(1)
    var late = master.end(2)
    late.ended.microseconds += 1
    master.report { $0.ends = [late] }
    #expect(master.core.state.jobs.jobs[0].ended == WallTime.none)
    master.report { $0.ends = [early] }
    #expect(master.core.state.jobs.jobs[0].ended == late.ended)
  }

  @Test mutating func `an end without a time leaves a consistent state`() {
    begin(.of(1))
    var end = master.end(1)
    end.ended = .none
    master.report { $0.ends = [end] }
    #expect(master.core.violations() == [])
  }
}
