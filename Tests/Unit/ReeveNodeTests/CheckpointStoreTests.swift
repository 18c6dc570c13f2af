import Foundation
import Glibc
import ReeveNode
import ReeveModel
import Testing

@Suite("Checkpoints: archives and their store", .timeLimit(.minutes(5))) struct CheckpointStoreTests {
  /// Directories of one test: the saved state, the restored state and the store.
  private struct Directories {
    let path: String
    let store: CheckpointDirectory
    var state: String { "\(path)/state" }
    var back: String { "\(path)/back" }

    func archive(_ task: String, _ checkpoint: Checkpoint) -> String {
      "\(path)/store/\(task.replacing("/", with: "%2F"))/\(checkpoint).tar.zst"
    }

    func keep(_ attempt: UInt64, _ serial: UInt32, of task: String = "j/t") throws {
      try store.keep(Checkpoint(attempt: AttemptID(attempt), serial: serial), of: task) {
        path throws(DataError) in
        try CheckpointArchive().pack(state, into: path)
        return true
      }
    }

    func list(_ task: String = "j/t") throws -> [String] { try store.list(task).map(\.description) }
  }

  private func withDirectories(_ body: (Directories) throws -> Void) throws {
    let path = "\(NSTemporaryDirectory())/checkpoints-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: path) }
    for name in ["state", "back", "store"] {
      try FileManager.default.createDirectory(atPath: "\(path)/\(name)", withIntermediateDirectories: true)
    }
    try body(Directories(path: path, store: try CheckpointDirectory("\(path)/store")))
  }

  @Test func `archives restore files, directories and links, and skip everything else`() throws {
    try withDirectories { directories in
      let odd = "sub/with space\nand \"line"
      try FileManager.default.createDirectory(
        atPath: "\(directories.state)/sub",
        withIntermediateDirectories: true
      )
      try Data((0..<100_000).map { UInt8(truncatingIfNeeded: $0 * $0) }).write(
        to: URL(filePath: "\(directories.state)/\(odd)")
      )
      #expect(symlink("/etc/passwd", "\(directories.state)/out") == 0)
      #expect(mkfifo("\(directories.state)/pipe", 0o600) == 0)
      #expect(geteuid() != 0 || mknod("\(directories.state)/null", S_IFCHR | 0o666, 0x103) == 0)
      try directories.keep(3, 1)
      let third = Checkpoint(attempt: .init(3), serial: 1)
      try directories.store.read(third, of: "j/t") { path throws(DataError) in
        try CheckpointArchive().unpack(path, into: directories.back)
      }
      #expect(
        FileManager.default.contents(atPath: "\(directories.back)/\(odd)")
          == FileManager.default.contents(atPath: "\(directories.state)/\(odd)")
      )
      #expect(
        try FileManager.default.contentsOfDirectory(atPath: directories.back).sorted() == ["out", "sub"]
      )
      #expect(
        try FileManager.default.destinationOfSymbolicLink(atPath: "\(directories.back)/out") == "/etc/passwd"
      )
    }
  }

  @Test func `the two newest checkpoints stay, and more if an older attempt continues`() throws {
    try withDirectories { directories in
      try Data("x".utf8).write(to: URL(filePath: "\(directories.state)/x"))
      for serial in 1...4 as ClosedRange<UInt32> { try directories.keep(5, serial) }
      #expect(try directories.list() == ["0.5-4", "0.5-3"])
      try directories.keep(9, 1)
      #expect(try directories.list() == ["0.9-1", "0.5-4"])
      // The older attempt was considered lost, but it continues somewhere.
      try directories.keep(5, 5)
      try directories.keep(5, 6)
      #expect(try directories.list() == ["0.9-1", "0.5-6", "0.5-5"])
      try directories.store.drop("j/t", upTo: .init(5))
      #expect(try directories.list() == ["0.9-1"])
      try directories.store.drop("j/t", upTo: .init(9))
      #expect(try directories.list() == [])
      let left = try FileManager.default.contentsOfDirectory(atPath: "\(directories.path)/store")
      #expect(left == [".reeve-checkpoints"])
    }
  }

  @Test func `an archive that is cut off or changed is recognised as damaged`() throws {
    try withDirectories { directories in
      try Data((0..<5_000).map { UInt8(truncatingIfNeeded: $0 &* 31 ^ $0 >> 3) }).write(
        to: URL(filePath: "\(directories.state)/x")
      )
      try directories.keep(1, 1)
      let path = directories.archive("j/t", Checkpoint(attempt: .init(1), serial: 1))
      let whole = try Data(contentsOf: URL(filePath: path))
      var changed = whole
      changed[whole.count / 2] ^= 1
      let half = whole.prefix(whole.count / 2)
      for damaged in [Data(), half, whole.dropLast(), changed, Data("garbage".utf8)] {
        try damaged.write(to: URL(filePath: path))
        let error = #expect(throws: DataError.self) {
          try CheckpointArchive().unpack(path, into: directories.back)
        }
        #expect(error?.kind == .damaged, "\(damaged.count) bytes: \(String(describing: error))")
        #expect(throws: DataError.self) { try CheckpointArchive.check(path) }
      }
    }
  }

  @Test func `a full or missing store causes an error, and its checkpoints stay`() throws {
    try withDirectories { directories in
      try Data("x".utf8).write(to: URL(filePath: "\(directories.state)/x"))
      try directories.keep(1, 1)
      let full = #expect(throws: DataError.self) {
        try CheckpointArchive().pack(directories.state, into: "/dev/full")
      }
      #expect(full?.description.contains("No space left on device") == true, "\(String(describing: full))")
      let second = Checkpoint(attempt: .init(1), serial: 2)
      let error = #expect(throws: DataError.self) {
        try directories.store.keep(second, of: "j/t") { _ throws(DataError) in
          throw DataError(.system, "no")
        }
      }
      #expect(error?.description == "no")
      #expect(try directories.list() == ["0.1-1"])
      // This happens if the file system isn't mounted any more.
      try FileManager.default.removeItem(atPath: "\(directories.path)/store/.reeve-checkpoints")
      let gone = #expect(throws: DataError.self) { try directories.store.list("j/t") }
      #expect(gone?.description.contains("mounted") == true)
      #expect(throws: (any Error).self) { try CheckpointDirectory("\(directories.path)/nowhere") }
    }
  }

  @Test func `another node can read a checkpoint to its end after it was dropped`() throws {
    try withDirectories { directories in
      try Data("x".utf8).write(to: URL(filePath: "\(directories.state)/x"))
      try directories.keep(1, 1)
      let first = Checkpoint(attempt: .init(1), serial: 1)
      let whole = try Data(contentsOf: URL(filePath: directories.archive("j/t", first)))
      let reader = try directories.store.reader(of: first, task: "j/t")
      try directories.store.drop("j/t", upTo: .init(1))
      #expect(try Data(reader.read(from: 0, atMost: 1 << 20)) == whole && reader.size == whole.count)
      #expect(abs(Double(reader.modified.microseconds) / 1e6 - Date().timeIntervalSince1970) < 60)
      do throws(DataError) {
        _ = try directories.store.reader(of: first, task: "j/t")
        Issue.record("it is still there")
      } catch { #expect(error.kind == .missing) }
    }
  }

  @Test func `the store knows how long ago a task saved its last checkpoint`() throws {
    try withDirectories { directories in
      try Data("x".utf8).write(to: URL(filePath: "\(directories.state)/x"))
      for task in ["17", "18"] { try directories.keep(1, 1, of: task) }
      let old = Date(timeIntervalSinceNow: -200)
      try FileManager.default.setAttributes(
        [.modificationDate: old],
        ofItemAtPath: "\(directories.path)/store/17"
      )
      var ages = try directories.store.ages()
      #expect(ages.keys.sorted() == ["17", "18"] && ages["17"] ?? 0 >= 200 && ages["18"] ?? 200 < 200)
      try directories.keep(1, 2, of: "17")
      ages = try directories.store.ages()
      #expect(ages["17"] ?? 200 < 200)
    }
  }

  @Test func `the stamp of a directory changes with each write and rename`() throws {
    try withDirectories { directories in
      let file = "\(directories.state)/x"
      try Data("abc".utf8).write(to: URL(filePath: file))
      let before = DirectoryStamp(of: directories.state)
      #expect(DirectoryStamp(of: directories.state) == before && before.entries == 1 && before.bytes == 3)
      usleep(20_000)
      let handle = try FileHandle(forUpdating: URL(filePath: file))
      try handle.write(contentsOf: Data("xyz".utf8))
      try handle.close()
      let after = DirectoryStamp(of: directories.state)
      #expect(after != before && after.bytes == 3)
      #expect(rename(file, "\(directories.state)/y") == 0)
      #expect(DirectoryStamp(of: directories.state) != after)
    }
  }
}
