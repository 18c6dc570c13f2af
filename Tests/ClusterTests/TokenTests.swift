import Foundation
import Glibc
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
        let ended = try await cluster.begin(command).end()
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
  }
}
