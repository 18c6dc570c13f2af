import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Testing

@Suite struct `Slots are used again when their files were taken out` {
  @Test func `an untouched slot is reused first`() async throws {
    try await TestNode.run { node in
      var pool = try node.pool()
      let first = try pool.acquireSlot()
      let second = try pool.acquireSlot()
      #expect(first.path == "slots/0" && second.path == "slots/1")
      for name in ["work", "stdout", "stderr"] {
        #expect(access("\(node.directory)/slots/0/\(name)", F_OK) == 0)
      }
      try pool.giveBack(first, [], of: attempt(1))
      #expect(try pool.acquireSlot() == first)
    }
  }

  @Test func `a used slot is empty for the next attempt, and its files stay readable`() async throws {
    try await TestNode.run { node in
      let archive = try node.archive()
      var pool = try node.pool(archive)
      let log = OutputLog(directory: node.directory, archive: archive)
      for number in 1...2 as ClosedRange<UInt64> {
        let slot = try pool.acquireSlot()
        #expect(slot.path == "slots/0" && node.text("slots/0/stdout").isEmpty)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(node.directory)/slots/0/work").isEmpty)
        write("hello \(number)", to: "\(node.directory)/slots/0/stdout")
        write("made \(number)", to: "\(node.directory)/slots/0/work/file")
        try pool.giveBack(slot, [.stdout, .work], of: attempt(number))
      }
      for number in 1...2 as ClosedRange<UInt64> {
        let kept = OutputLog.Location.kept(task: "job/7", attempt: AttemptID(number))
        #expect(try log.tail(.stdout, at: kept) == Array("hello \(number)".utf8))
        let file = "\(log.workDirectory(at: kept))/file"
        #expect(FileManager.default.contents(atPath: file) == Data("made \(number)".utf8))
      }
    }
  }

  @Test func `slots of earlier processes are free, in use or orphans`() async throws {
    try await TestNode.run { node in
      var earlier = try node.pool()
      let slots = try (0..<4).map { _ in try earlier.acquireSlot() }
      write("lost", to: "\(node.directory)/slots/1/work/file")
      write("mine", to: "\(node.directory)/slots/2/stdout")
      let archive = try node.archive()
      var pool = try SlotPool(directory: node.directory, archive: archive, inUse: [slots[2]])
      let orphans = try #require(FileManager.default.subpaths(atPath: "\(node.directory)/finished"))
      #expect(orphans.contains { $0.hasSuffix("/orphans/1/work/file") })
      #expect(node.text("slots/2/stdout") == "mine")
      let taken = try (0..<4).map { _ in try pool.acquireSlot().number }
      #expect(taken.sorted() == [0, 1, 3, 4])
      #expect(Slot(path: "slots/12") == Slot(number: 12))
      #expect(Slot(path: "elsewhere/12") == nil)
    }
  }

  @Test(arguments: [10, 10_000])
  func `output is read in parts, from running attempts and kept ones`(length: Int) async throws {
    try await TestNode.run { node in
      let archive = try node.archive()
      var pool = try node.pool(archive)
      let log = OutputLog(directory: node.directory, archive: archive)
      let slot = try pool.acquireSlot()
      let text = String(repeating: "0123456789", count: length / 10)
      write(text, to: "\(node.directory)/\(slot.path)/stdout")
      let end = UInt64(length)
      #expect(log.size(of: .stdout, at: .slot(slot)) == end)
      #expect(
        try log.read(.stdout, at: .slot(slot), from: end - 5, atMost: 100).bytes == Array("56789".utf8)
      )
      #expect(try log.read(.stdout, at: .slot(slot), from: 20_000, atMost: 100).bytes.isEmpty)
      try pool.giveBack(slot, .stdout, of: attempt(1))
      let kept = OutputLog.Location.kept(task: "job/7", attempt: AttemptID(1))
      #expect(log.size(of: .stdout, at: kept) == end)
      #expect(try log.read(.stdout, at: kept, from: 3, atMost: 4).bytes == Array("3456".utf8))
      #expect(try log.read(.stdout, at: kept, from: 20_000, atMost: 100).bytes.isEmpty)
      #expect(try log.tail(.stdout, at: kept) == Array(text.utf8.suffix(4096)))
      #expect(try log.tail(.stderr, at: kept).isEmpty)
      #expect(try log.tail(.stdout, at: .kept(task: "job/7", attempt: AttemptID(2))).isEmpty)
    }
  }

  @Test func `messages to a task are lines of a file, which is removed before the next task`() async throws {
    try await TestNode.run { node in
      var pool = try node.pool()
      let slot = try pool.acquireSlot()
      try slot.appendMessage(Array("one".utf8), in: node.directory)
      try slot.appendMessage(Array("two".utf8), in: node.directory)
      #expect(node.text(slot.messages) == "one\ntwo\n")
      try pool.giveBack(slot, .work, of: attempt(1))
      #expect(try pool.acquireSlot() == slot)
      #expect(access("\(node.directory)/\(slot.messages)", F_OK) != 0)
    }
  }

  @Test func `files of Reeve aren't kept, nor is a directory without other files`() async throws {
    try await TestNode.run { node in
      let archive = try node.archive()
      var pool = try node.pool(archive)
      let log = OutputLog(directory: node.directory, archive: archive)
      for (number, own) in [(1, nil), (2, ["made"])] as [(UInt64, [String]?)] {
        let slot = try pool.acquireSlot()
        for name in [".reeve-job.sh", ".reeve-srun"] + (own ?? []) {
          write("", to: "\(node.directory)/\(slot.path)/work/\(name)")
        }
        try pool.giveBack(slot, .work, of: attempt(number))
        let kept = log.workDirectory(at: .kept(task: "job/7", attempt: AttemptID(number)))
        let left = try? FileManager.default.contentsOfDirectory(atPath: kept)
        #expect(left == own)
      }
    }
  }

  @Test func `messages to a task never leave its sandbox, and never wait for a reader`() async throws {
    try await TestNode.run { node in
      var pool = try node.pool()
      let slot = try pool.acquireSlot()
      write("mine", to: "\(node.directory)/elsewhere")
      #expect(symlink("\(node.directory)/elsewhere", "\(node.directory)/\(slot.messages)") == 0)
      #expect(throws: FileError.self) { try slot.appendMessage([1], in: node.directory) }
      #expect(node.text("elsewhere") == "mine")
      unlink("\(node.directory)/\(slot.messages)")
      #expect(mkfifo("\(node.directory)/\(slot.messages)", 0o600) == 0)
      #expect(throws: FileError.self) { try slot.appendMessage([1], in: node.directory) }
    }
  }

  private func attempt(_ number: UInt64) -> ArchivedAttempt {
    ArchivedAttempt(AttemptID(number), of: "job/7", hasFailed: false)
  }

  private func write(_ text: String, to path: String) {
    #expect(FileManager.default.createFile(atPath: path, contents: Data(text.utf8)))
  }
}
