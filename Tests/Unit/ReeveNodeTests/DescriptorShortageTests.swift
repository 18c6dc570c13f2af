import Glibc
import ReeveNode
import Testing

@Suite struct `A supervisor with few file descriptors` {
  @Test func `launches wait, and can be stopped meanwhile`() async throws {
    try await TestNode.runWithLimits([]) { node, supervisor, events in
      supervisor.spawn([node.shell(100, "prlimit --pid $PPID --nofile=64:64")])
      try #require(try await events.end(of: 100).exit == .code(0))
      let script = "echo ran; until [ -e ../../../go ]; do sleep 0.05; done"
      supervisor.spawn((1...30).map { node.shell($0, script) })
      supervisor.kill([SupervisorKill(attempt: 30, reason: 7, grace: .seconds(1000))])
      let stopped = try await events.end(of: 30)
      #expect(stopped.reason == 7 && stopped.stdoutBytes == 0)
      try node.write(["go": ""])
      for attempt in UInt64(1)...29 { #expect(try await events.end(of: attempt).exit == .code(0)) }
    }
  }
}
