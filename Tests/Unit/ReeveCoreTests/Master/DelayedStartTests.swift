import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: begin times") struct DelayedStartTests {
  private var master = MasterStory()

  /// A job that may start 9 s after the beginning of the story.
  private func delayed(_ id: String = "j", tasks: Int = 1) -> JobSpec {
    var spec = JobSpec.of(tasks, id: id)
    spec.templates[0].beginTime = WallTime(microseconds: 1_700_000_010_000_000)
    return spec
  }

  private mutating func explanation() -> Explanation? {
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let explanation)) = master.sent.first else { return nil }
    return explanation
  }

  @Test mutating func `a task starts at its begin time, and explain says when`() {
    master.connect()
    master.submit(delayed(tasks: 2))
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.isEmpty)
    let why = explanation()
    #expect(why?.code == .beginTime)
    #expect(why?.sentence == "Waiting for the begin time: the task starts in 9s at the earliest.")
    #expect(master.core.nextDeadline.map { $0 <= Instant(microseconds: 10_000_000) } == true)
    master.time = 9_999
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.isEmpty)
    master.time = 10_000
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1, 2])
  }

  @Test mutating func `a task waits for its begin time after the clock was set back`() {
    master.journalLead = .seconds(7_200)
    master.connect()
    master.submit(delayed())
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.isEmpty)
    #expect(explanation()?.code == .beginTime)
    master.time = 10_000
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1])
  }

  @Test mutating func `a new leader and released tasks wait for the begin time, too`() {
    master.submit(delayed())
    master.submit(delayed("k"))
    master.order(.hold, "j")
    var next = MasterStory(after: master.entries)
    next.connect()
    next.offer(.cores(8, memory: 64))
    next.order(.release, "j")
    next.offer(.cores(8, memory: 64))
    #expect(next.launches.isEmpty)
    next.time = 10_000
    next.offer(.cores(8, memory: 64))
    #expect(next.launches.map(\.task) == [1, 2])
  }

  @Test mutating func `tasks with many templates and one begin time are queued in several turns`() {
    var settings = MasterCore.Settings.prompt
    settings.piecesMax = 4
    master = MasterStory(settings: settings)
    master.connect()
    var spec = delayed(tasks: 20)
    spec.templates = Array(repeating: spec.templates[0], count: 20)
    spec.taskTemplates = Array(0..<20)
    master.submit(spec)
    for _ in 0..<10 { master.turn() }
    // A released task waits again.
    master.order(.hold, "j/t7")
    master.order(.release, "j/t7")
    master.time = 10_000
    master.offer(.cores(100, memory: 64))
    #expect(master.launches.isEmpty)
    for _ in 0..<10 { master.offer(.cores(100, memory: 64)) }
    #expect(master.launches.map(\.task).sorted() == Array(1...20))
  }

  @Test mutating func `a cancelled task doesn't start at its begin time`() {
    master.connect()
    master.submit(delayed())
    master.order(.cancel, "j")
    master.time = 10_000
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.isEmpty && master.state(1) == .cancelled)
  }
}
