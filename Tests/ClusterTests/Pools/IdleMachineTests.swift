import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Files of idle machines", .timeLimit(.minutes(15))) struct IdleMachineTests {
    /// The exit code of the script if no S3 server is installed.
    private static let notRun: Int32 = 77

    @Test func `machines stop when their files have a copy, and stay while the bucket fails`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let script = Example.root.appending(path: "Tests/Integration/storage/idle_machines.py").path
        let ended = try await cluster.shell("'\(script)'", within: .seconds(840))
        if ended.status == Self.notRun { return print(ended.stderr) }
        #expect(ended.status == 0, "\(ended.stderr.suffix(12_000))")
      }
    }
  }
}
