import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: attempt history") struct AttemptHistoryTests {
  var master = MasterStory()
  private let why = PlacementReason(.bestFit, choices: 3, lead: 7)

  init() {
    master.connect()
    _ = master.place("n1")
    var spec = JobSpec.of(1)
    spec.templates[0].retry = RetryRule(limit: 3, delay: .zero)
    master.submit(spec)
    master.report { $0.nodes = [.node(1, .up, .cores(4))] }
    master.offer(.cores(1))
  }

  private mutating func start() {
    master.report { [start = master.start(1), why] in
      $0.started = [start]
      $0.started[0].placement = why
    }
  }

  private var attempts: [AttemptView] {
    mutating get {
      let filter = Query.TaskFilter(selector: TaskSelector(job: "j", task: "t0"), details: true)
      master.turn(.asked(master.request(), .tasks(filter)))
      guard case .answered(_, .tasks(let views, _))? = master.sent.first else { return [] }
      return views.first?.details?.attempts ?? []
    }
  }

  @Test mutating func `every attempt is kept with its placement reason and its end`() {
    start()
    #expect(attempts.map(\.placement) == [why] && attempts.map(\.isOver) == [false])
    let first = master.attempt(1)
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    master.offer(.cores(1))
    start()
    #expect(attempts.map(\.reason) == [.exitCode, .none] && attempts.map(\.isOver) == [true, false])
    #expect(attempts.first?.attempt == first && attempts.map(\.node) == ["n1", "n1"])
    #expect(attempts.map(\.placement) == [why, why])
    let lost = LostAttempt(TaskAttempt(attempt: master.attempt(1), task: 1), on: 1)
    master.report { $0.lost = [lost] }
    master.offer(.cores(1))
    #expect(attempts.map(\.reason) == [.exitCode, .nodeLost, .none])
    #expect(attempts.last?.started == WallTime.none && attempts.last?.node == "")
    start()
    master.report { [end = master.end(1)] in $0.ends = [end] }
    guard case .ended(let ends)? = master.newEntries.last else {
      return #expect(Bool(false), "\(master.newEntries)")
    }
    #expect(ends[0].placement == why && ends[0].earlier == 2)
    #expect(ends[0].detail?.pastAttempts.map(\.reason) == [.exitCode, .nodeLost])
    #expect(ends[0].detail?.pastAttempts.map(\.placement) == [why, why])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `the next leader has the same history`() {
    start()
    master.report { [end = master.end(1, .signal)] in $0.ends = [end] }
    var next = MasterStory(after: master.entries)
    let filter = Query.TaskFilter(selector: TaskSelector(job: "j", task: "t0"), details: true)
    next.turn(.asked(next.request(), .tasks(filter)))
    guard case .answered(_, .tasks(let views, _))? = next.sent.first else { return #expect(Bool(false)) }
    #expect(views.first?.details?.attempts == attempts)
    #expect(attempts.map(\.reason) == [.signal, .none] && attempts.map(\.placement) == [why, .unknown])
  }

  @Test func `only the last attempts are kept`() {
    var retryState = RetryState()
    for i in 1...40 as ClosedRange<UInt64> {
      retryState.recordAttempt(PastAttempt(attempt: AttemptID(i), node: 1, rack: 1, reason: .preempted))
    }
    #expect(
      retryState.pastAttempts.count == PastAttempt.rememberedMax
        && retryState.pastAttempts.last?.attempt == 40
    )
  }
}
