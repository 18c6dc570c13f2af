import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Metrics for Prometheus", .timeLimit(.minutes(2))) struct MetricsTests {
    /// Parses the text with the Python client of Prometheus.
    private func check(_ text: String, _ cluster: TemporaryCluster) async throws {
      let file = try cluster.write(text, to: "metrics")
      let script = """
        import sys
        from prometheus_client.parser import text_string_to_metric_families as read
        families = list(read(open(sys.argv[1]).read()))
        assert len({f.name for f in families}) == len(families), "a family comes twice"
        print(sum(len(f.samples) for f in families))
        """
      let read = try await cluster.program("/usr/bin/python3", ["-c", script, file], environment: [:])
        .end()
      #expect(
        read.status == 0 && Int(read.stdout.dropLast()) ?? 0 > 20,
        "\(read.stderr)\n\(text.prefix(3_000))"
      )
    }

    private func value(_ name: String, in text: String) -> Double? {
      text.split(separator: "\n").first { $0.hasPrefix("\(name) ") }.flatMap {
        Double($0.dropFirst(name.count + 1))
      }
    }

    @Test func `the master counts ended tasks by reason, and measures its decisions and writes`() async throws
    {
      try await TemporaryCluster.run { cluster in
        let web = try await Web(cluster)
        _ = try await cluster.reeve("submit", "--wait", "--array", "0-9", "--", "true")
        _ = try await cluster.reeve("submit", "--wait", "--", "false")
        let text = try await web.ask("/metrics").body
        try await check(text, cluster)
        #expect(value(#"reeve_tasks_ended_total{reason="completed"}"#, in: text) == 10)
        #expect(value(#"reeve_tasks_ended_total{reason="exit-code"}"#, in: text) == 1)
        #expect(value(#"reeve_tasks{phase="succeeded"}"#, in: text) == 10)
        #expect(value(#"reeve_nodes{state="up"}"#, in: text) == 2)
        #expect(value("reeve_journal_seconds_count", in: text) ?? 0 > 3)
        #expect(value(#"reeve_decision_seconds_count{core="master core"}"#, in: text) ?? 0 > 3)
      }
    }

    @Test func `an agent serves its metrics at the given address`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let agent = try cluster.begin(
          "agent",
          "--name",
          "more",
          "--rack",
          "rack-0",
          "--data",
          "\(cluster.directory)/more",
          "--cpus",
          "1",
          "--memory",
          "1GiB",
          "--metrics",
          "127.0.0.1:0"
        )
        var address = ""
        try await waitUntil("the agent says where") {
          address = agent.stderr.matches(of: /http=(\S+)/).first.map { String($0.output.1) } ?? ""
          return !address.isEmpty
        }
        _ = try await cluster.reeve("nodes", "drain", "node-0")
        _ = try await cluster.reeve("run", "--", "true")
        let web = Web(cluster, at: address)
        let text = try await web.bare("/metrics").body
        try await check(text, cluster)
        #expect(value("reeve_launches_total", in: text) == 1)
        agent.send(SIGTERM)
        _ = try await agent.end()
      }
    }
  }
}
