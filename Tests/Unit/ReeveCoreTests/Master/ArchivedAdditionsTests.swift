import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

/// A master with one large node, and an archive that answers at once.
private struct ArchivingMaster {
  var story: MasterStory
  /// The effects of the last step, without those for the archive.
  private(set) var sent: [MasterEffect] = []
  var rows: [JobNumber: ArchiveRow] = [:]
  var isComplete = true

  init(keeping limit: FinishedJobs) {
    var settings = MasterCore.Settings.prompt
    settings.finishedMax = limit
    story = MasterStory(settings: settings)
    story.connect()
    _ = story.place("n")
    step { $0.offer(.cores(100_000, memory: 64)) }
  }

  var state: ClusterState { story.core.state }

  mutating func step(_ body: (inout MasterStory) -> Void) {
    story.time += 1_000
    body(&story)
    sent = []
    var unread = story.sent
    while !unread.isEmpty {
      switch unread.removeFirst() {
      case .archive(let batch):
        for row in batch { rows[row.job.number] = row }
        story.turn(.archived(isStored: true))
      case .lookUp(let number, let keys):
        story.turn(.lookedUp(number, .success(rows.rows(matching: keys).map(\.job)), isComplete: isComplete))
      case let effect:
        sent.append(effect)
        continue
      }
      unread += story.sent
    }
  }

  var refusal: Refusal? {
    for effect in sent {
      switch effect {
      case .submitted(_, .failure(let refusal)), .obeyed(_, .failure(let refusal)),
        .replied(_, .failure(let refusal)):
        return refusal
      default: continue
      }
    }
    return nil
  }

  mutating func ask(_ query: Query) -> Answer? {
    step { $0.turn(.asked(RequestNumber(0), query)) }
    for case .answered(_, let answer) in sent { return answer }
    return nil
  }

  /// All pages. The clock stands still, because their number differs between masters.
  mutating func tasks(_ selector: TaskSelector, limit: Int) -> [TaskView] {
    let time = story.time
    defer { story.time = time }
    var filter = Query.TaskFilter(selector: selector, limit: limit)
    var all: [TaskView] = []
    while case .tasks(let views, let next) = ask(.tasks(filter)) {
      #expect(views.count <= limit)
      all += views
      guard next != 0 else { break }
      filter.after = next
    }
    return all
  }

  mutating func parts(limit: Int) -> [(position: Int, states: TaskStates)] {
    let time = story.time
    defer { story.time = time }
    var filter = PartFilter()
    filter.limit = limit
    var all: [JobCopy] = []
    repeat {
      filter.after = all.last?.lastTask ?? TaskNumber(0)
      step { $0.turn(.copiesWanted(RequestNumber(0), .parts(JobID("j"), filter))) }
      for case .copied(_, let page) in sent { all += page }
    } while all.last?.lastTask ?? filter.after != filter.after
    return all.map { ($0.position, $0.states) }
  }

  mutating func end(_ task: Int, _ reason: FailureReason = .none, writing path: String? = nil) {
    var end = story.end(task, reason)
    if let path {
      var detail = TaskEnd.Detail()
      detail.outputs.set(files: [WrittenFile(path: path, origin: end.attempt, digest: 1)])
      end.detail = detail
    }
    step { $0.report { $0.ends = [end] } }
  }

  mutating func open() {
    var spec = JobSpec.of(0)
    spec.isOpen = true
    step { $0.submit(spec) }
  }

  mutating func add(_ name: String, change: (inout JobSpec) -> Void = { _ in }) {
    var spec = JobSpec.of(0)
    spec.addition = name
    spec.append(name: name, template: 0, arguments: [], after: [])
    change(&spec)
    step { $0.submit(spec) }
  }

  mutating func settle() { for _ in 0..<3 { step { $0.turn() } } }

  /// The names of the additions in memory.
  var additions: [String] { state.jobs.jobs.map(\.spec.addition).filter { !$0.isEmpty } }
}

@Suite("Master core: archived additions") struct ArchivedAdditionsTests {
  private static let nothing = FinishedJobs(jobs: 0, tasks: 0, bytes: 0)
  private var master = ArchivingMaster(keeping: Self.nothing)

  /// Opens a job whose first two additions stay as samples.
  private mutating func begin() {
    master.open()
    for (task, name) in zip(1..., ["a", "b"]) {
      master.add(name)
      master.end(task)
    }
  }

  @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>)
  func `a master that archives additions answers like one that keeps them`(seed: UInt64) {
    var masters = [ArchivingMaster(keeping: .unlimited), ArchivingMaster(keeping: Self.nothing)]
    var random = SeededRandom(seed)
    var hasArchived = false
    func compare<Value: Equatable>(_ what: String, _ body: (inout ArchivingMaster) -> Value) {
      let expected = body(&masters[0])
      let actual = body(&masters[1])
      #expect(actual == expected, "\(what)")
    }
    func change(_ what: String, _ body: (inout ArchivingMaster) -> Void) {
      compare(what) { master in
        body(&master)
        return master.sent.filter {
          switch $0 {
          case .submitted, .obeyed: true
          default: false
          }
        }
      }
    }
    change("open") { $0.open() }
    for step in 0..<120 {
      let earlier = "t\(Int.random(in: 0...step, using: &random))"
      let active = masters[0].state.active.keys.sorted().map(\.index)
      switch Int.random(in: 0..<20, using: &random) {
      case 0..<3: change("add") { $0.add("t\(step)") }
      case 3..<7:
        let kind = DependencyKind([.succeeded, .succeeded, .failed, .ended].randomElement(using: &random)!)
        let target = masters[0].additions.randomElement(using: &random) ?? earlier
        change("add after \(target)") {
          $0.add("t\(step)") {
            $0.externalDependencies = [ExternalDependency(entry: 0, job: JobID(""), task: target, kind)]
          }
        }
      case 7: change("repeat \(earlier)") { $0.add(earlier) }
      case 8: change("take \(earlier)") { $0.add(earlier) { $0.addition = "other\(step)" } }
      case 9: change("cancel \(earlier)") { $0.step { $0.order(.cancel, "j/\(earlier)") } }
      case 10:
        let command = OperatorCommand.retry(
          alsoCancelled: true,
          alsoCompleted: Int.random(in: 0..<4, using: &random) == 0
        )
        let selector = Bool.random(using: &random) ? "j" : "j/\(earlier)"
        change("retry \(selector)") { $0.step { $0.order(command, selector) } }
      case 11 where step > 100: change("close") { $0.step { $0.order(.close, "j") } }
      default:
        for task in active where Int.random(in: 0..<3, using: &random) > 0 {
          let reason: FailureReason = Int.random(in: 0..<4, using: &random) == 0 ? .exitCode : .none
          change("end") { $0.end(task, reason) }
        }
      }
      let limit = Int.random(in: 1...9, using: &random)
      let selector = TaskSelector(
        job: "j",
        state: [nil, "failed", "completed", "cancelled"].randomElement(using: &random)!
      )
      compare("job") { $0.ask(.jobs(Query.JobFilter(job: JobID("j")))) }
      compare("tasks") { $0.tasks(selector, limit: limit) }
      compare("task") { $0.tasks(TaskSelector(job: "j", task: earlier), limit: 1) }
      compare("whole job") { $0.ask(.explain(TaskSelector(job: "j"))).map(\.isRefusal) }
      compare("parts") { $0.parts(limit: limit).map { "\($0.position) \($0.states[0])" } }
      hasArchived = hasArchived || masters[1].additions.count + 3 < masters[0].additions.count
      #expect(masters[1].story.core.violations() == [])
    }
    #expect(hasArchived)
    #expect(masters[1].story.replayed == masters[1].state)
  }

  @Test mutating func `an accept leaves after its results are acknowledged, and its names stay taken`() {
    let session = SessionNumber(9)
    var updates: [UInt64] = []
    master.step { $0.subscribe("f", on: session) }
    func accept(_ name: String) {
      master.step { $0.demand(1, of: .cores(1), on: session) }
      var offers: [OfferID] = []
      for case .offered(_, let sent) in master.sent { offers += sent.map(\.id) }
      master.step { $0.accept(offers, 1, of: "f", named: name, on: session) }
    }
    for (task, name) in zip(1..., ["a", "b", "c", "d"]) {
      accept(name)
      master.end(task)
      for case .updated(_, let sent) in master.sent { updates += sent.map(\.id) }
    }
    master.settle()
    #expect(master.additions == ["a", "b", "c", "d"])
    master.step { $0.say(.acknowledge(updates), on: session) }
    master.step { $0.subscribe("f", on: SessionNumber(10)) }
    for case .updated(_, let sent) in master.sent { updates += sent.map(\.id) }
    master.step { $0.say(.acknowledge(updates), on: SessionNumber(10)) }
    master.settle()
    #expect(master.additions == ["a", "b"])
    master.step { $0.accept([OfferID(1)], 1, of: "f", named: "c", on: SessionNumber(10)) }
    #expect(master.refusal == nil && master.state.jobs.nextTask == TaskNumber(5))
    master.step { $0.say(.reconcile(["d-0"]), on: SessionNumber(10)) }
    var states: [TaskState?] = []
    for case .updated(_, let sent) in master.sent { states += sent.map(\.state) }
    #expect(states == [.succeeded])
  }

  @Test mutating func `a reader brings back all writers of its input, and stays with them`() {
    begin()
    for (task, path) in zip(3..., ["x", "y", "y", "z"]) {
      master.add("w\(task)") { $0.templates[0].outputs = [path] }
      master.end(task, writing: path)
    }
    master.settle()
    #expect(master.additions == ["a", "b"])
    master.add("ambiguous") { $0.templates[0].inputs = ["y"] }
    #expect(master.story.referred[7]?.first?.problem.contains("both write") == true)
    master.add("x") { $0.templates[0].inputs = ["%{task}"] }
    #expect(master.story.referred[8]?.map(\.problem) == [""])
    master.end(8)
    master.settle()
    #expect(master.additions == ["a", "b", "w3", "w4", "w5", "ambiguous", "x"])
  }

  @Test mutating func `an incomplete archive lets no lost addition run again`() {
    begin()
    master.add("c")
    master.end(3)
    master.settle()
    master.rows = [:]
    master.isComplete = false
    master.add("c")
    #expect(master.refusal?.field == "archive" && master.additions == ["a", "b"])
  }

  @Test mutating func `an array can't take the name of an archived task`() {
    begin()
    master.add("tile.3")
    master.end(3)
    master.settle()
    master.add("tile") {
      $0.arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 1, count: 5)])]
    }
    #expect(master.refusal?.code == .duplicate)
  }

  @Test mutating func `failures of archived additions count towards the job's limit`() {
    var spec = JobSpec.of(0)
    spec.isOpen = true
    spec.failuresMax = 5
    master.step { $0.submit(spec) }
    for task in 1...5 {
      master.add("t\(task)")
      #expect(master.refusal == nil)
      master.end(task, .exitCode)
      master.settle()
    }
    master.add("late")
    #expect(master.refusal?.message.contains("is closed") == true)
  }

  @Test(arguments: [FailureReason.none, .exitCode])
  mutating func `an alternative keeps the outcome of a forgotten target`(reason: FailureReason) {
    for id in ["a", "b", "c"] { master.step { $0.submit(.of(1, id: id)) } }
    var either = DependencyKind(.succeeded)
    either.isAlternative = true
    var spec = JobSpec.of(1, id: "d")
    spec.externalDependencies = [("a", either), ("b", either), ("c", DependencyKind(.succeeded))].map {
      ExternalDependency(entry: 0, job: JobID($0), task: "", $1)
    }
    master.step { $0.submit(spec) }
    master.end(1, reason)
    master.step { $0.order(.forget, "a") }
    #expect(master.refusal == nil)
    master.end(3)
    #expect(master.story.state(4) == (reason == .none ? .assigned : .blocked))
    #expect(master.story.core.violations() == [])
  }

  @Test mutating func `a partly failed array is forgotten while another one waits for it task by task`() {
    var spec = JobSpec.of(1, id: "a")
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 2)])]
    master.step { $0.submit(spec) }
    master.step { $0.submit(.of(1, id: "gate")) }
    spec.id = "b"
    spec.externalDependencies = [
      ExternalDependency(entry: 0, job: "a", DependencyKind(isEach: true)),
      ExternalDependency(entry: 0, job: "gate", task: ""),
    ]
    master.step { $0.submit(spec) }
    master.end(1, .exitCode)
    master.end(2)
    master.step { $0.order(.forget, "a") }
    #expect(master.refusal == nil)
    master.end(3)
    #expect([4, 5].map(master.story.state) == [.failed, .assigned])
    master.step { $0.order(.retry(alsoCancelled: false), "b") }
    #expect(master.refusal?.message.contains("was forgotten") == true)
    #expect(master.story.core.violations() == [] && master.story.replayed == master.state)
  }
}

extension Answer {
  fileprivate var isRefusal: Bool { if case .refused = self { true } else { false } }
}
