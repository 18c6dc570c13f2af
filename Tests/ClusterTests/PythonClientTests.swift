import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Python client", .timeLimit(.minutes(10))) struct PythonClientTests {
    /// The tests are in `Sources/Clients/reeve-python/tests/cluster`. The last one kills the leader.
    @Test func `the Python client passes its tests on a cluster with two masters`() async throws {
      let programs = try PythonTools.adapters.directory()
      let tests = Repository.file("Sources/Clients/reeve-python/tests/cluster").path
      try await TemporaryCluster.prepare(nodes: 2, cpus: 4) { cluster in
        try await cluster.start("--masters", "2")
        let ended = try await cluster.shell(
          "'\(programs)/python3' -m pytest -p no:cacheprovider --basetemp pytest --durations 5 '\(tests)'",
          within: .seconds(400)
        )
        #expect(ended.status == 0, "\(ended.stdout.suffix(12_000))\(ended.stderr.suffix(2_000))")
      }
    }
  }
}
