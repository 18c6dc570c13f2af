import Foundation
import Glibc
import ReeveModel
import ReeveNode
import Testing

@Suite struct `A supervisor loses no output` {
  @Test(arguments: geteuid() == 0 ? [nil, "nobody"] : [nil])
  func `a task that opens its streams by name erases nothing`(user: String?) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      var request = node.shell(1, "echo a; echo b >/dev/stdout; echo c >&2; echo d | tee /dev/stderr")
      request.rights.account = user.flatMap { Account(named: $0) }
      supervisor.spawn([request])
      #expect(try await events.end(of: 1).exit == .code(0))
      #expect(node.text("slots/1/stdout") == "a\nb\nd\n" && node.text("slots/1/stderr") == "c\nd\n")
    }
  }

  @Test func `output is complete although the supervisor is killed while it copies`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      var events = Events()
      let (first, _) = try node.connect(events)
      let lines = "seq -f %015.0f"
      let script =
        "for ((n = 0; n < 9; n++)); do \(lines) 100000; until [ -e ../../../$n ]; do sleep 0.01; done; done"
      first.spawn([node.shell(1, script)])
      _ = try await events.pid(of: 1)
      var supervisor = first
      for round in 0..<8 {
        try node.write(["\(round)": ""])
        try await waitUntil("the next part begins") { node.size("slots/1/stdout") > (round + 1) * 1_600_000 }
        kill(try #require(node.supervisorPID), SIGKILL)
        try await waitUntil("the connection ends") { events.all.contains(.disconnected) }
        events = Events()
        supervisor = try node.connect(events).0
      }
      try node.write(["8": ""])
      #expect(try await events.end(of: 1).exit == .code(0))
      supervisor.spawn([node.shell(2, "for n in {1..9}; do \(lines) 100000; done | cmp - ../../1/stdout")])
      #expect(try await events.end(of: 2).exit == .code(0), "\(node.text("slots/2/stdout"))")
    }
  }

  @Test func `output outlives a task that ends while its supervisor is replaced`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let before = Events()
      let (first, _) = try node.connect(before)
      first.spawn([node.shell(1, "until [ -e ../../../go ]; do sleep 0.01; done; echo last")])
      let pid = try await before.pid(of: 1)
      let guardPID = try #require(node.guardPID)
      kill(guardPID, SIGSTOP)
      kill(try #require(node.supervisorPID), SIGKILL)
      try node.write(["go": ""])
      try await waitUntil("the task has ended") { !isRunning(pid) }
      kill(guardPID, SIGCONT)
      let after = Events()
      let (second, state) = try node.connect(after)
      defer { second.close() }
      let end = if let early = state.ended.first { early } else { try await after.end(of: 1) }
      #expect(end.exit == .code(0) && end.reason == 0 && node.text("slots/1/stdout") == "last\n")
    }
  }

  @Test func `a filter passes on the last output, although a sleeping process keeps it open`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      defer { supervisor.close() }
      for attempt in UInt64(1)...5 {
        supervisor.spawn([node.shell(attempt, "exec > >(tee log) 2>&1; sleep 1000 & echo last")])
        #expect(try await events.end(of: attempt).stdoutBytes == 5)
      }
    }
  }

  @Test(
    arguments: [
      "exec > >(while read -r text; do echo $(echo $text); done)",
      // These filters print only at the end of their input, which another process keeps open.
      "exec > >(sort); sleep 1000 &", "exec > >(sort); while :; do /bin/true; done &",
      "mkfifo pipe; sort <pipe & exec >pipe",
      // This one is in another process group.
      "timeout 1000 bash -c 'echo last > >(sleep 0.3; cat)'; exit",
      // This one works for longer than a filter may pause.
      "exec > >(for n in 1 2 3; do sleep 2; done; cat)",
    ],
    [nil, "out"]
  )
  func `a filter passes on the last output`(script: String, file: String?) async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      defer { supervisor.close() }
      var request = node.shell(1, "\(script)\necho last")
      request.outputFiles.stdout = file
      request.outputFiles.stderr = file
      supervisor.spawn([request])
      #expect(try await events.end(of: 1).reason == 0)
      #expect(node.text(file == nil ? "slots/1/stdout" : "slots/1/work/out") == "last\n")
    }
  }

  @Test func `a daemon that reads from a pipe doesn't keep its task from completing`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      defer { supervisor.close() }
      supervisor.spawn([node.shell(1, "echo | sleep 1000 &")])
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(0) && end.reason == 0)
    }
  }

  @Test func `a task that is stopped before its filter has finished doesn't complete`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      defer { supervisor.close() }
      let filter = "while kill -0 $$; do :; done; echo alone >../../../state; while :; do :; done"
      supervisor.spawn([node.shell(1, "exec > >(\(filter))")])
      try await waitUntil("the command has ended") { node.text("state") == "alone\n" }
      supervisor.kill([SupervisorKill(attempt: 1, reason: 7, grace: .seconds(600))])
      #expect(try await events.end(of: 1).reason == 7)
    }
  }

  @Test func `an escaped writer neither keeps its task from ending nor reaches the next one`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let writer = "echo $$ >../../../pid; while echo escaped; do sleep 0.01; done"
      supervisor.spawn([
        node.shell(1, "setsid sh -c '\(writer)' & until [ -s ../stdout ]; do sleep 0.01; done")
      ])
      let end = try await events.end(of: 1)
      let pid = try #require(Int32(node.text("pid").dropLast()))
      try await waitUntil("the writer has got SIGPIPE") { !isRunning(pid) }
      #expect(node.size("slots/1/stdout") == end.stdoutBytes)
    }
  }

  @Test(.enabled(if: geteuid() == 0, "only root can mount a tmpfs"))
  func `on a full disk, a task waits with its output`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let slots = "\(node.directory)/slots"
      guard mount("reeve", slots, "tmpfs", 0, "size=4m") == 0 else {
        try Test.cancel("this user can't mount a tmpfs")
      }
      defer { umount2(slots, Int32(MNT_DETACH)) }
      try Data(count: 3 << 20).write(to: URL(filePath: "\(slots)/filler"))
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      supervisor.spawn([node.shell(1, "head -c 3M /dev/zero")])
      try await waitUntil("the disk is full") { node.size("slots/1/stdout") == 1 << 20 }
      unlink("\(slots)/filler")
      let end = try await events.end(of: 1)
      #expect(end.exit == .code(0) && end.reason == 0 && end.stdoutBytes == 3 << 20)
    }
  }
}

extension TestNode {
  fileprivate func size(_ path: String) -> Int {
    var found = stat()
    return stat("\(directory)/\(path)", &found) == 0 ? found.st_size : 0
  }
}
