import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: resumed jobs") struct ResumeTests {
  var master = MasterStory()
  let job = JobSpec.of(2, id: "flow")

  /// Completes the first task of a job, and lets the second one fail.
  private mutating func run(_ spec: JobSpec) {
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    master.offer(.cores(10, memory: 64))
    master.report { [ends = [master.end(1), master.end(2, .exitCode)]] in $0.ends = ends }
  }

  private mutating func plan(_ spec: JobSpec, _ evidence: ResumePlan.Evidence = .init()) throws -> ResumePlan
  {
    master.turn(.copiesWanted(master.request(), .job("flow")))
    var copies: [JobCopy] = []
    for case .copied(_, let found) in master.sent { copies = found }
    var plan = try ResumePlan(spec, resuming: try #require(copies.first), rerun: [])
    plan.check(evidence)
    return plan
  }

  private mutating func resumed(as fileID: JobID) throws -> JobSpec {
    var spec = job
    spec.files = try plan(job).files
    spec.files.id = fileID
    return spec
  }

  @Test mutating func `IDs, reused tasks and deletions survive the journal and a snapshot`() throws {
    run(job)
    master.submit(try resumed(as: "second"))
    master.offer(.cores(10, memory: 64))
    master.report { [end = master.end(4)] in $0.ends = [end] }
    master.submit(try resumed(as: "third"))
    master.order(.deleteFiles, "1")
    let state = master.core.state
    #expect(state.jobs.jobs.map(\.spec.id) == ["1", "2", "flow"])
    #expect(state.jobs.jobs.map(\.spec.fileID) == ["flow", "second", "third"])
    #expect(state.jobs.jobs[2].spec.files.keptIDs == ["flow", "second"])
    #expect(state.jobs.isOver(JobNumber(3)) && state.jobs.jobs[0].spec.files.isDeleted)
    var restoration = Restoration()
    try state.forEachPart(at: .ms(0)) { try restoration.restore($0) }
    #expect(try restoration.finish().state == state)
    #expect(master.replayed == state)
  }

  @Test mutating func `files don't expire before those of the job that reuses them`() throws {
    run(job)
    master.submit(try resumed(as: "second"))
    master.time += 40 * 86_400_000
    master.turn(.asked(master.request(), .fileNeeds(["flow"], withInputs: true)))
    var needed: [JobID] = []
    for case .answered(_, .fileNeeds(let needs)) in master.sent { needed = needs.unfinished }
    #expect(needed == ["flow"])
  }

  @Test(arguments: [true, false])
  mutating func `a plan is rejected after a deletion or another resumption`(isDeleted: Bool) throws {
    run(job)
    let late = try resumed(as: "late")
    if isDeleted { master.order(.deleteFiles, "flow") } else { master.submit(try resumed(as: "early")) }
    master.submit(late)
    #expect(master.newEntries == [])
  }

  @Test mutating func `a task runs if the history lacks its result`() throws {
    var spec = job
    spec.templates[0].outputs = ["out"]
    run(spec)
    var evidence = ResumePlan.Evidence()
    evidence.published = [master.attempt(1): ["out"]]
    #expect(try plan(spec, evidence).files.reusedCount == 0)
    evidence.result = { [end = master.end(1)] _ in end }
    #expect(try plan(spec, evidence).files.reusedCount == 1)
  }
}
