import Testing

extension ClusterTests.ParallelTests {
  @Suite("Fractions of a GPU", .timeLimit(.minutes(2))) struct GPUFractionTests {
    @Test func `fractions share a GPU while they fit, and other requests get the next one`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--resource", "gpu=[4,7]")
        let first = try await cluster.reeve("submit", "--cpus", "0.1", "--gpus", "0.5", "--", "sleep", "600")
        #expect(first.status == 0, "\(first)")
        let command = ["sh", "-c", "echo $REEVE_GPU $CUDA_VISIBLE_DEVICES"]
        for (gpus, id) in [("0.5", 4), ("0.75", 7), ("1", 7)] {
          let run = try await cluster.reeve(["run", "--cpus", "0.1", "--gpus", gpus, "--"] + command)
          #expect(run.stdout == "\(id) \(id)\n", "\(run)")
        }
      }
    }
  }
}
