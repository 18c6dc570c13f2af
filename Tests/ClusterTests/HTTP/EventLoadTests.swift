import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests {
  @Suite("Many event streams", .timeLimit(.minutes(3))) struct EventLoadTests {
    private struct Figure: Decodable {
      var name: String
      var value: Double
    }

    @Test(.long) func `a thousand event streams get events and need little memory`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.reeve("bench", "watch", "--repeats", "1", "--json")
        #expect(ended.status == 0, "\(ended.stderr)")
        let figures = try ended.stdout.split(separator: "\n").map {
          try JSONDecoder().decode(Figure.self, from: Data($0.utf8))
        }
        func value(_ name: String) throws -> Double {
          try #require(figures.first { $0.name == "watch.\(name)" }?.value, "\(name)")
        }
        #expect(try value("master_memory_per_client") <= 68)
        #expect(try value("events_per_second") > 0)
      }
    }
  }
}
