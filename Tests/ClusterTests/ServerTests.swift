import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  // These tests use the same ports.
  @Suite("Servers", .serialized, .timeLimit(.minutes(2))) struct ServerTests {
    /// No other test listens on this address, so that the ports are free.
    private static let address = "127.0.0.77:7070"

    private static func begin(_ cluster: TemporaryCluster, data: String) throws -> Program {
      try cluster.begin("server", "--address", address, "--data", "\(cluster.directory)/\(data)")
    }

    @Test func `a server restarts its processes when they die, and stops them at its end`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let server = try Self.begin(cluster, data: "server")
        try await server.says("server is up at \(Self.address)")
        let token = "\(cluster.directory)/server/token"
        let agent = try cluster.begin(
          "agent",
          "--name",
          "n1",
          "--data",
          "\(cluster.directory)/n1",
          "--master",
          Self.address,
          "--token-file",
          "\(cluster.directory)/server/token"
        )
        defer { agent.endNow() }
        let environment = ["REEVE_ADDRESS": Self.address, "REEVE_TOKEN_FILE": token]
        for role in ["none", "master", "rack"] {
          for process in Processes.roles(of: server.pid) where process.verb == role {
            kill(process.pid, SIGKILL)
          }
          let command = ["run", "--allow-pending", "--", "echo", role]
          let run = try await cluster.reeve(command, environment: environment)
          #expect(run.status == 0 && run.stdout == "\(role)\n", "\(run)")
        }
        #expect(server.stderr.contains("master was killed by signal 9"))
        let roles = Processes.roles(of: server.pid)
        #expect(roles.count == 2)
        server.send(SIGTERM)
        #expect(try await server.end().status == 0)
        #expect(!roles.contains { Processes.isAlive($0.pid) })
      }
    }

    @Test func `tasks reach an agent with a relative data directory`() async throws {
      try await ByHand.with { hand in
        let roles = try [["rack"], ["agent", "--name", "n", "--data", "relative"]].map {
          try hand.cluster.begin($0 + hand.connection)
        }
        defer { for role in roles { role.endNow() } }
        let script = "cd $REEVE_SANDBOX && reeve task progress 1"
        let ended = try await hand.reeve("run", "--allow-pending", "--sandbox", "--", "sh", "-c", script)
        #expect(ended.status == 0, "\(ended.stderr)")
      }
    }

    @Test func `a server whose port is taken ends with an error`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let first = try Self.begin(cluster, data: "first")
        defer { first.endNow() }
        try await first.says("server is up")
        let second = try await Self.begin(cluster, data: "second").end()
        #expect(second.status == 6 && second.stdout.isEmpty, "\(second)")
        #expect(second.stderr.contains("the master doesn't start"), "\(second)")
      }
    }
  }
}
