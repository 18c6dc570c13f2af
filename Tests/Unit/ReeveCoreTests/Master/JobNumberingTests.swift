import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: numbers as job IDs") struct JobNumberingTests {
  var master = MasterStory()

  private mutating func submit(_ spec: JobSpec) -> Result<Submission, Refusal>? {
    master.turn(.submitted(master.request(), spec))
    for case .submitted(_, let result) in master.sent { return result }
    return nil
  }

  /// Submits a job and returns its ID. `nil`: it was rejected.
  private mutating func id(of spec: JobSpec) -> JobID? { try? submit(spec)?.get().id }

  private mutating func id(_ chosen: String = "", key: String = "", tasks: Int = 1) -> JobID? {
    var spec = JobSpec.of(tasks, id: chosen)
    spec.key = key
    return id(of: spec)
  }

  private func restored() throws -> ClusterState {
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .ms(0)) { try restoration.restore($0) }
    return try restoration.finish().state
  }

  @Test mutating func `each job takes a number, but an addition takes none`() {
    #expect(id() == "1")
    #expect(id("nightly") == "nightly")
    var open = JobSpec(id: "")
    open.isOpen = true
    #expect(id(of: open) == "3")
    var more = JobSpec.of(3, id: "3")
    more.name = ""
    more.addition = "more"
    #expect(id(of: more) == "3")
    #expect(id() == "4")
    #expect(master.core.state.jobs[JobID("2")] == master.core.state.jobs[JobID("nightly")])
  }

  @Test mutating func `a repeated call gets the job of the first one`() throws {
    var spec = JobSpec.of(2, id: "")
    spec.key = "k"
    let first = try #require(submit(spec)).get()
    #expect(first == Submission(id: "1", tasks: 2, isDuplicate: false))
    #expect(id() == "2")
    #expect(try #require(submit(spec)).get() == Submission(id: "1", tasks: 2, isDuplicate: true))
    #expect(master.newEntries == [])
    #expect(id(key: "other", tasks: 2) == "3")
    // Another job with the same key is an error of the client.
    #expect(id(key: "k", tasks: 5) == nil)
  }

  @Test mutating func `a repeated call with a chosen ID differs from another call`() throws {
    var spec = JobSpec.of(2, id: "nightly")
    spec.key = "k"
    #expect(try #require(submit(spec)).get().isDuplicate == false)
    #expect(try #require(submit(spec)).get().isDuplicate)
    #expect(id("nightly", key: "other", tasks: 2) == nil)
    #expect(master.core.state.jobs.jobs.count == 1)
  }

  @Test mutating func `a key can't create a second job with another ID`() {
    #expect(id("a", key: "k") == "a")
    #expect(id("b", key: "k") == nil)
    var unnamed = JobSpec.of(1, id: "")
    unnamed.name = "a"
    unnamed.key = "k"
    #expect(id(of: unnamed) == "a")
    #expect(id(key: "n") == "2")
    #expect(id("c", key: "n") == nil)
    #expect(master.core.state.jobs.jobs.count == 2)
  }

  @Test mutating func `the next leader continues to number, and knows the keys`() throws {
    _ = id(key: "a")
    _ = id(key: "b")
    #expect(try restored() == master.core.state)
    master = MasterStory(after: master.entries)
    #expect(id(key: "b") == "2")
    #expect(id(key: "c") == "3")
  }

  @Test mutating func `a number isn't assigned again after its job is gone from the snapshot`() throws {
    _ = id()
    _ = id()
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .ms(0)) { part in
      guard case .head(var head) = part else { return }
      head.jobCount = 0
      head.taskCount = 0
      try restoration.restore(.head(head))
    }
    #expect(try restoration.finish().state.jobs.ids.next == "3")
  }

  @Test mutating func `a job can't wait for its own number`() {
    var spec = JobSpec.of(1, id: "")
    spec.externalDependencies = [ExternalDependency(entry: 0, job: "1", task: "t0")]
    #expect(id(of: spec) == nil)
    #expect(id() == "1")
    // The number belongs to another job now.
    #expect(id(of: spec) == "2")
  }

  @Test mutating func `a framework can't have a number as its ID`() {
    master.turn(.frameworkSubscribed(SessionNumber(1), FrameworkInfo(id: "7", role: "r")))
    #expect(master.newEntries == [])
    guard case .refuseFramework(_, let refusal)? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.field == "framework")
  }

  @Test mutating func `a number and an index select a task of an array`() throws {
    var spec = JobSpec.of(1, id: "")
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 5)])]
    _ = id()
    _ = try #require(submit(spec)).get()
    let third = TaskRange(first: 5, count: 1)
    #expect(try master.core.state.select(TaskSelector(job: "2.3")).get() == [third])
    #expect(try master.core.state.select(TaskSelector(job: "2", task: "t0.3")).get() == [third])
  }
}
