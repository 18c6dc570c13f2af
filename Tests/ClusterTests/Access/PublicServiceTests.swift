import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs the parts of `Tests/Integration/api/run` whose client finds the methods by server reflection.
  @Suite("Public services", .timeLimit(.minutes(10))) struct PublicServiceTests {
    @Test func `each public method admits exactly the right callers`() async throws {
      try await TemporaryCluster.run(nodes: 1) { try await $0.expectSuccess(ofAPITests: "access") }
    }

    @Test func `a user with too many connections keeps nobody else out`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        // The next master inherits the limit, and derives its own limits from it.
        #expect(try await cluster.shell("prlimit --pid \(try cluster.upPID()) --nofile=512:512").status == 0)
        try await cluster.killRole("master")
        try await cluster.expectSuccess(ofAPITests: "limits")
      }
    }

    @Test func `standard clients check health, run frameworks and manage the cluster`() async throws {
      try await TemporaryCluster.run(nodes: 3, racks: 2) { cluster in
        // The last part removes a node.
        for part in ["discovery", "frameworks", "cluster"] {
          try await cluster.expectSuccess(ofAPITests: part)
        }
      }
    }

    @Test func `health checks and frameworks follow a change of the leader`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--masters", "2")
        try await cluster.expectSuccess(ofAPITests: "standby")
      }
    }
  }
}

extension TemporaryCluster {
  fileprivate func expectSuccess(ofAPITests part: String) async throws {
    let script = URL(filePath: #filePath + "/../../../Integration/api/run").standardized.path
    let ended = try await shell("'\(script)' \(part)", within: .seconds(500))
    #expect(ended.status == 0, "\(part): \(ended.stderr.suffix(8_000))")
  }
}
