import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs the parts of `Tests/Integration/kubernetes/run`. `Scripts/test --all` installs Kubernetes and sets the variable.
  @Suite(
    "Kubernetes",
    .timeLimit(.minutes(30)),
    .enabled(
      if: ProcessInfo.processInfo.environment["REEVE_TEST_KUBERNETES"] != nil && Network.isAllowed,
      "runs with --all, and needs root and kubernetes-server from conda-forge"
    )
  ) struct KubernetesTests {
    @Test func `the driver and the manifests work with the real API server`() async throws {
      try await expectSuccess(of: "api")
    }

    @Test func `tasks and nodes run as pods of the real kubelet`() async throws {
      try await expectSuccess(of: "kubelet")
    }

    private func expectSuccess(of part: String) async throws {
      let script = URL(filePath: #filePath + "/../../Integration/kubernetes/run").standardized.path
      let programs = try #require(ProcessInfo.processInfo.environment["REEVE_TEST_KUBERNETES"])
      try await TemporaryCluster.prepare { cluster in
        let command = "REEVE_TEST_KUBERNETES='\(programs)' '\(script)' \(part)"
        let ended = try await cluster.shell(command, within: .seconds(1_500))
        #expect(ended.status == 0, "\(ended.stderr.suffix(8_000))")
      }
    }
  }
}
