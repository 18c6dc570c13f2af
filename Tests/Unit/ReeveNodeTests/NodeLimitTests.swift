import Foundation
import Glibc
import ReeveNode
import Testing

@Suite("Limits of a whole node") struct NodeLimitTests {
  /// Runs a test with a supervisor whose tasks together have this memory.
  private func run(
    memory: Int64,
    _ body: (TestNode, Supervisor, Events) async throws -> Void
  ) async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      try NodeMemoryLimit.set(memory, in: node.directory)
      try await body(node, supervisor, events)
    }
  }

  @Test func `if a node runs out of memory, a task without a limit is killed, although another is larger`()
    async throws
  {
    try await run(memory: 200 << 20) { node, supervisor, events in
      // `tail` keeps its input in memory until it can write it.
      var large = node.shell(1, "head -c 110000000 /dev/zero | tail -n 1 | (sleep 1000; cat)")
      large.limits.memory = 150 << 20
      large.limits.cpuMillis = 1_000
      supervisor.spawn([large])
      try await events.measure(supervisor, until: "it has its memory") { $0.memoryBytes > 105_000_000 }
      var free = node.shell(2, "sleep 0.1; head -c 400000000 /dev/zero | tail -n 1 | wc -c")
      free.limits.cpuMillis = 1_000
      supervisor.spawn([free])
      #expect(try await events.end(of: 2).reason == ProcessEnd.machineFull)
      #expect(events.ends.count == 1)
    }
  }

  /// Version 1 of control groups refuses a limit below the usage. Version 2 kills the first task instead.
  @Test func `after a refused memory limit, the next task in the same group gets its own limit`() async throws
  {
    try await TestNode.runWithLimits { node, supervisor, events in
      var large = node.shell(1, "head -c 110000000 /dev/zero | tail -n 1 | (sleep 1000; cat)")
      large.limits.memory = 300 << 20
      supervisor.spawn([large])
      try await events.measure(supervisor, until: "it has its memory") { $0.memoryBytes > 105_000_000 }
      var limits = ProcessLimits()
      limits.memory = 32 << 20
      supervisor.change(1, limits, tag: [])
      supervisor.signal(1, UInt8(SIGKILL))
      _ = try await events.end(of: 1)
      var next = node.shell(2, "head -c 110000000 /dev/zero | tail -n 1 | wc -c")
      next.limits = limits
      supervisor.spawn([next])
      #expect(try await events.end(of: 2).reason == ProcessEnd.outOfMemory)
    }
  }

  @Test func `files in memory don't cause the end of a task`() async throws {
    try await run(memory: 48 << 20) { node, supervisor, events in
      var request = node.shell(1, "head -c 100000000 /dev/zero > file && cat file | wc -c")
      request.limits.cpuMillis = 1_000
      supervisor.spawn([request])
      let end = try await events.end(of: 1)
      #expect(end.reason == 0 && node.text("slots/1/stdout") == "100000000\n", "\(end)")
    }
  }

  @Test func `the limit is written in both versions of control groups`() async throws {
    try await TestNode.run { node in
      let old = "\(node.directory)/old"
      let new = "\(node.directory)/new"
      try node.write([
        "groups": "\(old)\n\(node.directory)/cpu\n\(new)\n", "new/memory.max": "", "new/memory.swap.max": "",
        "old/memory.limit_in_bytes": "", "old/memory.memsw.limit_in_bytes": "", "cpu/cpu.shares": "",
      ])
      try NodeMemoryLimit.set(3_200, in: node.directory)
      #expect(node.text("new/memory.max") == "3300" && node.text("new/memory.swap.max") == "0")
      #expect(node.text("old/memory.limit_in_bytes") == "3300")
      #expect(node.text("old/memory.memsw.limit_in_bytes") == "3300" && node.text("cpu/cpu.shares") == "")
    }
  }

  @Test func `a pinned task runs on its processors, also after a change`() async throws {
    let processors = Machine.processors(of: "self")
    guard let first = processors.first, let last = processors.last, first != last else {
      try Test.cancel("the test needs two CPUs")
    }
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      var request = node.shell(1, "sleep 1000 & wait")
      request.limits.processors = [last]
      supervisor.spawn([request])
      let pid = try await events.pid(of: 1)
      try await waitUntil("it is pinned") { Machine.processors(of: "\(pid)") == [last] }
      var limits = ProcessLimits()
      limits.processors = [first]
      supervisor.change(1, limits, tag: [])
      try await waitUntil("it has moved") { Machine.processors(of: "\(pid)") == [first] }
    }
  }
}
