import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

/// Plants errors in a correct record, because a check that can't fail is worthless.
@Suite("Record audit") struct RecordAuditTests {
  @Test func `a correct record has no findings`() {
    #expect(Self.findings(in: Self.entries).isEmpty)
  }

  /// Entries that replace the one at an index of the record, and the expected finding.
  private static let plants: [(index: Int, entries: [JournalEntry], says: String)] = [
    (7, [], "job/t1 has not ended: it is assigned"),
    (5, [.ended([end(1, 1)]), .ended([end(1, 1)])], "attempt 1.1 of job/t0 becomes succeeded"),
    (5, [.ended([end(9, 1)])], "attempt 1.9 of job/t0 becomes succeeded; the task was running with 1.1"),
    (3, [.started([start(1, 1)]), .started([start(1, 1)])], "attempt 1.1 of job/t0 becomes running"),
    (1, [.assigned(rack, first: id(1), tasks: [TaskNumber(1), TaskNumber(2)])], "before job/t0 has ended"),
    (4, [.assigned(rack, first: id(1), tasks: [TaskNumber(3)])], "attempt 1.1 is given after 1.2"),
    (7, [.ended([end(3, 7)])], "task 7 is spoken of"),
  ]

  @Test(arguments: plants)
  func `each planted error is found`(index: Int, instead: [JournalEntry], says: String) {
    var entries = Self.entries
    entries.replaceSubrange(index...index, with: instead)
    let found = Self.findings(in: entries)
    #expect(found.contains { $0.contains(says) }, "\(found)")
  }

  @Test func `a difference between the shown jobs and the record is found`() {
    var job = Self.shown
    job.counts[.succeeded] = 3
    job.counts[.failed] = 0
    #expect(
      Self.findings(in: Self.entries, shown: [job]) == [
        "job job is shown with 3 succeeded; on record are 2 succeeded, 1 failed"
      ]
    )
    #expect(Self.findings(in: []).first == "of job job 3 tasks were acknowledged, and 0 are on record")
    #expect(Self.findings(in: Self.entries, shown: []) == ["job job was acknowledged, and is not shown"])
  }

  // MARK: The record

  private static let rack = RackNumber(1)
  private static func id(_ n: UInt64) -> AttemptID { AttemptID(term: Term(1), number: n) }
  private static func start(_ n: UInt64, _ task: UInt64) -> TaskStart {
    TaskStart(attempt: id(n), task: TaskNumber(task), node: NodeNumber(1), started: .none)
  }
  private static func end(_ n: UInt64, _ task: UInt64, _ reason: FailureReason = .none) -> TaskEnd {
    TaskEnd(attempt: id(n), task: TaskNumber(task), reason: reason)
  }

  private static func findings(in entries: [JournalEntry], shown: [(id: JobID, counts: TaskCounts)] = [shown])
    -> [String]
  {
    var audit = RecordAudit()
    for entry in entries { audit.checkEntry(entry) }
    audit.close(acknowledged: ["job": 3], shown: shown)
    return audit.findings
  }

  private static let shown: (id: JobID, counts: TaskCounts) = {
    var job = (id: JobID("job"), counts: TaskCounts())
    job.counts[.succeeded] = 2
    job.counts[.failed] = 1
    return job
  }()

  /// `t1` depends on `t0`. `t2` has two attempts and fails.
  private static let entries: [JournalEntry] = {
    var spec = JobSpec(id: "job")
    spec.templates = [TaskTemplate(command: ["true"])]
    for (i, after) in [[], [0], []].enumerated() {
      spec.append(name: "t\(i)", template: 0, arguments: [], after: after.map { UInt32($0) })
    }
    let job = SubmittedJob(
      number: JobNumber(1),
      firstTask: TaskNumber(1),
      firstTemplate: TemplateNumber(0),
      submitted: .none,
      spec: spec
    )
    return [
      .jobSubmitted(job),
      .assigned(rack, first: id(1), tasks: [TaskNumber(1), TaskNumber(3)]),
      .lost([TaskAttempt(attempt: id(2), task: TaskNumber(3))], at: .none),
      .started([start(1, 1)]),
      .assigned(rack, first: id(3), tasks: [TaskNumber(3)]),
      .ended([end(1, 1), end(3, 3, .exitCode)]),
      .assigned(rack, first: id(4), tasks: [TaskNumber(2)]),
      .ended([end(4, 2)]),
    ]
  }()
}
