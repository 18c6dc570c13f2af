import Foundation
import Testing

extension ClusterTests {
  /// Runs `Tests/Integration/aws/run`. It measures times, so no other test runs beside it.
  @Suite("The provider aws", .timeLimit(.minutes(15))) struct AWSProviderTests {
    /// The exit code of the script if this machine can't run it.
    private static let notRun: Int32 = 77

    @Test func `machines come from an emulated EC2, survive interruptions, and are gone at the end`()
      async throws
    {
      try await TemporaryCluster.prepare { cluster in
        // `Scripts/test --all` sets the variable.
        let option = ProcessInfo.processInfo.environment["REEVE_TEST_MANY_CONTAINERS"] == nil ? "" : "--all"
        let script = Example.root.appending(path: "Tests/Integration/aws/run").path
        let ended = try await cluster.shell("'\(script)' \(option)", within: .seconds(840))
        if ended.status == Self.notRun { return print(ended.stderr) }
        print(ended.stdout)
        #expect(ended.status == 0, "\(ended.stderr.suffix(12_000))")
      }
    }
  }
}
