import Foundation
import GRPCCore
import Glibc
import ReeveWire
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Tokens", .timeLimit(.minutes(3))) struct TokenTests {
    /// Expects that no process starts with the token in the test's directory.
    private func expectRejection(in cluster: TemporaryCluster, _ reason: String) async throws {
      let member = ["--name", "x", "--master", "127.0.0.1:1", "--token-file", "\(cluster.directory)/token"]
      let commands =
        ["up", "server", "master"].map { [$0, "--data", cluster.directory] }
        + ["rack", "agent"].map { [$0] + member }
      for command in commands {
        let ended = try await cluster.begin(command).end(within: .seconds(30))
        #expect(ended.status == 5 && ended.stderr.contains(reason), "\(command): \(ended.stderr)")
      }
    }

    @Test func `a token in a directory that other users can write to is rejected`() async throws {
      try await TemporaryCluster.prepare { cluster in
        chmod(try cluster.write("0123456789abcdef\n", to: "token"), 0o600)
        chmod(cluster.directory, 0o777)
        try await expectRejection(in: cluster, "chmod go-w")
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can give files away"), arguments: ["token", "."])
    func `a token or a directory of another user is rejected`(name: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        chmod(try cluster.write("0123456789abcdef\n", to: "token"), 0o600)
        #expect(chown("\(cluster.directory)/\(name)", 54_321, 54_321) == 0)
        try await expectRejection(in: cluster, "belongs to the user 54321")
      }
    }

    @Test func `the token for agents allows no method of users, frameworks and rack schedulers`() async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let token = try #require(cluster.lines("data/agent-token").first)
        let methods =
          Reeve_V1_Scheduler.Method.descriptors + Reeve_V1_Masters.Method.descriptors
          + Reeve_V1_FrameworkSession.Method.descriptors + Reeve_V1_RackSession.Method.descriptors
        try await withGRPC(try API.port(cluster.address), token: token) { client in
          for method in methods {
            let error = await #expect(throws: RPCError.self) {
              try await API.send([[]], to: method, on: client)
            }
            #expect(error?.code == .permissionDenied, "\(method)")
          }
        }
        let environment = ["REEVE_TOKEN_FILE": "\(cluster.data)/agent-token"]
        for command in [["run", "--", "true"], ["ps"], ["nodes", "drain", "node-0"], ["rack"]] {
          let ended = try await cluster.reeve(command, environment: environment)
          #expect(
            ended.status != 0 && ended.stderr.contains("only for agents"),
            "\(command): \(ended.stderr)"
          )
        }
        let web = try await Web(cluster)
        #expect(try await web.bare("jobs", ["-H", "Authorization: Bearer \(token)"]).status == 401)
        #expect(try await web.bare("login", ["-d", #"{"token":"\#(token)"}"#]).status == 401)
      }
    }
  }
}
