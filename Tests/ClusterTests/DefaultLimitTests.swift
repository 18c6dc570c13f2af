import Testing

extension ClusterTests.ParallelTests {
  @Suite("Limits by default", .timeLimit(.minutes(2))) struct DefaultLimitTests {
    @Test func `a task gets no more than its node offers, and no GPU that it hasn't requested`()
      async throws
    {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--memory", "192MiB", "--resource", "gpu=[4,7]")
        // `tail` keeps a whole line in memory, and for some seconds nothing reads more than its first letter.
        let script = "head -c 400000000 /dev/zero | tr '\\0' x | tail -n 1 | (read -N 1 && sleep 3 && exit 5)"
        let ended = try await cluster.reeve("run", "--id", "much", "--", "bash", "-c", script)
        #expect(ended.status != 0 && ended.status != 5, "\(ended)")
        #expect(ended.stderr.contains("Tasks without --memory are killed first"), "\(ended)")
        let command = ["sh", "-c", "echo $OMP_NUM_THREADS $CUDA_VISIBLE_DEVICES"]
        let without = try await cluster.reeve(["run", "--cpus", "2", "--"] + command)
        #expect(without.stdout == "2 -1\n", "\(without)")
        let with = try await cluster.reeve(
          ["run", "--resource", "gpu=1", "--env", "OMP_NUM_THREADS=7", "--"] + command
        )
        #expect(with.stdout == "7 4\n", "\(with)")
        // This task may use all CPUs and GPUs of its node.
        let alone = try await cluster.reeve(["run", "--exclusive", "--"] + command)
        #expect(alone.stdout == "4,7\n", "\(alone)")
      }
    }
  }
}
