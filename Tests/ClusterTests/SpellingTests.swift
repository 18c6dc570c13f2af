import Testing

extension ClusterTests.ParallelTests {
  @Suite("Short options and the order of arguments", .timeLimit(.minutes(2))) struct SpellingTests {
    @Test func `a priority can follow or precede its jobs, and can be negative`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for id in [[], ["--id", "named"]] {
          let short = ["-J", "short", "-c2", "-m", "32MiB", "-t", "1m", "-e", "A=1", "-C", "/"]
          let words = ["submit", "--hold", "--allow-pending"] + id + short + ["--", "true"]
          #expect(try await cluster.reeve(words).status == 0)
        }
        for (words, job, priority) in [
          (["1", "20"], "1", 20), (["1", "named", "-5"], "named", -5), (["1", "--set=-6"], "1", -6),
          (["--", "1", "-8"], "1", -8),
        ] {
          let changed = try await cluster.reeve(["priority"] + words)
          let shown = try await cluster.reeve("status", job).stdout
          #expect(changed.status == 0 && shown.contains("priority    \(priority)\n"), "\(changed) \(shown)")
          #expect(shown.contains("2 CPUs, 32MiB memory\ntime limit  1m00s\n"), "\(shown)")
        }
      }
    }
  }
}
