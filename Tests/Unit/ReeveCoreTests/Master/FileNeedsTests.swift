import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: files of finished jobs") struct FileNeedsTests {
  private var master = MasterStory()

  private mutating func needs(of jobs: JobID..., withInputs: Bool = false) -> FileNeeds? {
    master.turn(.asked(master.request(), .fileNeeds(jobs, withInputs: withInputs)))
    guard case .answered(_, .fileNeeds(let needs))? = master.sent.first else { return nil }
    return needs
  }

  private func answer() -> Result<Int, Refusal>? {
    for case .obeyed(_, let result) in master.sent { return result }
    return nil
  }

  /// Submits jobs of one task each, and ends the first one.
  private mutating func begin(_ specs: JobSpec...) {
    master.connect()
    _ = master.place("n")
    for spec in specs { master.submit(spec) }
    master.offer(.cores(10, memory: 64))
    var end = master.end(1)
    end.ended = WallTime(microseconds: 1_700_000_000_000_000 + master.time * 1_000)
    master.report { [end] in $0.ends = [end] }
  }

  @Test mutating func `files are kept until 30 days after the end of their job`() {
    begin(.of(1, id: "ended"), .of(1, id: "running"))
    #expect(
      needs(of: "ended", "running", "unknown")
        == FileNeeds(
          keptFor: .seconds(30 * 86_400),
          unfinished: ["running"],
          recent: ["ended"],
          unknown: ["unknown"]
        )
    )
    master.time += 30 * 86_400_000 + 1_000
    #expect(needs(of: "ended", "running")?.recent == [])
    #expect(needs(of: "ended", "running")?.unfinished == ["running"])
  }

  @Test mutating func `data that unfinished tasks read is needed, whatever its age`() {
    var reader = JobSpec.of(1, id: "reader")
    reader.templates[0].inputs = ["ended:scene.dat"]
    begin(.of(1, id: "ended"), reader)
    master.time += 40 * 86_400_000
    #expect(needs(of: "ended")?.inputs == [])
    #expect(needs(of: "ended", withInputs: true)?.inputs == ["ended"])
    master.order(.deleteFiles, "ended")
    #expect(throws: Refusal.self) { try answer()?.get() }
    master.order(.cancel, "reader")
    if !master.state(2).isTerminal { master.report { [end = master.end(2, .cancelled)] in $0.ends = [end] } }
    #expect(needs(of: "ended", withInputs: true)?.inputs == [])
    master.order(.deleteFiles, "ended")
    #expect(answer() == .success(1))
  }

  @Test mutating func `uploaded files, which belong to no job, are needed while a task waits for them`() {
    var reader = JobSpec.of(1, id: "reader")
    reader.templates[0].inputs = ["upload-12:files.tar"]
    begin(.of(1, id: "ended"), reader)
    #expect(needs(of: "upload-12", "upload-34", withInputs: true)?.inputs == ["upload-12"])
    #expect(needs(of: "upload-12", "upload-34", withInputs: true)?.unknown == ["upload-34"])
  }

  @Test(arguments: ["running", "running/t0", "nothing"])
  mutating func `only files of whole jobs that have ended can be deleted`(selector: String) {
    begin(.of(1, id: "ended"), .of(1, id: "running"))
    master.order(.deleteFiles, selector)
    guard case .failure(let refusal)? = answer() else {
      Issue.record("accepted")
      return
    }
    #expect(refusal.field == "job")
  }
}
