import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: output values") struct OutputValuesTests {
  private var master = MasterStory()

  /// Creates a job with these entries. If `count` isn't 0, the first entry is an array of tasks 1 to `count`.
  private func job(
    array count: UInt32 = 0,
    _ entries: (name: String, words: [String], after: [UInt32])...
  ) -> JobSpec {
    var spec = JobSpec(id: "j")
    spec.templates = [TaskTemplate(command: ["run"], resources: .cores(1))]
    for entry in entries {
      spec.append(name: entry.name, template: 0, arguments: entry.words, after: entry.after)
    }
    if count > 0 { spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 1, count: count)])] }
    return spec
  }

  private mutating func begin(_ spec: JobSpec) {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    offer()
  }

  private mutating func offer() { master.offer(.cores(100, memory: 64)) }

  private mutating func end(_ task: Int, _ reason: FailureReason = .none, _ values: (String, String)...) {
    var end = master.end(task, reason)
    let all = values.map { TaskTemplate.Variable(name: $0, value: $1) }
    end.detail = (try? TaskOutputs(all)).map { TaskEnd.Detail(outputs: $0) }
    master.report { [end] in $0.ends = [end] }
    offer()
  }

  private func check() {
    #expect(master.core.violations().isEmpty && master.replayed == master.core.state)
  }

  @Test mutating func `a launch has only the values that it refers to`() {
    begin(job(("fetch", [], []), ("use", ["%{fetch.rows}"], [0]), ("plain", ["%{rows}"], [0])))
    end(1, .none, ("rows", "1042"), ("best", "7"))
    #expect(master.launches.map(\.task) == [1, 2, 3])
    #expect(master.referred == [2: [ReferredOutput(name: "fetch.rows", value: "1042")]])
    check()
  }

  @Test mutating func `values of an array are in index order, whatever the order of the ends`() {
    begin(job(array: 3, ("part", [], []), ("all", ["%{part.n}", "%{part.2.n}"], [0])))
    for task in [3, 1, 2] { end(task, .none, ("n", "\(task)0")) }
    #expect(master.referred[4]?.map(\.value) == ["10 20 30", "20"])
    check()
  }

  @Test mutating func `a value that several launches share is sent once`() {
    var spec = job(("fetch", [], []), ("use", ["%{fetch.rows}"], [0]))
    spec.arrays = [TaskArray(entry: 1, runs: [.init(first: 0, count: 5)])]
    begin(spec)
    end(1, .none, ("rows", "1042"))
    #expect(master.referred.count == 5 && master.referred[6]?.map(\.value) == ["1042"])
    var one = LaunchBatch.of([1], as: 1)
    one.referLast(to: [ReferredOutput(name: "fetch.rows", value: "1042")])
    var all = LaunchBatch()
    for _ in 0..<3 { all.append(0, of: &one) }
    var other = LaunchBatch.of([1], as: 1)
    all.append(0, of: &other)
    #expect(all.outputs.map(\.lines) == [0..<3])
    #expect((0..<4).map { all.outputs(of: $0).count } == [1, 1, 1, 0])
  }

  @Test mutating func `in a task-by-task dependency, each task gets its own value`() {
    var spec = job(array: 2, ("part", [], []), ("next", ["%{part.n}"], []))
    spec.arrays.append(TaskArray(entry: 1, runs: [.init(first: 5, count: 2)]))
    spec.appendDependency(0, DependencyKind(isEach: true))
    begin(spec)
    end(2, .none, ("n", "b"))
    end(1, .none, ("n", "a"))
    #expect(master.referred.mapValues { $0.map(\.value) } == [3: ["a"], 4: ["b"]])
  }

  @Test mutating func `a missing value is reported with its task and key`() {
    begin(job(array: 2, ("part", [], []), ("all", ["%{part.n}"], [0])))
    end(1, .none, ("n", "1"))
    end(2)
    let problem = #"The task refers to %{part.n}, but task "part.2" didn't set "n"."#
    #expect(master.referred[3] == [ReferredOutput(name: "part.n", problem: problem)])
  }

  @Test mutating func `values that are too long for an argument are reported as a problem`() {
    begin(job(array: 40, ("part", [], []), ("all", ["%{part.n}"], [0])))
    for task in 1...40 { end(task, .none, ("n", String(repeating: "x", count: 4_000))) }
    #expect(master.referred[41]?.first?.problem.contains("131071 bytes") == true)
  }

  @Test(.slow) mutating func `values that are too long for a command line are reported as a problem`() {
    let keys = (0..<30).map { "k\($0)" }
    begin(job(array: 1_000, ("part", [], []), ("all", keys.map { "%{part.\($0)}" }, [0])))
    let values = keys.map { TaskTemplate.Variable(name: $0, value: String(repeating: "x", count: 100)) }
    master.offer(.cores(1_000, memory: 64))
    // So many launches take several turns.
    while master.core.nextDeadline == master.now.boot { master.turn() }
    let ends = (1...1_000).map { task in
      var end = master.end(task)
      end.detail = (try? TaskOutputs(values)).map { TaskEnd.Detail(outputs: $0) }
      return end
    }
    master.report { $0.ends = ends }
    offer()
    #expect(
      master.referred[1_001]?.map(\.problem).joined().contains("the limit for arguments is 2097152") == true
    )
  }

  @Test mutating func `only referenced values are kept, also for later rounds`() {
    begin(job(("fetch", [], []), ("other", [], []), ("use", ["%{fetch.rows}"], [0])))
    end(1, .none, ("rows", "1"), ("more", "3"))
    end(2, .none, ("rows", "2"))
    #expect(master.core.state.outputs.allRecords.rows == [NumberedTask(task: 1, value: .of(("rows", "1")))])
    end(3, .exitCode)
    #expect(master.core.state.outputs.allRecords.rows == [NumberedTask(task: 1, value: .of(("rows", "1")))])
    check()
    master.order(.retry(alsoCancelled: false), "j")
    offer()
    #expect(master.referred[3]?.map(\.value) == ["1"])
    end(3)
    #expect(master.core.state.outputs.allRecords.rows == [NumberedTask(task: 1, value: .of(("rows", "1")))])
    check()
  }

  @Test mutating func `a restarted master sends the same values`() throws {
    begin(job(("fetch", [], []), ("slow", [], []), ("use", ["%{fetch.rows}"], [0, 1])))
    end(1, .none, ("rows", "1042"))
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    master = MasterStory(after: master.entries)
    master.connect(
      registering: {
        var report = RackReport()
        report.started = [master.start(2)]
        return report
      }()
    )
    end(2)
    #expect(master.referred[3]?.map(\.value) == ["1042"])
  }

  @Test mutating func `a new series has its own values, and a cancelled task has none`() {
    begin(job(("fetch", [], []), ("use", ["%{fetch.rows}"], [0])))
    master.order(.cancel, "j/fetch")
    end(1, .none, ("rows", "old"))
    #expect(master.state(1) == .cancelled && master.core.state.outputs.isEmpty)
    master.order(.retry(alsoCancelled: true), "j")
    offer()
    end(1, .none, ("rows", "new"))
    #expect(master.referred[2]?.map(\.value) == ["new"])
    check()
  }

  @Test mutating func `tasks that are added to an open job can refer to earlier tasks`() {
    var spec = job(("north", [], []))
    spec.isOpen = true
    begin(spec)
    end(1, .none, ("rows", "5"))
    var more = job(("report", ["%{north.rows}"], []))
    more.addition = "more"
    more.externalDependencies = [ExternalDependency(entry: 0, job: "", task: "north")]
    master.submit(more)
    offer()
    #expect(master.referred[2] == [ReferredOutput(name: "north.rows", value: "5")])
    end(2)
    #expect(master.core.state.outputs.allRecords.rows == [NumberedTask(task: 1, value: .of(("rows", "5")))])
    master.order(.close, "j")
    check()
  }
}

@Suite("Agent core: launches that refer to values") struct ReferringLaunchTests {
  var story = AgentStory.welcomed()

  private mutating func launch(_ output: ReferredOutput) {
    let template = TaskTemplate(command: ["run", "%{fetch.rows}"], resources: .cores(4)).numbered(1)
    var batch = LaunchBatch.of([1], as: 1, carrying: [template])
    batch.referLast(to: [output])
    story.at(1, .rackOrdered(1, .launch(batch)))
  }

  @Test mutating func `values replace their placeholders`() {
    launch(ReferredOutput(name: "fetch.rows", value: "%{job}"))
    guard case .spawn(let spawns) = story.effects.first else { return #expect(Bool(false)) }
    #expect(spawns[0].placeholders.expand("a%{fetch.rows}b%{fetch.x}") == "a%{job}b%{fetch.x}")
  }

  @Test mutating func `a launch with a missing value fails with the reason and frees its resources`() {
    launch(ReferredOutput(name: "fetch.rows", problem: "It was not set."))
    #expect(story.spawned.isEmpty)
    #expect(story.reported.ends.map(\.reason) == [.dependencyFailed])
    #expect(story.reported.ends.first?.detail?.message == "It was not set.")
    story.at(2, .rackOrdered(1, .launch(.of([2], as: 1))))
    #expect(story.spawned == [2])
  }
}
