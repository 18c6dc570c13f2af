import Foundation
import ReeveCore
import ReeveMaster
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

/// Covers the records of the commit c27f9f47 that its recording lacks.
@Suite("Master: records of earlier formats") struct MigrationTests {
  private let data = TemporaryData()
  private let rack = RackOwnership(rack: 1, name: "rack", incarnation: 1, generation: .none)

  private func submission(_ spec: JobSpec, number: UInt32) -> JournalEntry {
    .jobSubmitted(
      SubmittedJob(
        number: JobNumber(number),
        firstTask: TaskNumber(UInt64(number)),
        firstTemplate: TemplateNumber(ClusterState().nextTemplate.rawValue + number - 1),
        submitted: .ms(0),
        spec: spec
      )
    )
  }

  private func assignment(_ task: UInt64, attempt: UInt64 = 1) -> JournalEntry {
    .assigned(1, first: AttemptID(term: Term(1), number: attempt), tasks: [TaskNumber(task)])
  }

  /// Writes a journal without a version, as 0.1 did.
  private func writeJournal(_ entries: [JournalEntry], then facts: [Reeve_V1_Fact] = []) throws {
    let start: [JournalEntry] = [.termBegan(Term(1)), .rackGranted(rack)]
    let group = Reeve_V1_JournalGroup.with { $0.facts = (start + entries).map { Reeve_V1_Fact($0) } + facts }
    _ = try data.open().journal.append(group.serializedBytes())
  }

  private func parts(of state: ClusterState) -> [Reeve_V1_SnapshotPart] {
    var parts: [Reeve_V1_SnapshotPart] = []
    state.forEachPart(at: .none) { parts.append(Reeve_V1_SnapshotPart($0)) }
    return parts
  }

  /// Writes a snapshot in the early format, which lacks two columns and the positions of additions.
  private func writeEarlySnapshot(_ parts: [Reeve_V1_SnapshotPart]) throws {
    let files = try data.open()
    _ = try files.append([], at: .none)
    let snapshots = try FileSnapshots(directory: data.path + "/master", cluster: files.cluster.value)
    _ = try snapshots.write(position: files.position, version: .baseline) { add in
      for var part in parts.map(withoutLateColumns) {
        if case .jobs = part.part {
          for i in part.jobs.jobs.indices { part.jobs.jobs[i].position = 0 }
        }
        try add(part.serializedBytes())
      }
    }
  }

  private func withoutLateColumns(_ part: Reeve_V1_SnapshotPart) -> Reeve_V1_SnapshotPart {
    guard case .jobs = part.part else { return part }
    var early = part
    early.jobs.requeues = []
    early.jobs.attemptsAfterEnd = []
    return early
  }

  private func growth(_ resources: Resources, of task: UInt64) throws -> Reeve_V1_LimitChange {
    let removed = Reeve_V1_RemovedFromLimitChange.with {
      $0.task = task
      $0.growth = Reeve_V1_Resources(resources)
    }
    return try Reeve_V1_LimitChange(serializedBytes: removed.serializedBytes() as [UInt8])
  }

  private func sizes(in state: ClusterState) -> [Resources] {
    var sizes: [Resources] = []
    state.forEachPart(at: .none) { part in
      guard case .head(let head) = part else { return }
      for case .size(_, let size) in head.limits { sizes.append(size.resources) }
    }
    return sizes
  }

  @Test(.slow) func `an early snapshot gives the same state, with the positions of additions`() throws {
    var additionCount = 0
    for seed in 1...8 as ClosedRange<UInt64> {
      var history = RandomHistory(seed: seed)
      history.live(300)
      let original = parts(of: history.story.core.state)
      additionCount += original.flatMap(\.jobs.jobs).count { $0.position > 0 }
      try writeEarlySnapshot(original)
      #expect(parts(of: try data.state()).map(withoutLateColumns) == original.map(withoutLateColumns))
    }
    #expect(additionCount > 0)
  }

  @Test func `the growth of an attempt becomes its size, in the journal and in a snapshot`() throws {
    let spec = JobSpec.of(1, id: "growing")
    let change = try growth(.cores(2, memory: 3, disk: 4), of: 1)
    try writeJournal(
      [submission(spec, number: 1), assignment(1)],
      then: [.with { $0.limitChanged = change }]
    )
    let state = try data.state()
    #expect(sizes(in: state) == [spec.templates[0].resources + .cores(2, memory: 3, disk: 4)])

    var early = parts(of: state)
    early[0].head.limits = [change]
    try writeEarlySnapshot(early)
    #expect(try data.state() == state)
  }

  @Test func `a singleton that has started beside a later job with its name keeps running`() throws {
    var singleton = JobSpec.of(1, id: "first")
    singleton.name = "nightly"
    singleton.isSingleton = true
    singleton.isHeld = true
    var later = JobSpec.of(1, id: "second")
    later.name = singleton.name
    let release = JournalEntry.released([TaskRange(first: 1, count: 1)])
    try writeJournal([
      submission(singleton, number: 1), submission(later, number: 2), assignment(2), release,
      assignment(1, attempt: 2),
    ])
    #expect(try data.state().state(of: 1) == .assigned)
  }

  @Test func `a field that has no translation rejects the data`() throws {
    var fact = Reeve_V1_Fact(submission(JobSpec.of(1, id: "job"), number: 1))
    // The field 2,000 with the value 1.
    try fact.jobSubmitted.spec.merge(serializedBytes: [0x80, 0x7d, 1] as [UInt8])
    try writeJournal([], then: [fact])
    let error = #expect(throws: JournalError.self) { try StoreCheck.run(on: data.path) }
    #expect(error?.code == .olderFormat)
  }
}
