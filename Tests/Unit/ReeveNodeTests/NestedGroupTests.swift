import Foundation
import Glibc
import ReeveNode
import Testing

@Suite("Control groups below a task's own") struct NestedGroupTests {
  /// `tail` keeps a whole line in memory.
  private static let glutton = "sh -c 'head -c 200000000 /dev/zero | tail -n 1 >/dev/null'"

  /// A task whose script can call `below COMMAND…`. The command runs in a new session, and two groups below the
  /// task's, like a container. `groups` prints these groups.
  private func request(_ script: String, _ node: TestNode, attempt: UInt64 = 1) -> SpawnRequest {
    let functions = """
      groups() {
        own=$(sed -n 's|.*/reeve-[^/]*/\\(user-[0-9]*/[0-9]*\\)$|\\1|p' /proc/$$/cgroup | head -n 1)
        sed "s|$|/$own/engine/.container|" \(node.directory)/groups
      }
      below() (
        for group in $(groups); do mkdir -p $group && echo 0 >$group/cgroup.procs || exit 99; done
        exec setsid --wait "$@"
      )
      """
    var request = node.shell(attempt, "\(functions)\n\(script)")
    request.limits.memory = 64 << 20
    return request
  }

  private func printedPID(_ node: TestNode) async throws -> Int32 {
    try await waitUntil("the process has started") { node.text("slots/1/stdout").hasSuffix("\n") }
    return try #require(Int32(node.text("slots/1/stdout").dropLast()))
  }

  @Test func `a process below that ignores SIGTERM is gone when its task's end is reported`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      supervisor.spawn([request("below sh -c 'trap \"\" TERM; echo $$; exec sleep 1000' & wait", node)])
      let pid = try await printedPID(node)
      supervisor.kill([SupervisorKill(attempt: 1, reason: 3, grace: .milliseconds(100))])
      _ = try await events.end(of: 1)
      #expect(!isRunning(pid))
      // Only a group without processes can be removed.
      for group in node.text("groups").split(separator: "\n") {
        #expect(!FileManager.default.fileExists(atPath: "\(group)/user-\(geteuid())/1"))
      }
    }
  }

  @Test(arguments: ["true", "rmdir $(groups); rmdir $(dirname $(groups))"])
  func `a kill for lack of memory counts, also if its group is removed`(ending: String) async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      supervisor.spawn([request("below \(Self.glutton); \(ending)", node)])
      #expect(try await events.end(of: 1).reason == ProcessEnd.outOfMemory)
      supervisor.spawn([request("below true", node, attempt: 2)])
      let next = try await events.end(of: 2)
      #expect(next.reason == 0 && next.exit == .code(0))
    }
  }

  @Test func `a task isn't blamed if the node runs out of memory for another one`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      try NodeMemoryLimit.set(120 << 20, in: node.directory)
      let script = "below sh -c 'echo $$; until [ -e \(node.directory)/done ]; do sleep 0.05; done'"
      supervisor.spawn([request(script, node)])
      _ = try await printedPID(node)
      var large = request("below \(Self.glutton)", node, attempt: 2)
      large.limits.memory = 1 << 30
      supervisor.spawn([large])
      #expect(try await events.end(of: 2).reason == ProcessEnd.machineFull)
      try node.write(["done": ""])
      let end = try await events.end(of: 1)
      #expect(end.reason == 0 && end.exit == .code(0))
    }
  }

  @Test func `usage includes the processes below`() async throws {
    try await TestNode.runWithLimits { node, supervisor, events in
      let sleepers = "for i in 1 2 3 4 5; do sleep 1000 & done"
      supervisor.spawn([
        request("below sh -c '\(sleepers); head -c 30000000 /dev/zero | tail -n 1 | sleep 1000'", node)
      ])
      try await events.measure(supervisor, until: "they are measured") {
        $0.processes >= 8 && $0.memoryBytes > 29_000_000
      }
    }
  }

  @Test func `a pause reaches the processes below, because no driver can pass SIGSTOP on`() async throws {
    try await TestNode.runWithLimits { node, supervisor, _ in
      supervisor.spawn([request("below sh -c 'echo $$; exec sleep 1000'", node)])
      let pid = try await printedPID(node)
      func isStopped() -> Bool {
        let status = FileManager.default.contents(atPath: "/proc/\(pid)/status") ?? Data()
        return String(decoding: status, as: UTF8.self).contains("(stopped)")
      }
      supervisor.signal(1, UInt8(SIGSTOP))
      try await waitUntil("it is stopped", isStopped)
      supervisor.signal(1, UInt8(SIGCONT))
      try await waitUntil("it continues") { !isStopped() }
      #expect(isRunning(pid))
    }
  }
}
