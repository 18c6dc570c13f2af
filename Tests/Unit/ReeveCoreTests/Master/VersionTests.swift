import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: readers of two versions") struct VersionTests {
  private var master = MasterStory()
  private var taskCount = 0

  init() {
    master.connect()
    _ = master.place("n")
  }

  private mutating func settle() {
    master.offer(.cores(1_000, memory: 64))
    var restoration = Restoration()
    for part in master.core.state.parts() { try? restoration.restore(part) }
    let isRestored =
      (try? restoration.finish().state) == master.core.state && master.replayed == master.core.state
    #expect(master.core.violations() == [] && isRestored)
  }

  /// Submits a job with the task `t`, or with such an array.
  /// - Returns: its first task.
  @discardableResult private mutating func submit(_ id: String, reads: [String] = [], count: UInt32 = 0)
    -> Int
  {
    var spec = JobSpec(id: JobID(id))
    spec.templates = [TaskTemplate(command: ["run"], inputs: reads, outputs: ["*"])]
    spec.append(name: "t", template: 0, arguments: [], after: [])
    if count > 0 { spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 1, count: count)])] }
    master.submit(spec)
    settle()
    defer { taskCount += spec.count }
    return taskCount + 1
  }

  private mutating func complete(_ task: Int, with files: [String: UInt64] = [:]) {
    var end = master.end(task, .none)
    let written = files.map { WrittenFile(path: $0, origin: end.attempt, digest: $1) }
    end.detail = TaskEnd.Detail()
    end.detail?.outputs.set(files: written)
    master.report { [end] in $0.ends = [end] }
    settle()
  }

  private mutating func retry(_ selector: String) {
    master.order(.retry(alsoCancelled: false, alsoCompleted: true), selector)
    settle()
  }

  private func problem(of task: Int) -> String { master.referred[task]?.map(\.problem).joined() ?? "" }

  private mutating func problem(ofNew id: String, reads: [String]) -> String {
    let task = submit(id, reads: reads)
    #expect(master.referred[task] != nil)
    return problem(of: task)
  }

  /// Completes `split`, and a chain of jobs after it.
  private mutating func runChain(length: Int) {
    complete(submit("split"), with: ["x": 1, "test": 1])
    for i in 1...length {
      complete(
        submit("fit\(i)", reads: [i == 1 ? "split:x" : "fit\(i - 1):model\(i - 1)"]),
        with: ["model\(i)": 1]
      )
    }
  }

  @Test(arguments: [1, 3, 40]) mutating func `a reader of two versions fails, and names both`(length: Int) {
    runChain(length: length)
    retry("split")
    complete(1, with: ["x": 2, "test": 2])
    let model = "fit\(length):model\(length)"
    let both =
      "split/t: \"model\(length)\" of fit\(length)/t comes from an older one than \"test\" of split/t."
    let mixed = problem(ofNew: "score", reads: [model, "split:test"])
    #expect(mixed.contains(both))
    #expect(problem(ofNew: "old", reads: [model]) == "")
    #expect(problem(ofNew: "new", reads: ["split:x", "split:test"]) == "")
  }

  @Test mutating func `an equal repeat is no new version`() {
    runChain(length: 1)
    retry("split")
    complete(1, with: ["x": 1, "test": 1])
    #expect(problem(ofNew: "score", reads: ["fit1:model1", "split:test"]) == "")
  }

  @Test mutating func `a repeat of the job between ends the conflict, even with an equal result`() {
    runChain(length: 1)
    retry("split")
    complete(1, with: ["x": 2, "test": 2])
    retry("fit1")
    let early = submit("early", reads: ["fit1:model1", "split:test"])
    complete(2, with: ["model1": 1])
    complete(early)
    #expect(problem(of: early) == "" && master.state(early) == .succeeded)
  }

  @Test mutating func `a reader whose newer input arrives after its launch fails at its end`() {
    runChain(length: 1)
    retry("split")
    let score = submit("score", reads: ["fit1:model1", "split:test"])
    complete(1, with: ["x": 2, "test": 2])
    complete(score)
    #expect(master.state(score) == .failed)
  }

  @Test mutating func `a change in an array affects only the results that derive from it`() {
    submit("split", count: 3)
    for task in 1...3 { complete(task, with: ["x\(task)": 1]) }
    submit("fit", reads: ["split:x%{index}"], count: 3)
    for i in 1...3 { complete(3 + i, with: ["model\(i)": 1]) }
    retry("split/t.2")
    complete(2, with: ["x2": 2])
    let first = submit("score", reads: ["fit:model%{index}", "split:x2"], count: 3)
    #expect((first..<first + 3).map { problem(of: $0).isEmpty } == [true, false, true])
  }

  @Test mutating func `the earlier results of a task aren't among its own sources`() {
    complete(submit("seed"), with: ["seed": 1])
    complete(submit("back", reads: ["seed:seed"]), with: ["feedback": 1])
    var lineage = Lineage()
    let sources = master.core.state.outputs[2]?.lineage.sources ?? []
    lineage.set(sources: sources, of: 1)
    #expect(sources.count == 1 && lineage.sources == [])
  }

  @Test func `many sources take bounded space, and each newer version is still found`() {
    let read = (1...1_000).map { (i: UInt64) in
      Lineage.Source(
        tasks: TaskNumber(3 * i)..<TaskNumber(3 * i + 1),
        since: AttemptID(i % 7),
        until: AttemptID(10 + i)
      )
    }
    var lineage = Lineage()
    lineage.set(sources: read, of: 1)
    #expect(lineage.sources.count == Lineage.sourcesMax)
    for source in read {
      let newer = Lineage.Source(
        tasks: source.tasks,
        since: source.until.advanced(by: 1),
        until: Lineage.always
      )
      #expect(lineage.sources.contains { $0.isOlder(than: newer) })
      #expect(!lineage.sources.contains { $0.isOlder(than: source) || source.isOlder(than: $0) })
    }
  }
}
