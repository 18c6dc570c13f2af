import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Hostile HTTP connections", .timeLimit(.minutes(3))) struct HTTPStrangersTests {
    @Test func `slow, silent, half-closed and garbled connections don't affect others`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        let master = try cluster.pid("master")
        let script = Repository.file("Tests/ClusterTests/HTTP/strangers.py").path
        let ended = try await cluster.program(
          "/usr/bin/python3",
          [script, web.address, web.token],
          environment: [:]
        )
        .end(within: .seconds(150))
        let said = Dictionary(
          ended.stdout.split(separator: "\n").map { line in
            let parts = line.split(separator: ":", maxSplits: 1)
            return (String(parts[0]), parts.count == 2 ? parts[1].trimmingCharacters(in: .whitespaces) : "")
          }
        ) { $1 }
        #expect(
          said == [
            "half-closed": "HTTP/1.1 200 OK", "garbage": "HTTP/1.1 400 Bad Request",
            "long head": "HTTP/1.1 400 Bad Request", "no host": "HTTP/1.1 403 Forbidden",
            "slow head ended": "True",
            "beside many": "HTTP/1.1 200 OK", "silent ones ended": "True",
          ],
          "\(ended.stderr)"
        )
        #expect(try cluster.pid("master") == master, "it did not die of it")
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
      }
    }
  }
}
