import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: producers and readers of files") struct LineageTests {
  private var master = MasterStory()
  private var spec = JobSpec(id: "j")
  private var lastEnd: Int64 = 9
  private static let each = DependencyKind(isEach: true)

  /// Adds a task, or an array of `count` tasks.
  private mutating func step(
    _ name: String,
    count: UInt32 = 0,
    reads: [String] = [],
    writes: [String] = [],
    after: [UInt32] = [],
    _ kind: DependencyKind = .init()
  ) {
    let entry = UInt32(spec.entryCount)
    spec.templates.append(TaskTemplate(command: ["run"], inputs: reads, outputs: writes))
    spec.append(name: name, template: Int(entry), arguments: [], after: [])
    for target in after { spec.appendDependency(target, kind) }
    if count > 0 { spec.arrays.append(TaskArray(entry: entry, runs: [.init(first: 1, count: count)])) }
  }

  private mutating func begin() {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    settle()
  }

  private mutating func settle() {
    master.offer(.cores(100, memory: 64))
    var restoration = Restoration()
    for part in master.core.state.parts() { try? restoration.restore(part) }
    let isRestored =
      (try? restoration.finish().state) == master.core.state && master.replayed == master.core.state
    #expect(master.core.violations() == [] && isRestored)
  }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none, with files: [String: UInt64] = [:])
  {
    var end = master.end(task, reason)
    let written = files.map { WrittenFile(path: $0, origin: end.attempt, digest: $1) }
    lastEnd += 1
    end.detail = TaskEnd.Detail()
    end.ended = WallTime(microseconds: lastEnd)
    end.detail?.outputs.set(files: written)
    master.report { [end] in $0.ends = [end] }
    settle()
  }

  private mutating func repeatFirst(with files: [String: UInt64]) {
    master.order(.retry(alsoCancelled: false, alsoCompleted: true), "j/split")
    settle()
    end(1, with: files)
  }

  private func binding(_ task: Int) -> String {
    master.referred[task]?.last.map { $0.value + $0.problem } ?? ""
  }
  private var states: [TaskState] { (1...spec.count).map(master.state) }

  @Test(arguments: [false, true]) mutating func `each reader gets the file of its counterpart`(
    awaitsAll: Bool
  ) throws {
    step("count", count: 2, writes: ["x"])
    step("plot", count: 2, reads: ["x"], after: [0], Self.each)
    if awaitsAll { spec.appendDependency(0, .init()) }
    try spec.validate()
    begin()
    for task in [1, 2] { end(task, with: ["x": 1]) }
    #expect([3, 4].map(binding) == [1, 2].map { "\(master.attempt($0))" })
  }

  @Test(arguments: [["x"], ["*"]]) mutating func `two producers reject the job, or fail the reader`(
    reads: [String]
  ) {
    step("count", count: 2, writes: ["x"])
    step("plot", reads: reads, after: [0])
    let job = spec
    let refusal = #expect(throws: Refusal.self) { try job.validate() }
    #expect(refusal?.message.contains("\"count.1\" and \"count.2\"") == true)
    spec.templates[0].outputs = ["*"]
    begin()
    for task in [1, 2] { end(task, with: ["x": 1]) }
    #expect(binding(3).contains("\"j/count.1\" and \"j/count.2\""))
  }

  @Test mutating func `no other file replaces that of a failed counterpart`() {
    step("count", count: 2, writes: ["x"])
    step("plot", count: 2, reads: ["x"], after: [0], DependencyKind(.ended, isEach: true))
    begin()
    end(2, with: ["x": 1])
    end(1, .exitCode)
    #expect(binding(3).contains("j/count.1 didn't complete"))
  }

  @Test mutating func `a pattern selects the files of those producers that have completed`() {
    step("part", count: 2, writes: ["p*"])
    step("all", reads: ["*.txt"], after: [0], DependencyKind(.ended))
    begin()
    end(1, .timedOut)
    end(2, with: ["p2.txt": 1, "p2.log": 2])
    #expect(binding(3) == "\n/\(master.attempt(2))/j:p2.txt")
    // The reader runs again when the missing part arrives.
    end(3)
    master.order(.retry(alsoCancelled: false), "j")
    settle()
    end(1, with: ["p1.txt": 1])
    #expect(master.state(3) == .assigned && binding(3).contains("p1.txt"))
  }

  @Test mutating func `a second writer fails a distant reader that has completed`() {
    step("first", writes: ["*"])
    step("second", writes: ["*"])
    step("between", after: [0])
    step("read", reads: ["x"], after: [2])
    begin()
    end(1, with: ["x": 1])
    for task in [3, 4] { end(task) }
    end(2, with: ["x": 2])
    #expect(master.state(4) == .assigned && binding(4).contains("ambiguous"))
  }

  /// A completed reader with a running dependent, and a dependent that reads nothing.
  private mutating func beginSplit(_ edit: (inout JobSpec) -> Void = { _ in }) {
    step("split", writes: ["x"])
    step("read", reads: ["x"], after: [0])
    step("later", after: [1])
    step("beside", after: [0])
    edit(&spec)
    begin()
    end(1, with: ["x": 1])
    for task in [2, 4] { end(task) }
    master.report { [start = master.start(3)] in $0.started = [start] }
  }

  @Test mutating func `only a different repeat outdates readers and their dependents`() {
    beginSplit()
    repeatFirst(with: ["x": 1])
    #expect(states == [.succeeded, .succeeded, .running, .succeeded])
    repeatFirst(with: ["x": 2])
    end(3)
    #expect(states == [.succeeded, .assigned, .blocked, .succeeded] && binding(2) == "\(master.attempt(1))")
    for task in [2, 3] { end(task) }
    #expect(Set(states) == [.succeeded])
  }

  @Test mutating func `an outdated task doesn't continue from its checkpoint, even after a retry`() {
    beginSplit { $0.templates[2].checkpoint = CheckpointRule(directory: "state") }
    master.order(.cancel, "j/later")
    end(3)
    repeatFirst(with: ["x": 2])
    end(2)
    master.order(.retry(alsoCancelled: true), "j")
    settle()
    #expect(binding(3) == "\(master.attempt(2))")
  }

  @Test mutating func `an outdated task in a part without inputs doesn't continue from its checkpoint`() {
    beginSplit { $0.isOpen = true }
    var part = JobSpec.of(1, id: "j")
    part.addition = "more"
    part.templates[0].checkpoint = CheckpointRule(directory: "state")
    part.externalDependencies = [ExternalDependency(entry: 0, job: "", task: "read")]
    master.submit(part)
    settle()
    master.report { [start = master.start(5)] in $0.started = [start] }
    repeatFirst(with: ["x": 2])
    for task in [5, 2] { end(task) }
    #expect(binding(5) == "\(master.attempt(2))")
  }

  /// Completes the producers of `x` and `y`.
  private mutating func beginSources() {
    step("split", writes: ["x"])
    step("other", writes: ["y"])
    begin()
    end(1, with: ["x": 1])
    end(2, with: ["y": 1])
  }

  /// Runs another job. Its task 3 completes with an input, and its task 4 fails with `j:x` and a checkpoint.
  private mutating func failReaders(completingWith input: String) {
    spec = JobSpec(id: "k")
    step("good", reads: [input])
    step("bad", reads: ["j:x"])
    spec.templates[1].checkpoint = CheckpointRule(directory: "state")
    master.submit(spec)
    settle()
    end(3)
    end(4, .exitCode)
  }

  private mutating func retryReaders(alsoCompleted: Bool = false) -> [TaskState] {
    master.order(.retry(alsoCancelled: false, alsoCompleted: alsoCompleted), "k")
    settle()
    return [3, 4].map(master.state)
  }

  @Test mutating func `a retry doesn't mix two versions of another job's file`() {
    beginSources()
    failReaders(completingWith: "j:x")
    // The second repeat is equal to the first, and must not hide it.
    for _ in 0..<2 { repeatFirst(with: ["x": 2]) }
    #expect(retryReaders() == [.succeeded, .failed])
    #expect(retryReaders(alsoCompleted: true) == [.assigned, .assigned])
  }

  @Test mutating func `a retry with a mended input keeps other results, but not its checkpoint`() {
    beginSources()
    failReaders(completingWith: "j:y")
    repeatFirst(with: ["x": 2])
    #expect(retryReaders() == [.succeeded, .assigned])
    #expect(binding(4) == "\(master.attempt(4))")
  }

  @Test(arguments: [false, true]) mutating func `an earlier change or an equal repeat doesn't affect a retry`(
    isEarlier: Bool
  ) {
    beginSources()
    if isEarlier { repeatFirst(with: ["x": 2]) }
    failReaders(completingWith: "j:x")
    if !isEarlier { repeatFirst(with: ["x": 1]) }
    #expect(retryReaders() == [.succeeded, .assigned])
    // The checkpoint of the failed attempt is still valid.
    #expect(binding(4) == "\(isEarlier ? master.attempt(3) : master.attempt(1))")
  }

  @Test mutating func `failed readers and their handlers follow the latest input`() {
    step("split", writes: ["x"])
    step("read", reads: ["x"], after: [0])
    step("alarm", after: [1], DependencyKind(.failed))
    begin()
    end(1, with: ["x": 1])
    end(2)
    repeatFirst(with: ["x": 2])
    end(2, .exitCode)
    end(3)
    #expect(states == [.succeeded, .failed, .succeeded])
    repeatFirst(with: ["x": 3])
    end(2)
    #expect(states == [.succeeded, .succeeded, .skipped])
  }

  @Test mutating func `a cancel counts while an outdated attempt stops`() {
    beginSplit()
    repeatFirst(with: ["x": 2])
    master.order(.cancel, "j/later")
    end(3)
    #expect(master.state(3) == .cancelled)
  }

  @Test mutating func `an outdated attempt doesn't return with its lost node`() {
    beginSplit()
    let start = master.start(3)
    master.offer(.zero)
    master.turn(
      .rackReported(
        1,
        {
          var report = RackReport(); report.lost = [master.lost(3)]; return report
        }()
      ),
      .ordered(master.request(), .hold, [TaskSelector(job: "j", task: "later")], by: "")
    )
    repeatFirst(with: ["x": 2])
    end(2)
    master.report { $0.started = [start] }
    #expect(master.state(3) == .queued)
  }

  @Test(arguments: [1, 2]) mutating func `a different repeat fails if a task must not run twice`(entry: Int) {
    beginSplit { $0.templates[entry].onNodeLoss = .fail }
    repeatFirst(with: ["x": 2])
    #expect(states == [.failed, .succeeded, .running, .succeeded])
  }
}
