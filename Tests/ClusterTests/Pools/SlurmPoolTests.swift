import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs `Tests/Integration/slurm/run`, which starts a real Slurm and clusters in namespaces of their own.
  @Suite("Pools of Slurm", .timeLimit(.minutes(15))) struct SlurmPoolTests {
    /// The exit code of the script if this machine can't run Slurm.
    private static let notRun: Int32 = 77

    @Test func `pilot jobs of an ordinary user come and go, also under faults`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let script = Example.root.appending(path: "Tests/Integration/slurm/run").path
        let ended = try await cluster.shell("'\(script)'", within: .seconds(840))
        if ended.status == Self.notRun { return print(ended.stderr) }
        #expect(ended.status == 0, "\(ended.stderr.suffix(12_000))")
      }
    }
  }
}
