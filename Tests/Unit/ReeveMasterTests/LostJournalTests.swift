import Foundation
import ReeveCore
import ReeveMaster
import ReeveModel
import ReeveReplication
import ReeveTestSupport
import Testing

@Suite("Master: journal with lost entries") struct LostJournalTests {
  private let data = TemporaryData()
  private var master: String { data.path + "/master" }

  /// Writes three terms with a job each.
  private func write() throws {
    var state = ClusterState()
    for term in 1...3 as ClosedRange<UInt32> {
      let files = try data.open()
      let job = SubmittedJob(
        number: state.jobs.next,
        firstTask: state.jobs.nextTask,
        firstTemplate: state.nextTemplate,
        submitted: .none,
        spec: JobSpec.of(2, id: "job-\(term)")
      )
      let version: [JournalEntry] = term == 1 ? [.versionSet(ReleaseVersion.current.series)] : []
      for group in [version + [.termBegan(Term(term))], [.jobSubmitted(job)]] {
        for entry in group { state.apply(entry) }
        _ = try files.append(group, at: .none)
      }
    }
  }

  private func remove(_ name: String) throws {
    for file in try FileManager.default.contentsOfDirectory(atPath: "\(master)/\(name)") {
      try FileManager.default.removeItem(atPath: "\(master)/\(name)/\(file)")
    }
  }

  private func expectRefusal(_ words: String..., advising command: String = "repair") {
    // Tries twice, because a refused start must change nothing.
    for _ in 0..<2 {
      let error = #expect(throws: JournalError.self) { try data.open() }
      for words in words + ["nothing was changed", "reeve store \(command) --data \(data.path)"] {
        #expect(error?.description.contains(words) == true, "\(words): \(error?.description ?? "")")
      }
      #expect(throws: JournalError.self) { try StoreCheck.run(on: data.path) }
    }
  }

  @Test func `a start without the journal is refused, with or without snapshots`() throws {
    try write()
    try data.open().compact { Issue.record("\($0)") }
    try remove("journal")
    expectRefusal("position 6")
    try remove("snapshots")
    expectRefusal("has no journal", "position 6", advising: "reset")
  }

  @Test func `an older copy of the journal is refused`() throws {
    try write()
    let copy = data.path + "/copy"
    try FileManager.default.copyItem(atPath: master + "/journal", toPath: copy)
    _ = try data.open().append([.termBegan(Term(4))], at: .none)
    try FileManager.default.removeItem(atPath: master + "/journal")
    try FileManager.default.copyItem(atPath: copy, toPath: master + "/journal")
    expectRefusal("up to position 6", "term 4")
  }

  @Test func `an older copy of the whole directory is refused`() throws {
    try write()
    let copy = data.path + "/copy"
    try FileManager.default.copyItem(atPath: master, toPath: copy)
    _ = try data.open().append([.termBegan(Term(4))], at: .none)
    try FileManager.default.removeItem(atPath: master)
    try FileManager.default.copyItem(atPath: copy, toPath: master)
    expectRefusal("up to position 6", "term 4")
  }

  @Test func `a missing journal is refused even if the term files are missing too`() throws {
    try write()
    var lease: FileLease? = try FileLease(taking: master)
    lease?.listens(at: "127.0.0.1:7070", http: "127.0.0.1:7071")
    lease = nil
    for path in [master, data.path] { try FileManager.default.removeItem(atPath: path + "/term") }
    // A complete journal opens without the term.
    #expect(try data.state().jobs.jobs.count == 3)
    try remove("journal")
    expectRefusal("has no journal", advising: "reset")
  }

  @Test func `a first start that was cut short is no loss`() throws {
    _ = try data.open()
    try remove("journal")
    #expect(try data.open().position == 0)
  }

  @Test func `a first start that ended between listening and its first entry is no loss`() throws {
    _ = try data.open()
    var lease: FileLease? = try FileLease(taking: master)
    lease?.listens(at: "127.0.0.1:7070", http: "127.0.0.1:7071")
    lease = nil
    #expect(try data.open().position == 0)
  }

  @Test func `a reset creates a new cluster and keeps the old files`() async throws {
    try write()
    let old = try data.open().cluster
    try remove("journal")
    try FileManager.default.createDirectory(
      atPath: data.path + "/agent/n1",
      withIntermediateDirectories: true
    )
    // Another master may run there and keep its journal in etcd.
    let other = data.path + "/masters/10.0.0.5:7070"
    try FileManager.default.createDirectory(atPath: other, withIntermediateDirectories: true)
    var reset: StoreReset? = try await StoreReset(of: data.path, nil)
    #expect(reset?.loss.cluster == old && reset?.loss.jobs == nil)
    #expect(reset?.nodes == [data.path + "/agent/n1"])
    let kept = try #require(try await reset?.replace())
    reset = nil
    #expect(FileManager.default.fileExists(atPath: kept + "/master/cluster"))
    #expect(!FileManager.default.fileExists(atPath: data.path + "/agent"))
    #expect(FileManager.default.fileExists(atPath: other))
    let files = try data.open()
    #expect(files.cluster != old && files.position == 0)
  }

  @Test func `with --keep, the cluster continues with the remaining entries in a higher term`() async throws {
    try write()
    let cluster = try data.open().cluster
    let segment = try #require(try data.segments().last)
    // The journal now ends after its second term.
    try cut(master + "/journal/" + segment, behind: 4)
    expectRefusal("up to position 4")
    var reset: StoreReset? = try await StoreReset(of: data.path, nil)
    #expect(try await reset?.keepRemainingState() == 4)
    reset = nil
    let files = try data.open()
    #expect(files.cluster == cluster && files.position == 4)
    // The margin is for leaders that a restored backup doesn't know.
    #expect(try files.nextTerm(after: Term(2)) == Term(10_004))
  }

  @Test func `only the first term after a restore skips numbers, and snapshots keep that`() throws {
    try write()
    let term = Term(3 + Term.skipped(forAge: .seconds(0)))
    _ = try data.open().append([.termBegan(term), .termBegan(Term(term.rawValue + 2))], at: .none)
    try data.open().compact { Issue.record("\($0)") }
    let jobs = try data.state().jobs
    #expect(jobs.ids.next == JobID("1000004"))
    #expect(jobs.nextTask == TaskNumber(10_000_000_007))
  }

  @Test(arguments: 0..<6) func `after a flipped bit in any entry, the next term skips numbers`(intact: Int)
    throws
  {
    try write()
    let path = master + "/journal/" + (try #require(try data.segments().last))
    var bytes = [UInt8](try Data(contentsOf: URL(filePath: path)))
    bytes[offset(behind: intact, in: bytes) + 24] ^= 1
    try Data(bytes).write(to: URL(filePath: path))
    do {
      let repair = try StoreRepair(of: StoreLayout(data.path))
      #expect(repair.isNeeded == (intact < 5))
      #expect(
        repair.loss.jobs.map(\.id.text) == Array(["job-1", "job-2", "job-3"].dropFirst((intact + 1) / 2))
      )
      if repair.isNeeded { #expect(FileManager.default.fileExists(atPath: try repair.run() + "/journal")) }
    }
    // This master ends before its first entry, so the next one sees no damage.
    _ = try MasterFiles(under: FileLease(taking: master)) { _ in }
    let state = try data.state()
    #expect(state.jobs.jobs.count == intact / 2)
    #expect(try data.open().nextTerm(after: state.term) > Term(10_003))
  }

  @Test func `a reset is refused while a master runs`() async throws {
    try write()
    let files = try data.open()
    await #expect(throws: Refusal.self) { try await StoreReset(of: data.path, nil) }
    withExtendedLifetime(files) {}
  }

  /// Keeps the first `count` frames of a segment.
  private func cut(_ path: String, behind count: Int) throws {
    let bytes = [UInt8](try Data(contentsOf: URL(filePath: path)))
    try Data(bytes[..<offset(behind: count, in: bytes)]).write(to: URL(filePath: path))
  }

  /// Each frame begins with a header of 24 bytes, with its length at byte 8.
  private func offset(behind count: Int, in bytes: [UInt8]) -> Int {
    var offset = 4_096
    for _ in 0..<count {
      let length = (0..<4).reduce(0) { $0 | Int(bytes[offset + 8 + $1]) << (8 * $1) }
      offset += (24 + length + 7) / 8 * 8
    }
    return offset
  }
}
