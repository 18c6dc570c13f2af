import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite(
    "Checkpoints and inputs in S3",
    .timeLimit(.minutes(10)),
    .enabled(if: S3Server.isInstalled, "SeaweedFS isn't installed")
  )
  struct BucketTests {
    @Test func `nodes use a real bucket, and say why it fails`() async throws {
      let script = URL(filePath: #filePath + "/../../Integration/storage/test_nodes.py").standardized.path
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.shell("'\(script)'", within: .seconds(540))
        #expect(ended.status == 0, "\(ended.stderr.suffix(12_000))")
      }
    }
  }
}
