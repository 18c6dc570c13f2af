import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Reserved job IDs") struct ReservedJobIDTests {
  @Test func `last is refused because it names the newest job`() {
    let refusal = #expect(throws: Refusal.self) { try JobID("last").validate() }
    #expect(refusal?.code == .invalid)
    #expect(refusal?.field == "id")
    #expect(refusal?.text.contains("newest") == true)
  }

  @Test(
    arguments: [
      ("12", "get numbers"), ("007", "get numbers"), ("12.3", "a task of job 12"),
      ("12.5-7", "a task of job 12"),
    ]
  )
  func `an ID that stands for a number can't be chosen`(id: String, reason: String) throws {
    var job = JobSpec.of(1, id: id)
    let refusal = #expect(throws: Refusal.self) { try job.validate() }
    #expect(refusal?.code == .invalid && refusal?.field == "id")
    #expect(refusal?.text.contains(reason) == true)
    // Tasks can be added to a numbered job.
    job.name = ""
    job.addition = "more"
    try job.validate()
  }

  @Test(arguments: ["", "2024-01-31", "1.2.3", "12a", "v12.3"])
  func `other IDs with digits can be chosen, and none is needed`(id: String) throws {
    try JobSpec.of(1, id: id).validate()
  }

  @Test(arguments: ["lasting", "at-last", "Last"]) func `similar names are accepted`(name: String) throws {
    try JobID(name).validate()
  }
}
