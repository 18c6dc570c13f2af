import Testing

extension ClusterTests.ParallelTests {
  @Suite("A node on which everything fails", .timeLimit(.minutes(3))) struct BlackHoleTests {
    /// All tasks on this node fail at once, because it lacks a file that other nodes have.
    @Test func `an array with retries completes, loses few attempts to the node, and shows their history`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 3, cpus: 2) { cluster in
        for node in ["node-1", "node-2"] { _ = try cluster.write("", to: "scratch-\(node)") }
        let script =
          "echo $REEVE_NODE >> \(cluster.directory)/ran; cat \(cluster.directory)/scratch-$REEVE_NODE && sleep 0.2"
        let submitted = try await cluster.reeve(
          [
            "submit", "--id", "many", "--array", "0-59", "--cpus", "1", "--retries", "5", "--retry-delay",
            "100ms",
            "--", "sh", "-c", script,
          ]
        )
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("it is doubted") {
          let listed = try await cluster.reeve("nodes").stdout.split(separator: "\n").map(String.init)
          return listed.contains { line in
            line.hasPrefix("node-0") && line.contains("failing")
              && line.contains("5 tasks in a row failed only on this node: exit-code 1")
          }
        }
        let waited = try await cluster.reeve("wait", "many")
        #expect(waited.status == 0, "\(waited)")
        let swallowed = cluster.lines("ran").count { $0 == "node-0" }
        #expect((5...20).contains(swallowed), "\(swallowed) attempts")

        // A task that failed on this node shows it in its history.
        let tasks = try await cluster.reeve("ps", "many", "-o", "json").stdout
        let one = tasks.split(separator: "{").first { $0.contains("\"attempts\": 2") }
        let id = try #require(
          one?.split(separator: "\"").first { $0.hasPrefix("many.") || $0.contains("many/") }
        )
        let shown = try await cluster.reeve("show", String(id), "-o", "wide").stdout
        let history = shown.split(separator: "\n").filter { $0.contains("attempt=") }
        #expect(history.count == 2, "\(shown)")
        #expect(history[0].contains("node=node-0") && history[0].contains("cause="), "\(shown)")
        #expect(history[0].contains("outcome=failed reason=exit-code exitCode=1"), "\(shown)")
        #expect(history[1].contains("outcome=completed") && !history[1].contains("node=node-0"), "\(shown)")
        #expect(
          history.allSatisfy { $0.contains("sent=") && $0.contains("started=") && $0.contains("ended=") }
        )

        // The node is repaired, and one successful task makes it trusted again.
        _ = try cluster.write("", to: "scratch-node-0")
        _ = try await cluster.reeve(
          ["submit", "--id", "trial", "--constraint", "node=node-0", "--", "sh", "-c", script]
        )
        #expect(try await cluster.reeve("wait", "trial").status == 0)
        try await waitUntil("it is trusted") { try await !cluster.reeve("nodes").stdout.contains("failing") }
      }
    }

    @Test func `a job that fails everywhere excludes no node for long`() async throws {
      try await TemporaryCluster.run(nodes: 2, cpus: 2) { cluster in
        _ = try await cluster.reeve("submit", "--id", "bad", "--array", "0-79", "--", "false")
        #expect(try await cluster.reeve("wait", "bad").status == 1)
        try await waitUntil("none is doubted") {
          try await !cluster.reeve("nodes").stdout.contains("failing")
        }
        // Both nodes run tasks at the same time.
        _ = try await cluster.reeve(
          "submit",
          "--id",
          "good",
          "--array",
          "0-3",
          "--cpus",
          "1",
          "--",
          "sleep",
          "0.5"
        )
        #expect(try await cluster.reeve("wait", "good").status == 0)
        let ran = try await cluster.reeve("ps", "good", "-o", "jsonl").stdout
        #expect(Set(ran.matches(of: /"node":"[^"]*"/).map(\.output)).count == 2, "\(ran)")
      }
    }
  }
}
