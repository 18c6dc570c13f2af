import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveProcess
import ReeveTestSupport
import Testing

@Suite(.enabled(if: geteuid() == 0, "only root can run tasks of several users"))
struct `A node with several users` {
  private let first: Account
  private let second: Account

  init() throws {
    first = try #require(Account(named: "nobody"))
    second = try #require(Account(named: "daemon"))
  }

  @Test func `a slot gets new files for another user, and keeps them for the same one`() async throws {
    try await TestNode.run { node in
      var pool = try node.pool()
      let slot = try pool.acquireSlot(for: first.user)
      let path = "\(node.directory)/\(slot.path)"
      // A process that has escaped from its task keeps these descriptors.
      let kept = ["work", "stdout", "stderr"].map { open("\(path)/\($0)", O_RDONLY | O_CLOEXEC) }
      defer { for file in kept { close(file) } }
      func areDeleted() -> [Bool] {
        kept.map { file in
          var found = stat()
          return fstat(file, &found) == 0 && found.st_nlink == 0
        }
      }
      let attempt = ArchivedAttempt(AttemptID(1), of: "job/7", hasFailed: false)
      try pool.giveBack(slot, [], of: attempt)
      #expect(try pool.acquireSlot(for: first.user) == slot)
      #expect(areDeleted() == [false, false, false])
      try pool.giveBack(slot, [], of: attempt)
      #expect(try pool.acquireSlot(for: second.user) == slot)
      #expect(areDeleted().suffix(2) == [true, true])
      #expect(openat(kept[0], "planted", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600) < 0)
      #expect(["", "/work", "/stdout", "/stderr"].map { mode(path + $0) } == [0o711, 0o700, 0o600, 0o600])
    }
  }

  @Test func `a user's tar has its own session and no way to new privileges`() async throws {
    try await TestNode.run { node in
      chmod(node.directory, 0o755)
      let archive = CheckpointArchive(of: first, below: try builtProgram("reeve-driver"))
      try archive.makeCopyDirectory("own", in: node.directory)
      let copy = "\(node.directory)/own/status"
      try archive.copy("/proc/self/status", to: copy)
      let lines = try String(contentsOfFile: copy, encoding: .utf8).split(separator: "\n")
      #expect(lines.contains("NoNewPrivs:\t1") && lines.contains { $0.hasPrefix("Uid:\t\(first.user)\t") })
      #expect(lines.contains { $0.hasPrefix("NSsid:") && !$0.hasSuffix("\t\(getsid(0))") })
    }
  }

  @Test(.enabled(if: access("/sys/fs/cgroup/pids", W_OK) == 0, "needs the controller pids of cgroup v1"))
  func `a user's tar has the limits of its running task`() async throws {
    try await TestNode.run { node in
      chmod(node.directory, 0o755)
      var archive = CheckpointArchive(of: first, below: try builtProgram("reeve-driver"))
      try archive.makeCopyDirectory("own", in: node.directory)
      let task = try RunningProgram(HelperProgram(["/bin/sleep", "600"], timeLimit: .total(.seconds(600))))
      let group = "/sys/fs/cgroup/pids/reeve-test-\(task.pid)"
      mkdir(group, 0o755)
      defer {
        _ = task.finish { true }
        rmdir(group)
      }
      func write(_ value: Int32, to file: String) {
        _ = ShellCommand("echo \(value) >\(group)/\(file)", environment: [:], timeout: .seconds(60)).run()
      }
      write(task.pid, to: "cgroup.procs")
      archive.taskProcess = task.pid
      try archive.pack("\(node.directory)/own", into: "/dev/null")
      write(1, to: "pids.max")
      #expect(throws: DataError.self) { try archive.pack("\(node.directory)/own", into: "/dev/null") }
    }
  }

  @Test func `a file for output is read with the rights of its user`() async throws {
    try await TestNode.run { node in
      chmod(node.directory, 0o755)
      try node.write(["own": "own", "secret": "secret", "public": "public", "closed/own": "hidden"])
      for name in ["own", "closed/own"] { chown("\(node.directory)/\(name)", first.user, gid_t.max) }
      for name in ["secret", "closed"] { chmod("\(node.directory)/\(name)", 0o700) }
      symlink("secret", "\(node.directory)/link")
      let own = OutputLog.ChosenFile("own", in: node.directory, of: first)
      #expect(try OutputLog.read(own, from: 0, atMost: 9)?.bytes == Array("own".utf8))
      for path in ["secret", "public", "link", "closed/own", "closed/missing", "/proc/self/maps"] {
        let file = OutputLog.ChosenFile(path, in: node.directory, of: first)
        #expect(throws: FileError.self, "\(path)") { try OutputLog.read(file, from: 0, atMost: 9) }
        #expect(OutputLog.size(of: file) == 0, "\(path)")
      }
      #expect(node.text("secret") == "secret", "the thread has its own rights again")
    }
  }

  @Test func `a foreign file in a sandbox is neither served nor published`() async throws {
    try await TestNode.run { node in
      try node.write(["work/own": "own", "secret": "secret"])
      let work = "\(node.directory)/work"
      let secret = "\(node.directory)/secret"
      try first.takeOwnership(work)
      chmod(secret, 0o600)
      #expect(link(secret, "\(work)/foreign") == 0)
      let sandbox = try #require(try SandboxReader(work))
      let size = try sandbox.read("own").size
      #expect(size == 3)
      #expect(throws: DataError.self) { _ = try sandbox.read("foreign") }
      let store = try DataStore(directory: node.directory)
      #expect(throws: DataError.self) {
        try store.publish(["foreign"], from: work, set: "job", origin: AttemptID(1))
      }
      #expect(mode(secret) == 0o600)
    }
  }

  @Test func `a program is searched with the rights of its user`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      try node.write(["bin/id": "#!/bin/sh\necho wrong\n"])
      chmod("\(node.directory)/bin/id", 0o755)
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      for (attempt, arguments) in [(1, ["id", "-un"]), (2, ["no-such-program"])] as [(UInt64, [String])] {
        var request = node.shell(attempt, "")
        request.arguments = arguments
        request.environment = ["PATH=\(node.directory)/bin:/usr/bin:/bin"]
        request.rights = ProcessRights(account: first)
        supervisor.spawn([request])
      }
      #expect(try await events.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "nobody\n")
      #expect(try await events.failure(of: 2).errno == ENOENT)
    }
  }

  @Test func `users can pass through the data directory, but not into its private parts`() async throws {
    try await TestNode.run { node in
      try node.write(["log/master.log": "", "agent/n/store/index": ""])
      for name in ["agent", "agent/n"] { chmod("\(node.directory)/\(name)", 0o700) }
      try NodeDirectory("\(node.directory)/agent/n").openToTasks()
      let modes = ["", "agent", "agent/n", "log", "agent/n/store"].map { mode("\(node.directory)/\($0)") }
      #expect(modes == [0o711, 0o711, 0o711, 0o700, 0o700])
    }
  }

  private func mode(_ path: String) -> mode_t {
    var found = stat()
    return lstat(path, &found) == 0 ? found.st_mode & 0o7777 : 0
  }
}
