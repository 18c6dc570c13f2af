import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Testing

@Suite("Scratch space of tasks") struct ScratchSpaceTests {
  @Test(arguments: [
    "head -c 2M /dev/zero >a", "fallocate -l 2M ../tmp/a", "head -c 2M /dev/zero >a; ln a b; ln a ../../../c",
    "exec 3>a; rm a; head -c 2M /dev/zero >&3",
    "head -c 2M /dev/zero >&2; until [ $(stat -c %s ../stderr) = 2097152 ]; do :; done",
  ])
  func `each way to use space counts once`(script: String) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([node.shell(1, "\(script); touch ../../../ready; sleep 1000")])
      let pid = try await events.pid(of: 1)
      try await waitUntil("the file is written") { access("\(node.directory)/ready", F_OK) == 0 }
      #expect(SandboxUse.measure("\(node.directory)/slots/1", of: pid).bytes >> 20 == 2)
    }
  }

  @Test(.enabled(if: geteuid() == 0, "only root can see mapped files"))
  func `a deleted file counts while it is mapped`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let program = """
        import ctypes, os, time
        file = os.open("a", os.O_RDWR | os.O_CREAT)
        os.write(file, bytes(2 << 20))
        ctypes.CDLL(None).mmap(None, ctypes.c_size_t(4096), 3, 1, file, ctypes.c_long(0))
        os.close(file), os.unlink("a"), os.mkdir("../../../ready"), time.sleep(1000)
        """
      supervisor.spawn([node.shell(1, "python3 -c '\(program)'; true")])
      let pid = try await events.pid(of: 1)
      try await waitUntil("the file is deleted") { access("\(node.directory)/ready", F_OK) == 0 }
      #expect(SandboxUse.measure("\(node.directory)/slots/1", of: pid).bytes >> 20 == 2)
    }
  }

  @Test func `files count at any depth`() async throws {
    try await TestNode.run { node in
      let deep = String(repeating: "d/", count: 600)
      try node.write(["top/\(deep)a": "a", "top/d/e/f/b": "b", "top/g/h/c": "c"])
      #expect(SandboxUse.measure("\(node.directory)/top").files == 607)
    }
  }

  @Test func `the supervisor reports temporary files only if some are left`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([node.shell(1, "touch ../tmp/a; rm ../tmp/a"), node.shell(2, "touch ../tmp/a")])
      #expect(try await events.end(of: 1).changes == [])
      #expect(try await events.end(of: 2).changes == .temporary)
    }
  }

  @Test(.enabled(if: geteuid() == 0, "only root can mount a tmpfs"))
  func `each task has its own shared memory, and sees the current mounts`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      func run(_ attempt: UInt64, _ script: String) async throws -> String {
        var request = node.shell(attempt, script)
        request.rights.hasOwnSharedMemory = true
        supervisor.spawn([request])
        _ = try await events.end(of: attempt)
        return node.text("slots/\(attempt)/stdout")
      }
      let later = "\(node.directory)/slots/later"
      let name = "/dev/shm/\(UUID())"
      #expect(try await run(1, "pwd -P; mkdir \(later)") == "\(node.directory)/slots/1/work\n")
      guard mount("reeve", later, "tmpfs", 0, "size=1m") == 0 else {
        try Test.cancel("this user can't mount a tmpfs")
      }
      defer { umount2(later, Int32(MNT_DETACH)) }
      try node.write(["slots/later/seen": "seen"])
      #expect(try await run(2, "cat \(later)/seen; echo >\(name); kill -9 $$") == "seen")
      #expect(try await run(3, "ls -A /dev/shm | wc -l") == "0\n" && unlink(name) != 0)
    }
  }

  @Test func `the short path of temporary files avoids a directory that others can change`() async throws {
    try await TestNode.run { node in
      try node.write(["slots/3/tmp/file": "found"])
      let parent = "\(node.directory)/links"
      let paths = ShortSlotsPath(in: node.directory, parent: parent)
      let slot = Slot(number: 3)
      let short = paths.temporary(of: slot)
      #expect(short.hasPrefix(parent) && access("\(short)/file", F_OK) == 0)
      try FileManager.default.removeItem(atPath: parent)
      paths.renew()
      #expect(access("\(short)/file", F_OK) == 0)
      chmod(parent, 0o777)
      #expect(paths.temporary(of: slot) == "\(node.directory)/\(slot.temporary)")
    }
  }

  @Test func `reading a huge sparse output has a deadline`() async throws {
    try await TestNode.run { node in
      try node.write(["sandbox/sparse": ""])
      try #require(truncate("\(node.directory)/sandbox/sparse", 1 << 40) == 0)
      let store = try DataStore(directory: node.directory)
      let error = #expect(throws: DataError.self) {
        let limit = ReadingLimit(allowance: .zero)
        _ = try store.publish(
          ["sparse"],
          from: "\(node.directory)/sandbox",
          set: "j",
          origin: 1,
          limit: limit
        )
      }
      #expect(error?.description.contains("takes too long, because it has 1TiB") == true)
    }
  }
}
