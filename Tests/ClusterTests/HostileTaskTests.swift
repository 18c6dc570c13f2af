import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Tasks that attack their node", .timeLimit(.minutes(3))) struct HostileTaskTests {
    @Test func `a long value in thousands of placeholders fails its task and takes little memory`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let values = try cluster.write(String(repeating: "v", count: 100_000) + "\n", to: "values")
        let many = Array(repeating: "x%{value}", count: 8_000)
        for (id, words) in [("long", [many.joined()]), ("many", many)] {
          let options = ["submit", "--wait", "--id", id, "--each-line", values, "--", "true"]
          let ended = try await cluster.reeve(options + words)
          #expect(ended.status != 0 && ended.stderr.contains("arguments"), "\(ended.stderr.prefix(500))")
          #expect(try await cluster.reeve("show", "\(id).0", "--json").status == 0)
        }
        for role in ["master", "rack", "agent"] {
          let status = try String(contentsOfFile: "/proc/\(try cluster.pid(role))/status", encoding: .utf8)
          let peak = try #require(status.firstMatch(of: /VmHWM:\s*(\d+) kB/).flatMap { Int($0.1) })
          #expect(peak < 400_000, "\(role)")
        }
      }
    }
  }
}
