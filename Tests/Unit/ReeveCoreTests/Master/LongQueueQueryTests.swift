import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: queries about a long queue") struct LongQueueQueryTests {
  private var master = MasterStory()

  /// Connects two nodes with four CPUs each, which offer nothing.
  init() {
    master.connect()
    for name in ["n1", "n2"] {
      let node = master.place(name)
      master.report { $0.nodes = [NodeStatus(number: node, name: name, state: .up, total: .cores(4))] }
    }
  }

  /// Submits jobs with one task each, named `j0`, `j1` and so on.
  private mutating func submit(_ count: Int, change: (Int, inout JobSpec) -> Void = { _, _ in }) {
    let events: [MasterEvent] = (0..<count).map { index in
      var spec = JobSpec.of(1, id: "j\(index)")
      spec.mayWaitForNodes = true
      change(index, &spec)
      return .submitted(master.request(), spec)
    }
    master.turn(events)
  }

  private mutating func ask(_ query: Query) -> Answer? {
    master.turn(.asked(master.request(), query))
    guard case .answered(_, let answer)? = master.sent.first else { return nil }
    return answer
  }

  private mutating func firstSpans() -> SpanPage {
    guard case .spans(let page)? = ask(.spans(SpanQuery())) else { return SpanPage() }
    return page
  }

  /// The IDs on each page of a list.
  private mutating func pages(of state: String, limit: Int) -> [[String]] {
    var filter = Query.JobFilter(state: state, all: true, limit: limit)
    var pages: [[String]] = []
    while case .jobs(let jobs, let next)? = ask(.jobs(filter)) {
      pages.append(jobs.map(\.id.text))
      guard next > 0 else { break }
      filter.before = next
    }
    return pages
  }

  @Test mutating func `a list of ended jobs examines no pending ones`() {
    submit(200)
    master.order(.cancel, "j62", "j63", "j64", "j130")
    // A third page would show that older jobs were left to examine.
    #expect(pages(of: "cancelled", limit: 2) == [["j130", "j64"], ["j63", "j62"]])
    master.order(.retry(alsoCancelled: true, alsoCompleted: false), "j62")
    #expect(pages(of: "cancelled", limit: 3) == [["j130", "j64", "j63"]])
    #expect(pages(of: "pending", limit: 200).map(\.count) == [197])
  }

  @Test mutating func `a job is listed as running from its first start on`() {
    submit(3)
    master.offer(.cores(1))
    #expect(pages(of: "running", limit: 9) == [[]])
    let start = master.start(1)
    master.report { $0.started = [start] }
    #expect(pages(of: "running", limit: 9) == [["j0"]])
  }

  @Test mutating func `the first tasks of the queue come from all lanes, in their order`() {
    submit(30) { index, spec in spec.templates[0].resources.cpuMillis = 1_000 * Int64(1 + index % 3) }
    guard case .tasks(let views, _)? = ask(.queue(limit: 5)) else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(views.map(\.job.text) == ["j0", "j1", "j2", "j3", "j4"])
  }

  @Test mutating func `different requests don't shorten a page of spans`() {
    submit(200) { index, spec in
      spec.templates[0].resources.cpuMillis = 1_000 + Int64(index)
      spec.templates[0].timeLimit = .seconds(60 + Int64(index))
    }
    let page = firstSpans()
    #expect(page.spans.count { $0.pendingReason != .noNode } == 200)
    #expect(page.next == nil)
  }

  @Test(.slow) mutating func `one user's many requests don't hide the stuck job of another`() {
    var spec = JobSpec(id: "many")
    spec.user = "eve"
    for index in 0..<6_000 {
      var template = TaskTemplate(command: ["true"])
      template.resources = Resources(cpuMillis: 1_000, memory: Int64(index))
      spec.templates.append(template)
      spec.append(name: "t\(index)", template: index, arguments: [], after: [])
    }
    spec.mayWaitForNodes = true
    master.turn(.submitted(master.request(), spec))
    submit(1) { _, spec in spec.templates[0].resources.cpuMillis = 9_000 }
    guard case .waitingJobs(let jobs, _)? = ask(.waitingJobs(nil, limit: 9, onlyStuck: true)) else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(jobs.contains { $0.job.id == "j0" })
  }

  @Test mutating func `jobs are stuck if they need larger or more nodes`() {
    let requests: [(cpus: Int, nodes: Int)] = [(4, 1), (5, 1), (4, 2), (4, 3)]
    submit(requests.count) { index, spec in
      spec.templates[0].resources = Resources(cpuMillis: 1_000 * Int64(requests[index].cpus))
      spec.templates[0].nodes = requests[index].nodes
    }
    #expect(firstSpans().spans.map { $0.pendingReason == .noNode } == [false, true, false, true])
    guard case .waitingJobs(let jobs, _)? = ask(.waitingJobs(nil, limit: 9, onlyStuck: true)) else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(jobs.map(\.job.id.text) == ["j1", "j3"])
  }
}
