import Foundation
import Glibc
import ReeveNode
import Testing

@Suite struct `A task that harms its supervisor harms no other` {
  @Test func `a task that kills its supervisor continues, and so do others`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let before = Events()
      let (first, _) = try node.connect(before)
      first.spawn([node.shell(1, "sleep 1; echo done; exit 4", tag: [1]), node.shell(2, "sleep 1000")])
      let pid = try await before.pid(of: 2)
      first.spawn([node.shell(3, "kill -9 $PPID; echo on; exit 5")])
      try await waitUntil("the connection ends") { before.all.contains(.disconnected) }

      let after = Events()
      let (second, state) = try node.connect(after)
      #expect(state.running.contains { $0.attempt == 2 && $0.pid == pid })
      // On a busy machine, the task ends before the connection.
      let early = state.ended.first { $0.attempt == 1 }
      let end = if let early { early } else { try await after.end(of: 1) }
      #expect(end.exit == .code(4) && end.reason == 0 && end.tag == [1] && end.cpuMicros > 0)
      #expect(node.text("slots/1/stdout") == "done\n" && node.text("slots/3/stdout") == "on\n")
      second.kill([SupervisorKill(attempt: 2, reason: 7, grace: .seconds(600))])
      let killed = try await after.end(of: 2)
      #expect(killed.exit == .signal(SIGTERM) && killed.reason == 7)
    }
  }

  @Test func `a supervisor can be killed repeatedly, and its tasks continue`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      var events = Events()
      var (supervisor, _) = try node.connect(events)
      for round in UInt64(1)...5 {
        supervisor.spawn([node.shell(round, "sleep 1000")])
        _ = try await events.pid(of: round)
        kill(try #require(node.supervisorPID), SIGKILL)
        try await waitUntil("the connection ends") { events.all.contains(.disconnected) }
        events = Events()
        let (next, state) = try node.connect(events)
        #expect(state.running.map(\.attempt).sorted() == Array(1...round))
        supervisor = next
      }
      supervisor.kill((1...5).map { SupervisorKill(attempt: $0, reason: 9, grace: .zero) })
      for attempt in UInt64(1)...5 { #expect(try await events.end(of: attempt).reason == 9) }
    }
  }

  @Test func `tasks that start or end as their supervisor is killed keep their own results`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      for round in UInt64(0)..<10 {
        let before = Events()
        let (first, _) = try node.connect(before)
        defer { first.close() }
        let attempts = Array(round * 20 + 1...round * 20 + 20)
        first.spawn(attempts.map { node.shell($0, $0 % 20 == 10 ? "kill -9 $PPID" : "exit 3") })
        try await waitUntil("the connection ends") { before.all.contains(.disconnected) }
        let after = Events()
        let (second, state) = try node.connect(after)
        for process in state.running { _ = try await after.end(of: process.attempt) }
        for end in state.ended + after.ends { #expect(end.reason == 0, "\(end)") }
        second.forget(attempts)
      }
    }
  }

  @Test func `output with a hard link survives the death of the supervisor`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let before = Events()
      let (first, _) = try node.connect(before)
      defer { first.close() }
      first.spawn([node.shell(1, "ln ../stdout ../../../copy; echo hi; exec sleep 1000")])
      try await waitUntil("it has written") { node.text("copy") == "hi\n" }
      kill(try #require(node.supervisorPID), SIGKILL)
      try await waitUntil("the connection ends") { before.all.contains(.disconnected) }
      let after = Events()
      let (second, _) = try node.connect(after)
      second.kill([SupervisorKill(attempt: 1, reason: 7, grace: .zero)])
      #expect(try await after.end(of: 1).stdoutBytes == 3)
      #expect(node.text("slots/1/stdout") == "hi\n")
    }
  }

  @Test(arguments: ["TERM", "INT", "HUP", "QUIT", "USR1", "ALRM", "TSTP", "STOP"])
  func `signals from a task neither end nor stop its supervisor`(signal: String) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([
        node.shell(1, "sleep 0.5; exit 4"),
        // A child outside the session sends the signal, too. It stays until the supervisor has identified it.
        node.shell(
          2,
          "kill -\(signal) $PPID; setsid bash -c \"kill -\(signal) $PPID; sleep 0.3\"; sleep 0.1"
        ),
      ])
      #expect(try await events.end(of: 2).exit == .code(0))
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(4) && end.reason == 0)
      #expect(!events.all.contains(.disconnected))
    }
  }

  @Test func `a supervisor that was stopped continues`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      // Stops the guard first, because it would continue the supervisor.
      let pids = (try #require(node.guardPID), try #require(node.supervisorPID))
      kill(pids.0, SIGSTOP)
      kill(pids.1, SIGSTOP)
      defer { kill(pids.0, SIGCONT) }
      try await waitUntil("it is stopped") { supervisor.process.state == .stopped }
      #expect(supervisor.process.pid == pids.1)
      supervisor.ping()
      try await Task.sleep(for: .milliseconds(50))
      #expect(events.all.isEmpty)
      // A new connection makes the supervisor continue.
      let (_, state) = try node.connect(Events())
      #expect(state.running.isEmpty && supervisor.process.state != .stopped)
    }
  }

  @Test func `without supervisor and guard, the result of a task is unknown and it isn't started again`()
    async throws
  {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (first, _) = try node.connect(events)
      let request = node.shell(1, "echo once >> ../../../count; sleep 1000", tag: [7])
      first.spawn([request, node.shell(2, "sleep 1000")])
      let pid = try await events.pid(of: 1)
      try await waitUntil("it has begun") { node.text("count") == "once\n" }
      first.kill([SupervisorKill(attempt: 2, reason: 9, grace: .seconds(100))])
      _ = try await events.end(of: 2)
      try node.killGuardAndSupervisor()
      try await waitUntil("the connection ends") { events.all.contains(.disconnected) }

      let after = Events()
      let (second, state) = try node.connect(after)
      #expect(state.running.isEmpty && !isRunning(pid))
      let end = try #require(state.ended.first { $0.attempt == 1 })
      #expect(end.reason == ProcessEnd.unknown && end.tag == [7] && end.slot == "slots/1")
      #expect(state.ended.first { $0.attempt == 2 }?.reason == 9)
      second.spawn([request])
      #expect(try await after.end(of: 1) == end)
      #expect(node.text("count") == "once\n")
    }
  }
}
