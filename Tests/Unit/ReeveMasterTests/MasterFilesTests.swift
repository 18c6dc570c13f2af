import Foundation
import ReeveCore
import ReeveMaster
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveTestSupport
import Testing

@Suite("Master: snapshots and journal", .slow) struct MasterFilesTests {
  private let data = TemporaryData()

  /// Continues the history and appends each new entry as a turn.
  private func write(_ history: inout RandomHistory, steps: Int = 40) throws {
    history.live(steps)
    let files = try data.open()
    for (i, entry) in history.entries.enumerated().dropFirst(data.written) {
      _ = try files.append([entry], at: WallTime(microseconds: Int64(i)))
    }
    data.written = history.entries.count
  }

  private func compact() throws { try data.open().compact { Issue.record("\($0)") } }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `every start restores the same state, whatever was compacted before`(seed: UInt64) throws {
    var history = RandomHistory(seed: seed)
    for round in 0..<6 {
      try write(&history)
      #expect(try data.state() == history.story.core.state)
      if round % 3 != 2 { try compact() }
      #expect(try data.state() == history.story.core.state)
    }
    #expect(try data.snapshots().count == 2)
    #expect(data.warnings.isEmpty)
  }

  @Test(arguments: [8, 4_100]) func `a state from memory replaces damaged files`(offset: Int) throws {
    var history = RandomHistory(seed: 5)
    try write(&history)
    try compact()
    try write(&history)
    do {
      let files = try data.open()
      let segment = URL(filePath: "\(data.path)/master/journal/\(try #require(try data.segments().last))")
      let file = try FileHandle(forUpdating: segment)
      try file.seek(toOffset: UInt64(offset))
      try file.write(contentsOf: Data([0xff]))
      try data.harm(try #require(try data.snapshots().last), "part-0")
      let tail = JournalTail(directory: data.path + "/master", cluster: files.cluster.value, after: 0)
      try? tail.read { _, _ in }
      #expect(try files.rewrite(from: history.story.core.state, at: .none) == nil)
      // A standby that has stopped at the damage must take the snapshot.
      let error = #expect(throws: JournalError.self) { try tail.read { _, _ in } }
      #expect(error?.code == .segmentMissing)
    }
    try write(&history)
    #expect(try data.state() == history.story.core.state)
    #expect(try StoreCheck.run(on: data.path).warnings + data.warnings == [])
  }

  @Test func `the large results of one turn are journaled in several groups`() throws {
    let detail = TaskEnd.Detail(stdoutTail: Array(repeating: 1, count: Limits.tail))
    let ends = (1...300).map { TaskEnd(attempt: AttemptID($0), task: TaskNumber($0), detail: detail) }
    _ = try data.open().append([.versionSet(ReleaseVersion.current.series)], at: .none)
    _ = try data.open().append([.retried(ends)], at: .none)
    var tasks = [TaskNumber]()
    var groups = 0
    try data.open().replay { position, entries, _, _ in
      guard position > 1 else { return }
      for case .retried(let batch) in entries { tasks += batch.map(\.task) }
      groups += 1
    }
    #expect(tasks == ends.map(\.task) && groups == 2)
  }

  @Test func `a standby with a full disk keeps its results when it starts to lead`() throws {
    let ends = data.path + "/master/history/\(0.padded(to: 20)).ends"
    _ = try data.open()
    try FileManager.default.createSymbolicLink(atPath: ends, withDestinationPath: "/dev/full")
    let end = TaskEnd(attempt: AttemptID(term: Term(1), number: 1), task: TaskNumber(1), reason: .exitCode)
    func follow() throws -> RestoredState {
      let standby = try data.open()
      standby.history.remember([.ended([end])])
      return standby.handOver(RestoredState())
    }
    let followed = try follow()
    let leader = try MasterFiles(under: FileLease(taking: data.path + "/master"), after: followed) { _ in }
    #expect(leader.history.unwritten == [end])
  }

  @Test func `if a snapshot is damaged, the older one restores the whole state`() throws {
    var history = RandomHistory(seed: 1)
    for _ in 0..<3 {
      try write(&history)
      try compact()
    }
    try write(&history)
    let newest = try #require(try data.snapshots().last)
    try data.harm(newest, "part-0")
    #expect(try data.state() == history.story.core.state)
    #expect(data.warnings.contains { $0.contains("is skipped") && $0.contains("part-0") })
    // The damaged snapshot is set aside, so two good ones exist after the next compaction.
    #expect(try data.snapshots().contains(newest + ".damaged"))
    try compact()
    let kept = try data.snapshots().filter { !$0.hasSuffix(".damaged") }
    #expect(kept.count == 2 && kept.last != newest)
    #expect(try data.state() == history.story.core.state)
  }

  @Test(arguments: ["part-0", "manifest"])
  func `an unreadable snapshot is skipped, and used again as soon as it can be read`(
    name: String
  ) throws {
    var history = RandomHistory(seed: 3)
    for _ in 0..<3 {
      try write(&history)
      try compact()
    }
    try write(&history)
    let before = try data.snapshots()
    let whole = try data.makeUnreadable(before[1], name)
    #expect(try data.state() == history.story.core.state)
    #expect(data.warnings.contains { $0.contains("is skipped and left unchanged") && $0.contains(name) })
    #expect(try data.snapshots() == before)
    try whole.putBack()
    let warned = data.warnings.count
    #expect(try data.state() == history.story.core.state)
    #expect(data.warnings.count == warned)
  }

  @Test func `an older snapshot is kept beside an unreadable one until two newer snapshots can be read`()
    throws
  {
    var history = RandomHistory(seed: 4)
    for _ in 0..<2 {
      try write(&history)
      try compact()
    }
    let before = try data.snapshots()
    _ = try data.makeUnreadable(before[1], "part-0")
    try write(&history)
    try data.open().compact { _ in }
    #expect(try data.snapshots().count == 3 && data.snapshots().starts(with: before))
    #expect(try data.state() == history.story.core.state)
    try write(&history)
    try data.open().compact { _ in }
    #expect(try data.snapshots().count == 2)
    #expect(try data.state() == history.story.core.state)
  }

  @Test func `a turn with several large jobs is written in several groups, in order`() throws {
    var state = ClusterState()
    var entries = [JournalEntry.termBegan(Term(1))]
    state.apply(entries[0])
    for number in 0..<7 {
      let job = submitted(incompressibleJob(number), to: state)
      state.apply(.jobSubmitted(job))
      entries += [.jobSubmitted(job), .held([TaskRange(first: job.firstTask, count: 1)])]
      state.apply(.held([TaskRange(first: job.firstTask, count: 1)]))
    }
    do {
      let files = try data.open()
      #expect(try files.append(entries, at: .none) > 7 * 2_900_000)
      #expect(files.position == 2)
      var found: [JournalEntry] = []
      try files.replay { _, entries, _, _ in found += entries }
      #expect(found == entries)
    }
    #expect(try data.state() == state)
  }

  @Test func `a first start without the lease creates no cluster ID`() throws {
    let directory = data.path + "/master"
    let other = try FileLease(taking: directory)
    let error = #expect(throws: JournalError.self) { try data.open() }
    #expect(error?.code == .locked)
    #expect(!FileManager.default.fileExists(atPath: directory + "/cluster"))
    withExtendedLifetime(other) {}
  }

  @Test func `an unreadable cluster ID is not replaced`() throws {
    _ = try data.open()
    let path = data.path + "/master/cluster"
    try FileManager.default.removeItem(atPath: path)
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
    #expect(throws: (any Error).self) { try data.open() }
    #expect(try FileManager.default.contentsOfDirectory(atPath: path).isEmpty)
  }

  @Test func `a snapshot with a damaged manifest is skipped`() throws {
    var history = RandomHistory(seed: 2)
    for _ in 0..<3 {
      try write(&history)
      try compact()
    }
    try data.harm(try #require(try data.snapshots().last), "manifest")
    #expect(try data.state() == history.story.core.state)
    #expect(data.warnings.contains { $0.contains("manifest is damaged") })
  }

  @Test func `without a good snapshot, a trimmed journal is refused with a reason`() throws {
    let expected = try writeMuch()
    for snapshot in try data.snapshots() { try data.harm(snapshot, "part-0") }
    let before = try data.snapshots()
    let error = #expect(throws: (any Error).self) { try data.open() }
    #expect("\(error.map { "\($0)" } ?? "")".contains("no usable snapshot has the positions 1 to"))
    // The refused start changed nothing, so the repaired snapshots work again.
    #expect(try data.snapshots() == before)
    for snapshot in before { try data.harm(snapshot, "part-0") }
    #expect(try data.state() == expected)
  }

  @Test func `the journal is trimmed only as far as the older of two snapshots reaches`() throws {
    let expected = try writeMuch()
    #expect(try data.segments().first != "00000000000000000001.segment")
    #expect(try data.state() == expected)
    try data.harm(try #require(try data.snapshots().last), "part-0")
    #expect(try data.state() == expected)
  }

  /// Writes two snapshots, and enough segments to trim some. The first segment has 4 MiB.
  /// - Returns: The state that the files must restore.
  private func writeMuch() throws -> ClusterState {
    var state = ClusterState()
    state.apply(.termBegan(Term(1)))
    _ = try data.open().append([.termBegan(Term(1))], at: .none)
    for round in 0..<3 {
      let files = try data.open()
      for i in 0..<3 {
        let job = submitted(incompressibleJob(round * 3 + i), to: state)
        state.apply(.jobSubmitted(job))
        _ = try files.append([.jobSubmitted(job)], at: .none)
      }
      if round < 2 { try files.compact { Issue.record("\($0)") } }
    }
    return state
  }

  private func submitted(_ spec: JobSpec, to state: ClusterState) -> SubmittedJob {
    SubmittedJob(
      number: state.jobs.next,
      firstTask: state.jobs.nextTask,
      firstTemplate: state.nextTemplate,
      submitted: .none,
      spec: spec
    )
  }

  private func incompressibleJob(_ number: Int) -> JobSpec {
    var dice = SeededRandom(UInt64(number))
    var spec = JobSpec.of(1, id: "large-\(number)")
    // Generic code is slow without optimization.
    var letters: [UInt8] = []
    while letters.count < 3_000_000 { letters.append(33 + UInt8(dice.next() % 94)) }
    spec.templates[0].command.append(String(decoding: letters, as: UTF8.self))
    return spec
  }
}
