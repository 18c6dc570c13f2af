import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: the outputs of large arrays") struct ArrayOutputsTests {
  private var master = MasterStory()
  private var spec = JobSpec(id: "j", user: "eve")
  private static let each = DependencyKind(isEach: true)
  private static let folder = String(repeating: "results-2026/", count: 15)

  init() {
    master.connect()
    _ = master.place("n")
  }

  /// Adds a task, or an array of `count` tasks.
  private mutating func step(
    count: UInt32 = 0,
    reads: [String] = [],
    writes: [String] = [],
    after target: UInt32? = nil,
    _ kind: DependencyKind = .init()
  ) {
    let entry = UInt32(spec.entryCount)
    spec.templates.append(TaskTemplate(command: ["run"], inputs: reads, outputs: writes))
    spec.append(name: "step\(entry)", template: Int(entry), arguments: [], after: [])
    if let target { spec.appendDependency(target, kind) }
    if count > 0 { spec.arrays.append(TaskArray(entry: entry, runs: [.init(first: 1, count: count)])) }
  }

  /// - Returns: whether the job is accepted.
  private mutating func submit(limit: Int64 = UserLimits.builtInStoredBytes) -> Bool {
    var change = UserChange(name: UserRecord.defaultName)
    change.limits.storedBytes = limit
    master.order(.user(change))
    master.submit(spec)
    for case .lookUp(let number, _) in master.sent { master.turn(.lookedUp(number, .success([]))) }
    return master.core.state.jobs.taskCount > 0
  }

  /// Launches some tasks, and reports all of them at once, with their declared outputs.
  private mutating func complete(_ tasks: ClosedRange<Int>) throws {
    for _ in tasks where master.state(tasks.upperBound) == .queued {
      master.time += 1_000
      master.offer(.cores(tasks.count, memory: 4_096))
    }
    let layout = TaskLayout(of: spec)
    let ends = tasks.map { task in
      var end = master.end(task)
      let paths = spec.placeholders(at: task - 1, layout).expand(
        all: spec.templates[layout.entry(at: task - 1)].outputs
      )
      let files = paths.map { WrittenFile(path: $0, origin: end.attempt, digest: .max) }
      end.detail = TaskEnd.Detail()
      end.detail?.outputs.set(files: files)
      return end
    }
    master.report { $0.ends = ends }
    try #require(tasks.allSatisfy { master.state($0) == .succeeded })
  }

  private mutating func binding(_ task: Int) -> String {
    master.time += 60_000
    master.offer(.cores(4))
    return master.referred[task]?.last.map { $0.value + $0.problem } ?? ""
  }

  @Test(arguments: [
    ["out"], ["out-%{index}"], ["%{task}.a", "%{job}/%{index:7}.b", folder + "%{index}/c.h5"],
  ])
  mutating func `a million tasks with outputs and their readers fit into the default limit`(paths: [String]) {
    step(count: 1_000_000, writes: paths)
    step(count: 1_000_000, reads: ["out-%{index}"], writes: ["sum-%{index}"], after: 0, Self.each)
    step(after: 1)
    #expect(submit())
  }

  @Test(arguments: ["%{attempt}", "out-%{index}-*", "%{index}000"])
  mutating func `paths that can't be packed count in full`(path: String) {
    step(count: 1_000_000, writes: [path])
    #expect(!submit())
  }

  @Test(arguments: [["out"], ["a-%{index}", "%{task}.b", folder + "%{index:5}/c.h5"]])
  mutating func `the estimate at the submission is near the size of the records`(paths: [String]) throws {
    step(count: 1_500, writes: paths)
    step(count: 1_500, reads: [paths[0]], writes: ["sum-%{index}"], after: 0, Self.each)
    var limit: Int64 = 40_000
    while !submit(limit: limit) { limit += 2_000 }
    try complete(1...1_500)
    try complete(1_501...3_000)
    #expect((limit * 3 / 4...limit).contains(Int64(master.core.state.outputs.storedBytes)))
    #expect(
      master.referred[2_734]?.last?.value == "\(master.core.state.outputs[1_234]?.files[0].origin ?? .none)"
    )
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state && master.replayed == master.core.state)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a job returns from the archive with its records`() throws {
    step(count: 300, writes: ["out-%{index}"])
    #expect(submit())
    try complete(1...300)
    var state = master.core.state
    let job = state.archiveRow(of: JobNumber(1)).job
    state.apply(.jobsArchived([job.number]))
    #expect(state.outputs == OutputTable())
    state.apply(.jobUnarchived(job))
    #expect(state.outputs == master.core.state.outputs && job.outputs.rows == [])
  }

  @Test mutating func `a snapshot with a repeated or misplaced block is rejected`() throws {
    step(count: 8, writes: ["out-%{index}"])
    #expect(submit())
    try complete(1...8)
    let extent = OutputBlock.Extent(tasks: TaskRange(first: 2, count: 7), firstIndex: 2, step: 1)
    var misplaced = OutputBlock(extent, baseAttempt: .none)
    _ = misplaced.set(TaskOutputs(), of: 2)
    for records in [master.core.state.outputs.allRecords, OutputRecords(blocks: [misplaced])] {
      var restoration = Restoration()
      for part in master.core.state.parts() { try restoration.restore(part) }
      #expect(throws: SnapshotFlaw.self) { try restoration.restore(.outputs(records)) }
    }
  }

  @Test(.slow) mutating func `a pattern selects among more outputs than the master can list`() throws {
    step(count: 6_300, writes: "abcdefghijklmnop".map { "out-%{index}.\($0)" })
    step(reads: ["out-612[34].a", "out-7.b"], after: 0)
    step(reads: ["*"], after: 0)
    #expect(submit())
    try complete(1...6_300)
    let origins = [7, 6_123, 6_124].compactMap {
      master.core.state.outputs[TaskNumber($0)]?.files.first?.origin
    }
    #expect(binding(6_301) == "\(origins[0])\n/\(origins[1])/j:out-6123.a\n/\(origins[2])/j:out-6124.a")
    #expect(binding(6_302).contains("too many for a pattern"))
  }
}
