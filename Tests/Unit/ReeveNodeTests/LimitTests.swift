import Foundation
import Glibc
import ReeveNode
import Testing

@Suite struct `A supervisor sees to limits` {
  private static let small: UInt64 = 32 << 20

  private func limited(_ attempt: UInt64, _ script: String, _ node: TestNode) -> SpawnRequest {
    var request = node.shell(attempt, script)
    request.limits.memory = Self.small
    return request
  }

  @Test func `a task that exceeds its memory limit is killed, and the reason says so`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      // `tail` keeps a whole line in memory, however long it is.
      supervisor.spawn([
        limited(1, "head -c 200000000 /dev/zero | tail -n 1 | wc -c; exit ${PIPESTATUS[1]}", node),
        limited(2, "head -c 1000000 /dev/zero | tail -n 1 | wc -c; exit 7", node),
        node.shell(3, "head -c 200000000 /dev/zero | tail -n 1 | wc -c"),
      ])
      let much = try await events.end(of: 1)
      let little = try await events.end(of: 2)
      let unlimited = try await events.end(of: 3)
      #expect(much.reason == ProcessEnd.outOfMemory && much.exit == .code(137))
      #expect(little.reason == 0 && little.exit == .code(7))
      #expect(unlimited.exit == .code(0) && node.text("slots/3/stdout") == "200000000\n")
    }
  }

  @Test func `a process killed inside a pipe fails its task, whatever the shell returns`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      supervisor.spawn([limited(1, "head -c 200000000 /dev/zero | tail -n 1 | cat; exit 0", node)])
      let end = try await events.end(of: 1)
      #expect(end.reason == ProcessEnd.outOfMemory && end.exit == .code(0))
      // On most machines, only root can read the kernel's log.
      if geteuid() == 0, access("/dev/kmsg", R_OK) == 0 { #expect(end.killed.hasPrefix("tail (process ")) }
      // The next task in the same group isn't blamed.
      supervisor.spawn([limited(2, "true", node)])
      #expect(try await events.end(of: 2).reason == 0)
    }
  }

  @Test func `a task without a limit fails if its machine runs out of memory`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      let groups = node.text("groups").split(separator: "\n").map(String.init)
      // Only version 1 allows a limit on the supervisor's own group, which simulates a container.
      guard let memory = groups.first(where: { access("\($0)/memory.limit_in_bytes", W_OK) == 0 }) else {
        try Test.cancel("the test needs version 1 of control groups")
      }
      try "100000000".write(toFile: "\(memory)/memory.limit_in_bytes", atomically: false, encoding: .utf8)
      var request = node.shell(1, "head -c 200000000 /dev/zero | tail -n 1 | cat; exit 0")
      request.limits.processes = 100
      supervisor.spawn([request])
      #expect(try await events.end(of: 1).reason == ProcessEnd.machineFull)
    }
  }

  @Test func `the log says why the last supervisor can't limit tasks`() async throws {
    try await TestNode.run { node in
      #expect(SupervisorLog.limitsProblem(in: node.directory) == nil)
      func log(_ notes: [String]) throws {
        let lines = notes.map { "2026-03-01T10:00:00Z \($0)\n" }.joined()
        try lines.write(toFile: "\(node.directory)/spawn.log", atomically: false, encoding: .utf8)
      }
      let first = ["no control groups in /a: Permission denied", "started", "ended"]
      try log(first)
      #expect(
        SupervisorLog.limitsProblem(in: node.directory) == "no control groups in /a: Permission denied"
      )
      try log(first + ["started"])
      #expect(SupervisorLog.limitsProblem(in: node.directory) == nil)
    }
  }

  @Test func `a process that left the session ends with its task, and no control group stays`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      supervisor.spawn([limited(1, "setsid -f sleep 1000; pgrep -n sleep; sleep 0.1", node)])
      _ = try await events.end(of: 1)
      let stray = try #require(Int32(node.text("slots/1/stdout").split(separator: "\n").first ?? ""))
      try await waitUntil("it is gone") { !isAlive(stray) }
      let groups = node.text("groups").split(separator: "\n").map(String.init)
      #expect(!groups.isEmpty && groups.allSatisfy { FileManager.default.fileExists(atPath: $0) })
      supervisor.shutdown(graceMax: .zero)
      try await waitUntil("its groups are gone") {
        groups.allSatisfy { !FileManager.default.fileExists(atPath: $0) }
      }
    }
  }

  @Test func `a fork bomb fails without harming other tasks`() async throws {
    try await TestNode.runWithLimits(.processes) { node, supervisor, events in
      // Each call starts two more, forever.
      var bomb = node.shell(1, "bomb() { bomb | bomb & }; bomb; sleep 0.5; exit 3")
      bomb.limits.processes = 50
      supervisor.spawn([bomb, node.shell(2, "sleep 0.2; exit 0")])
      #expect(try await events.end(of: 2).exit == .code(0))
      let end = try await events.end(of: 1)
      #expect(end.exit != .code(0) && node.text("slots/1/stderr").contains("fork"))
      // The next task in the same group can start processes again.
      var next = node.shell(3, "for i in $(seq 20); do sleep 0.01 & done; wait")
      next.limits.processes = 50
      supervisor.spawn([next])
      #expect(try await events.end(of: 3).exit == .code(0))
    }
  }

  @Test func `a reused control group counts from zero`() async throws {
    try await TestNode.runWithLimits([.memory, .cpuTime]) { node, supervisor, events in
      supervisor.spawn([
        limited(1, "head -c 20000000 /dev/zero | tail -n 1 >/dev/null; ulimit -t 1; sha1sum /dev/zero", node)
      ])
      let first = try await events.end(of: 1)
      // The kernel counts the limit in ticks, so that the time used may be less.
      #expect(first.cpuMicros > 500_000)
      supervisor.spawn([limited(2, "sleep 0.3", node)])
      let second = try await events.end(of: 2)
      #expect(second.cpuMicros < 100_000 && second.peakBytes < 15_000_000, "\(second)")
    }
  }

  @Test func `the middle of excessive output is dropped, and readers see the gap`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      // Writes a second part later, so that output is dropped while the task runs.
      var request = node.shell(1, "seq 1000000; sleep 1.5; seq 1000001 2000000")
      request.limits.output = 1 << 20
      supervisor.spawn([request])
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(0) && end.stdoutBytes == 14_888_896)
      var found = stat()
      #expect(stat("\(node.directory)/slots/1/stdout", &found) == 0 && found.st_blocks * 512 < 1_300_000)
      let log = OutputLog(directory: node.directory, archive: try node.archive())
      let location = OutputLog.Location.slot(Slot(number: 1))
      #expect(try log.tail(.stdout, at: location).suffix(8) == Array("2000000\n".utf8))
      var at = 0 as UInt64
      var pieces = [OutputLog.Piece]()
      while case let piece = try log.read(.stdout, at: location, from: at, atMost: 100_000),
        !piece.bytes.isEmpty
      {
        at = piece.offset + UInt64(piece.bytes.count)
        pieces.append(piece)
      }
      #expect(at == end.stdoutBytes && pieces[0].bytes.starts(with: Array("1\n2\n3\n".utf8)))
      #expect(pieces.reduce(0) { $0 + $1.bytes.count } < 1_300_000)
      #expect(pieces.allSatisfy { !$0.bytes.contains(0) })
    }
  }

  @Test(arguments: [false, true])
  func `a time limit applies even without an agent`(isSupervisorKilled: Bool) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      var request = node.shell(1, "sleep 1000")
      request.timeLimit = (.milliseconds(300), 3)
      supervisor.spawn([request])
      let pid = try await events.pid(of: 1)
      supervisor.close()
      if isSupervisorKilled { kill(try #require(node.supervisorPID), SIGKILL) }
      try await waitUntil("it is gone") { !isAlive(pid) }
      let (_, state) = try node.connect(Events())
      #expect(state.ended.map(\.reason) == [3] && state.ended.map(\.exit) == [.signal(SIGTERM)])
    }
  }

  @Test func `a new supervisor ends tasks left by a dead supervisor and guard, but no foreign process`()
    async throws
  {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (first, _) = try node.connect(events)
      first.spawn([node.shell(1, "sleep 1000 & sleep 1000")])
      let left = try await events.pid(of: 1)
      let stranger = Process()
      stranger.executableURL = URL(filePath: "/usr/bin/sleep")
      stranger.arguments = ["1000"]
      try stranger.run()
      // The process has the signal mask of this thread, which may block SIGTERM.
      defer { kill(stranger.processIdentifier, SIGKILL) }
      try node.killGuardAndSupervisor()
      try await waitUntil("the connection ends") { events.all.contains(.disconnected) }
      #expect(isAlive(left))
      let (_, state) = try node.connect(Events())
      #expect(state.running.isEmpty && state.ended.map(\.reason) == [ProcessEnd.unknown])
      try await waitUntil("it is gone") { kill(-left, 0) != 0 }
      #expect(isAlive(stranger.processIdentifier))
    }
  }
}
