import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests {
  /// Runs small versions of `reeve bench`.
  ///
  /// Each scenario compares the journal of the masters with the answers to clients, and fails unless each
  /// task has ended once.
  @Suite("Scale", .timeLimit(.minutes(5))) struct ScaleTests {
    private struct Figure: Decodable {
      var name: String
      var value: Double
      var unit: String
    }

    @Test(arguments: ["throughput", "mixed"])
    func `each task ends exactly once on twenty nodes`(scenario: String) async throws {
      try await check(scenario, nodes: 20, tasks: 20_000)
    }

    /// `chaos` has more tasks, so that each kind of fault occurs.
    @Test(.long, arguments: ["throughput", "dag", "mixed", "chaos"])
    func `each task ends exactly once on two hundred nodes`(scenario: String) async throws {
      try await check(scenario, nodes: 200, tasks: scenario == "chaos" ? 300_000 : 100_000)
    }

    private func check(_ scenario: String, nodes: Int, tasks: Int) async throws {
      try await TemporaryCluster.prepare { cluster in
        let run = try await cluster.reeve(
          ["bench", scenario, "--virtual", "\(nodes)", "--tasks", "\(tasks)", "--json"],
          environment: ["TMPDIR": cluster.directory]
        )
        try #require(run.status == 0, "\(run.stderr)")
        let figures = try run.stdout.split(separator: "\n").map {
          try JSONDecoder().decode(Figure.self, from: Data($0.utf8))
        }
        let values = Dictionary(uniqueKeysWithValues: figures.map { ($0.name, $0.value) })
        func value(_ name: String) throws -> Double { try #require(values["\(scenario).\(name)"], "\(name)") }
        #expect(try value("audited") >= Double(tasks))
        #expect(try value("tasks_per_second") > 0)
        #expect(try (1...1_000).contains(value("cpu_per_task")))
        #expect(try (10...500).contains(value("memory.master")))
        #expect(try (10...5_000).contains(value("wire_per_task")))
        for fault in scenario == "chaos" ? ["leader", "rack", "nodes"] : [] {
          #expect(try value("faults.\(fault)") > 0)
        }
        if scenario == "mixed" { #expect(try value("status_p99") >= 0) }
      }
    }
  }
}
