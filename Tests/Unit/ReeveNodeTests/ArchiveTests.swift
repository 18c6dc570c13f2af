import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Synchronization
import Testing

@Suite struct `The archive keeps the files of ended attempts` {
  /// A node with a slot and a clock, in seconds.
  private final class Fixture: Sendable {
    let node: TestNode
    let time = Mutex<Int64>(1_000)

    init(_ node: TestNode) { self.node = node }

    func open() throws -> AttemptArchive {
      try AttemptArchive(directory: node.directory) { [self] in
        WallTime(microseconds: time.withLock { $0 } * 1_000_000)
      }
    }

    func pass(_ seconds: Int64) { time.withLock { $0 += seconds } }

    var files: [String] { FileManager.default.subpaths(atPath: "\(node.directory)/finished") ?? [] }
  }

  private func run(_ body: (Fixture) throws -> Void) async throws {
    try await TestNode.run { node in try body(Fixture(node)) }
  }

  /// Runs an attempt that writes output, and a file if that has a name.
  private func run(
    _ number: UInt64,
    _ output: String,
    file: String? = nil,
    of task: String = "job/t",
    hasFailed: Bool = false,
    in pool: inout SlotPool,
    _ fixture: Fixture
  ) throws {
    let slot = try pool.acquireSlot()
    let path = "\(fixture.node.directory)/\(slot.path)"
    try Data(output.utf8).write(to: URL(filePath: "\(path)/stdout"))
    if let file { try Data().write(to: URL(filePath: "\(path)/work/\(file)")) }
    let attempt = ArchivedAttempt(AttemptID(number), of: task, hasFailed: hasFailed)
    try pool.giveBack(slot, .all, of: attempt)
  }

  private func output(
    _ number: UInt64,
    of task: String = "job/t",
    _ archive: AttemptArchive,
    _ fixture: Fixture
  )
    throws -> String
  {
    let log = OutputLog(directory: fixture.node.directory, archive: archive)
    let location = OutputLog.Location.kept(task: task, attempt: AttemptID(number))
    return String(decoding: try log.read(.stdout, at: location, from: 0, atMost: 100).bytes, as: UTF8.self)
  }

  private func attempt(_ number: UInt64, of job: String = "job", hasFailed: Bool = false) -> ArchivedAttempt {
    ArchivedAttempt(AttemptID(number), of: job, hasFailed: hasFailed)
  }

  @Test func `it lists the outputs and sandboxes of open and closed groups`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "short", in: &pool, fixture)
      try run(2, String(repeating: "long", count: 2_000), file: "result", hasFailed: true, in: &pool, fixture)
      archive.closeGroups(after: .zero)
      try run(3, "", in: &pool, fixture)
      try run(4, "", file: "result", of: "other/t", in: &pool, fixture)
      let failed = attempt(2, hasFailed: true)
      let ofJob: Set<KeptItem> = [.output(attempt(1)), .output(failed), .sandbox(failed)]
      #expect(try archive.items(of: [JobID("job")]) == ofJob)
      #expect(try archive.items() == ofJob.union([.sandbox(attempt(4, of: "other"))]))
    }
  }

  @Test func `a copy from another node keeps its gaps, and an empty one is known`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      let directory = fixture.node.directory
      var cut = IncomingAttempt(attempt(1), isSandbox: false, in: "\(directory)/cut", of: nil)
      let stream = TaskFile(path: "stdout", kind: .file, size: (8 << 20) + 4)
      try cut.write(Array("tail".utf8), at: 8 << 20, to: stream)
      let silent = IncomingAttempt(attempt(2), isSandbox: false, in: "\(directory)/silent", of: nil)
      try archive.adopt([cut, silent])
      let piece = try OutputLog(directory: directory, archive: archive)
        .read(.stdout, at: .kept(task: "job/t", attempt: AttemptID(1)), from: 0, atMost: 100)
      #expect(piece == OutputLog.Piece(offset: 8 << 20, bytes: Array("tail".utf8)))
      #expect(archive.has(.output(attempt(2))) && !archive.has(.output(attempt(3))))
    }
  }

  @Test(arguments: ["../planted", "link/planted", "link", "/planted"])
  func `a sandbox from another node can't write outside of its directory`(path: String) async throws {
    try await run { fixture in
      let directory = fixture.node.directory
      var sandbox = IncomingAttempt(attempt(1), isSandbox: true, in: "\(directory)/incoming", of: nil)
      let target = path == "link" ? "\(directory)/planted" : directory
      try sandbox.write([], at: 0, to: TaskFile(path: "link", kind: .link, target: target))
      #expect(throws: DataError.self) {
        try sandbox.write([1], at: 0, to: TaskFile(path: path, kind: .file, size: 1))
      }
      #expect(!FileManager.default.fileExists(atPath: "\(directory)/planted"))
    }
  }

  @Test func `a restarted agent knows the partners of its items`() async throws {
    try await run { fixture in
      let name = try DataName(set: "job", path: "a b").bound(to: AttemptID(1))
      let items: [KeptItem] = [.output(attempt(1)), .silence(attempt(2, hasFailed: true)), .data(name)]
      let earlier = PartnerLedger(directory: fixture.node.directory)
      earlier.record(items + items + [.sandbox(attempt(1))], on: 7)
      earlier.record([.output(attempt(3))], on: .max)
      let ledger = PartnerLedger(directory: fixture.node.directory)
      #expect(ledger.partners == [7, .max])
      ledger.compact(without: [.output(attempt(3))])
      let singles = ledger.remove(7)
      #expect(singles.count == 3 && Set(singles) == Set(items) && ledger.partners.isEmpty)
    }
  }

  @Test func `a thousand attempts that print a line leave a single file`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      for number in 1...1_000 as ClosedRange<UInt64> { try run(number, "\(number)", in: &pool, fixture) }
      // The trash, the group, its directory for output, and the file.
      #expect(fixture.files.count == 4)
      for number in [1, 500, 1_000] as [UInt64] {
        #expect(try output(number, archive, fixture) == "\(number)")
      }
      try run(1_001, "late", in: &pool, fixture)
      #expect(try output(1_001, archive, fixture) == "late")
    }
  }

  @Test func `a new agent finds the output of earlier ones`() async throws {
    try await run { fixture in
      for number in 1...3 as ClosedRange<UInt64> {
        let archive = try fixture.open()
        var pool = try fixture.node.pool(archive)
        try run(number, "\(number)", in: &pool, fixture)
        for known in 1...number { #expect(try output(known, archive, fixture) == "\(known)") }
      }
    }
  }

  @Test func `half a record at the end of a file hides no other one`() async throws {
    try await run { fixture in
      var pool = try fixture.node.pool(fixture.open())
      for number in 1...2 as ClosedRange<UInt64> { try run(number, "\(number)", in: &pool, fixture) }
      let pack =
        "\(fixture.node.directory)/finished/\(try #require(fixture.files.first { $0.hasSuffix("/job") }))"
      #expect(truncate(pack, off_t(try Data(contentsOf: URL(filePath: pack)).count - 1)) == 0)
      let archive = try fixture.open()
      #expect(try output(1, archive, fixture) == "1")
      #expect(try output(2, archive, fixture).isEmpty)
    }
  }

  @Test func `a file that an escaped process still has open isn't used again`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      let slot = try pool.acquireSlot()
      let path = "\(fixture.node.directory)/\(slot.path)/stdout"
      let file = Glibc.open(path, O_WRONLY | O_APPEND)
      defer { close(file) }
      #expect(write(file, "first", 5) == 5)
      try pool.giveBack(slot, .stdout, of: ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: false))
      #expect(write(file, "late", 4) == 4)
      #expect(try pool.acquireSlot() == slot)
      #expect(try Data(contentsOf: URL(filePath: path)).isEmpty)
      #expect(try output(1, archive, fixture) == "first")
    }
  }

  @Test func `output stays if an agent was killed while it emptied the slot`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "whole", in: &pool, fixture)
      // The next agent finds only the other stream.
      let slot = try pool.acquireSlot()
      let path = "\(fixture.node.directory)/\(slot.path)/stderr"
      try Data("error".utf8).write(to: URL(filePath: path))
      try pool.giveBack(slot, .all, of: ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: false))
      #expect(try output(1, archive, fixture) == "whole")
    }
  }

  @Test func `without space for directories, the files of a task can still be removed`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "a", in: &pool, fixture)
      // No directory can be made behind this link.
      let open = try #require(fixture.files.first { $0.hasSuffix("/output") }).dropLast("output".count)
      #expect(symlink("none", "\(fixture.node.directory)/finished/\(open)files") == 0)
      try run(2, "b", file: "large", in: &pool, fixture)
      #expect(try output(2, archive, fixture) == "b")
      #expect(fixture.files.contains { $0.hasSuffix("/work/large") })
      let slot = try pool.acquireSlot()
      #expect(access("\(fixture.node.directory)/\(slot.path)/work/large", F_OK) != 0)
      let group = try #require(archive.groups.first { !$0.isOpen })
      #expect(archive.remove(group))
      archive.emptyTrash()
      #expect(!fixture.files.contains { $0.hasSuffix("/large") })
    }
  }

  @Test func `removed groups are gone at once, and their attempts are known to be removed`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "old", file: "a", in: &pool, fixture)
      try run(2, "needed", of: "long/t", in: &pool, fixture)
      fixture.pass(10)
      archive.closeGroups(after: .seconds(10))
      try run(3, "new", in: &pool, fixture)
      let old = try #require(archive.groups.first)
      #expect(archive.groups.count == 2 && !old.isOpen)
      #expect(archive.jobs(in: old) == [JobID("job"), JobID("long")])
      #expect(!archive.remove(old, except: [JobID("long")]))
      #expect(try output(1, archive, fixture).isEmpty)
      #expect(try output(2, of: "long/t", archive, fixture) == "needed")
      #expect(try output(3, archive, fixture) == "new")
      let gone = ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: false)
      #expect(archive.absence(of: gone, ended: WallTime(microseconds: 1_005_000_000)) == .removed)
      #expect(archive.absence(of: gone, ended: WallTime(microseconds: 1_011_000_000)) == nil)
      #expect(archive.remove(old))
      archive.emptyTrash()
      #expect(fixture.files.count { $0.contains("trash/") } == 0)
      // A new agent knows it, too.
      #expect(try fixture.open().absence(of: gone, ended: WallTime(microseconds: 1_005_000_000)) == .removed)
    }
  }

  @Test func `deleted jobs have no files, and their attempts are known to be deleted`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "a", file: "made", in: &pool, fixture)
      try run(2, "b", of: "other/t", in: &pool, fixture)
      #expect(archive.remove(JobID("job")))
      #expect(!archive.remove(JobID("job")))
      let gone = ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: false)
      #expect(archive.absence(of: gone, ended: WallTime(microseconds: 1)) == .deleted)
      #expect(try output(1, archive, fixture).isEmpty)
      #expect(try output(2, of: "other/t", archive, fixture) == "b")
      // A task that is retried writes again.
      try run(3, "again", in: &pool, fixture)
      #expect(try output(3, archive, fixture) == "again")
    }
  }

  @Test func `an eviction stays known while its job continues, also to the next agent`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      try run(1, "a", file: "made", in: &pool, fixture)
      archive.evict(JobID("job"))
      try run(2, "b", in: &pool, fixture)
      let next = try fixture.open()
      let gone = ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: false)
      #expect(next.absence(of: gone, ended: WallTime(microseconds: 1_000_000_000)) == .evicted)
      #expect(next.absence(of: gone, ended: WallTime(microseconds: 1_001_000_000)) == nil)
      #expect(try output(1, next, fixture).isEmpty)
      #expect(try output(2, next, fixture) == "b")
    }
  }

  @Test func `files that tasks have locked or nested deeply are deleted`() async throws {
    try await run { fixture in
      let archive = try fixture.open()
      var pool = try fixture.node.pool(archive)
      let slot = try pool.acquireSlot()
      let work = "\(fixture.node.directory)/\(slot.path)/work"
      let deep = "\(work)/" + Array(repeating: "d", count: 500).joined(separator: "/")
      try FileManager.default.createDirectory(atPath: deep, withIntermediateDirectories: true)
      #expect(chmod("\(work)/d/d", 0) == 0)
      try pool.giveBack(slot, .work, of: ArchivedAttempt(AttemptID(1), of: "job/t", hasFailed: true))
      #expect(archive.remove(JobID("job")))
      archive.emptyTrash()
      #expect(fixture.files.count { $0.contains("trash/") } == 0)
    }
  }
}
