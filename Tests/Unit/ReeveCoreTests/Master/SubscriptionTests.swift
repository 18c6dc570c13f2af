import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

private let room = Resources(cpuMillis: 4_000)

@Suite("Master core: watches, follows and queries") struct SubscriptionTests {
  var master = MasterStory()

  init() {
    master.connect()
    _ = master.place("n1")
    master.turn(.submitted(master.request(), .of(2)))
    master.offer(room)
  }

  private var progress: [JobProgress] {
    master.sent.compactMap { if case .progress(_, let progress) = $0 { progress } else { nil } }
  }

  private var views: [TaskView] {
    master.sent.compactMap { if case .followed(_, let view) = $0 { view } else { nil } }
  }

  mutating func end(_ task: Int) { master.report { [end = master.end(task)] in $0.ends = [end] } }

  @Test mutating func `a watch reports at once, then at most every 100 ms, and the end at once`() {
    let request = master.request()
    master.turn(.watchOpened(request, [JobID("j")]))
    #expect(progress.map(\.counts.pending) == [2])
    end(1)
    #expect(progress == [])
    #expect(master.core.nextDeadline == Instant(microseconds: 1_100_000))
    master.time = 1_100
    master.turn()
    #expect(progress.map(\.counts.ended) == [1])
    end(2)
    #expect(progress.map(\.shown) == ["completed"])
    #expect(master.sent.last == .watchEnded(request, nil))
    #expect(master.core.nextDeadline == nil)
  }

  @Test mutating func `a watch of an ended job reports once and ends`() {
    end(1)
    end(2)
    master.turn(.watchOpened(master.request(), [JobID("j")]))
    #expect(progress.map(\.counts.ended) == [2])
    #expect(master.sent.count == 2)
  }

  @Test mutating func `a closed watch leaves no deadline`() {
    let request = master.request()
    master.turn(.watchOpened(request, [JobID("j")]))
    end(1)
    master.turn(.closed(request))
    master.time = 1_100
    master.turn()
    #expect(master.core.nextDeadline == nil)
  }

  @Test mutating func `a follow reports the current state, and then each change until the end`() {
    master.turn(.followOpened(master.request(), TaskSelector(job: "j", task: "t0")))
    #expect(views.map(\.state) == [.assigned])
    master.report { [start = master.start(1)] in $0.started = [start] }
    #expect(views.map(\.state) == [.running])
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    // The task was lost and assigned again in the same turn.
    #expect(views.map(\.state) == [.assigned])
    #expect(views.map(\.attempts) == [2])
    master.report { [start = master.start(1), end = master.end(1)] in
      $0.started = [start]
      $0.ends = [end]
    }
    #expect(views.map(\.state) == [.succeeded])
    end(2)
    #expect(master.sent == [])
  }

  @Test mutating func `every follower gets the end, even if another follows the task in the same turn`() {
    let first = master.request()
    let second = master.request()
    master.turn(.followOpened(first, TaskSelector(job: "j", task: "t0")))
    var report = RackReport()
    report.ends = [master.end(1)]
    master.turn(
      .rackReported(SessionNumber(1), report),
      .followOpened(second, TaskSelector(job: "j", task: "t0"))
    )
    let notified = master.sent.compactMap { if case .followed(let id, _) = $0 { id } else { nil } }
    #expect(Set(notified) == [first, second])
    #expect(views.map(\.state) == [.succeeded, .succeeded])
  }

  @Test mutating func `an unknown job can't be watched, and a whole job can't be followed`() {
    master.turn(.watchOpened(master.request(), [JobID("other")]))
    #expect(master.sent.count == 1)
    master.turn(.followOpened(master.request(), TaskSelector(job: "j")))
    guard case .followRefused(_, let refusal)? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.code == .invalid)
  }

  @Test mutating func `tasks are listed by page and by state`() {
    func page(_ filter: Query.TaskFilter) -> ([String], UInt64) {
      master.turn(.asked(master.request(), .tasks(filter)))
      guard case .answered(_, .tasks(let views, let next))? = master.sent.first else { return ([], 0) }
      return (views.map(\.name), next)
    }
    end(1)
    #expect(page(Query.TaskFilter(selector: TaskSelector(job: "j"), limit: 1)) == (["t0"], 1))
    #expect(page(Query.TaskFilter(selector: TaskSelector(job: "j"), after: 1, limit: 1)) == (["t1"], 0))
    #expect(page(Query.TaskFilter(selector: TaskSelector(job: "j", state: "completed"))) == (["t0"], 0))
  }
}
