import Testing

extension ClusterTests.ParallelTests {
  @Suite("Preemption", .timeLimit(.minutes(3))) struct PreemptionTests {
    @Test func `an urgent task starts as soon as others are preempted, and those run again later`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2, racks: 1, cpus: 2) { cluster in
        #expect(
          try await cluster.reeve("policy", "set", "priority", "--preempt").stdout
            == "priority with backfill and preemption\n"
        )
        // Each task needs a moment to end, and then records the signal. The grace period outlasts the test.
        let script = """
          trap 'sleep 0.3; echo told >> \(cluster.directory)/told; exit 9' TERM
          (echo ready >> \(cluster.directory)/ready; exec sleep 600) & wait
          """
        let low = try await cluster.reeve([
          "submit", "--id", "low", "--array", "0-3", "--grace", "1h", "--", "sh", "-c", script,
        ])
        #expect(low.status == 0, "\(low)")
        try await waitUntil("all are ready") { cluster.lines("ready").count == 4 }
        try await waitUntil("all run") { try await cluster.job("low").running == 4 }

        let high = try await cluster.reeve([
          "run", "--id", "high", "--priority", "10", "--cpus", "2", "--", "cat", "\(cluster.directory)/told",
        ])
        #expect(high.status == 0 && high.stdout == "told\ntold\n", "\(high)")

        let equal = try await cluster.reeve("submit", "--id", "equal", "--", "true")
        #expect(equal.status == 0)
        try await waitUntil("all are ready again") { cluster.lines("ready").count == 6 }
        try await waitUntil("all run again") {
          try await cluster.job("low").running == 4
        }
        let views = try await cluster.tasks("low")
        #expect(views.map(\.attempts).sorted() == [1, 1, 2, 2], "\(views)")
        #expect(try await cluster.reeve("explain", "equal/true").stdout.contains("pending"))
        #expect(cluster.lines("told").count == 2, "nobody makes room for an equal")
        #expect(try await cluster.reeve("cancel", "low").status == 0)
        #expect(try await cluster.reeve("wait", "equal").status == 0)
      }
    }
  }
}
