import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: lost outputs and new requests") struct RoundTests {
  private var master = MasterStory()

  init() {
    master.connect()
    _ = master.place("n")
    offer()
  }

  private mutating func offer() { master.offer(.cores(100, memory: 64)) }

  /// Submits the chain a → b → c → d, in which each task writes a file with its name, and completes some tasks.
  private mutating func begin(completing count: Int = 3, _ edit: (inout TaskTemplate) -> Void = { _ in }) {
    var spec = JobSpec(id: "j")
    spec.templates = [TaskTemplate(command: ["work"], outputs: ["%{task}"])]
    edit(&spec.templates[0])
    for (i, name) in ["a", "b", "c", "d"].enumerated() {
      spec.append(name: name, template: 0, arguments: [], after: i == 0 ? [] : [numericCast(i - 1)])
    }
    master.submit(spec)
    for task in 0..<count { end(task + 1) }
  }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none, lacking paths: [String] = []) {
    offer()
    var end = master.end(task, paths.isEmpty ? reason : .dataMissing)
    end.detail = TaskEnd.Detail()
    let names = ["a", "b", "c", "d"]
    let attempt = end.attempt
    end.detail?.missingInputs = paths.compactMap { path in
      try? DataName(set: "j", path: path).bound(
        to: names.firstIndex(of: path).map { master.attempt($0 + 1) } ?? .none
      )
    }
    if end.reason == .none {
      end.detail?.outputs.set(files: [WrittenFile(path: names[task - 1], origin: attempt, digest: 1)])
    }
    master.report { [end] in $0.ends = [end] }
    offer()
  }

  private var states: [TaskState] { (1...4).map(master.state) }

  private mutating func view(_ task: String) throws -> TaskView {
    let request = master.request()
    let selector = TaskSelector(job: "j", task: task)
    master.turn(.asked(request, .tasks(Query.TaskFilter(selector: selector, details: true))))
    let views = master.sent.compactMap { if case .answered(_, .tasks(let all, _)) = $0 { all } else { nil } }
    return try #require(views.first?.first)
  }

  private func check() throws {
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `producers run again recursively, and tasks between them keep their results`() throws {
    begin()
    end(4, lacking: ["c"])
    #expect(states == [.succeeded, .succeeded, .assigned, .blocked])
    end(3, lacking: ["a"])
    #expect(states == [.assigned, .succeeded, .queued, .blocked])
    try check()
    for task in [1, 3, 4] { end(task) }
    #expect(states == [.succeeded, .succeeded, .succeeded, .succeeded])
    let notes = try ["a", "b"].map { try view($0).rerunNote }
    #expect(notes == ["ran again because its output \"a\" was lost", nil])
  }

  @Test mutating func `a producer is repeated three times, until a user retries it`() {
    begin()
    for _ in 0..<2 {
      for _ in 0..<3 {
        end(4, lacking: ["c"])
        end(3)
      }
      end(4, lacking: ["c"])
      #expect(states == [.succeeded, .succeeded, .succeeded, .failed])
      master.order(.retry(alsoCancelled: false, alsoCompleted: true), "j/c", "j/d")
      end(3)
    }
  }

  @Test(arguments: NodeLossChoice.allCases)
  mutating func `a task is repeated only if it may run again`(choice: NodeLossChoice) {
    begin { $0.onNodeLoss = choice }
    end(4, lacking: ["c"])
    #expect((states == [.succeeded, .succeeded, .succeeded, .failed]) == (choice == .fail))
  }

  @Test mutating func `nothing is repeated if one input has no producer`() {
    begin()
    end(4, lacking: ["c", "typo"])
    #expect(states == [.succeeded, .succeeded, .succeeded, .failed])
  }

  @Test mutating func `a retry changes only the task that failed, and only if it then fits a node`() throws {
    begin(completing: 1)
    end(2, .outOfMemory)
    master.submit(.of(1, id: "k"))
    master.order(.retry(alsoCancelled: false, change: ResourceChange(memory: .to(65 << 30))), "j")
    #expect(master.newEntries.isEmpty)
    master.order(.retry(alsoCancelled: false, change: ResourceChange(memory: .to(40 << 30))), "j")
    master.submit(.of(1, id: "l"))
    let sizes = try ["b", "c"].map { try view($0).resources.memory }
    #expect(sizes == [40 << 30, 64 << 20])
    try check()
    end(2, .outOfMemory)
    var failed = try view("b")
    failed.reason = .outOfMemory
    #expect(failed.failureHint == "Give it more with `reeve retry j/b --memory 64GiB`.")
  }

  @Test mutating func `a task in a rack's backlog returns, and is assigned with its new request`() throws {
    begin(completing: 0)
    master.order(.resize(ResourceChange(cpuMillis: .by(2_000))), "j")
    #expect(
      master.commands.contains { if case .order(_, let all) = $0 { !all.recalls.isEmpty } else { false } }
    )
    try check()
    master.report { [attempt = master.named(1)] in $0.returned = [attempt] }
    offer()
    let attempt = try #require(master.core.state.active[1])
    #expect(master.core.state.templates[attempt.template.index].resources.cpuMillis == 3_000)
  }
}
