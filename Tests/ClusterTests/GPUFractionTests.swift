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

    @Test func `lists, metrics and explanations show fractions`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--resource", "gpu=[4,7]")
        let task = ["--cpus", "0.1", "--gpus", "0.625", "--", "sleep", "600"]
        _ = try await cluster.reeve(["submit", "--id", "first", "--array", "1-2"] + task)
        try await waitUntil("both GPUs are shared") {
          try await cluster.reeve("nodes").stdout.contains(" 0.75/2")
        }
        #expect(try await cluster.reeve("nodes").stdout.contains(" 0.75/2"))
        #expect(try await cluster.reeve("nodes", "--json").stdout.contains(/"gpu": ?0\.75/))
        #expect(try await cluster.reeve("ps", "first", "-o", "wide").stdout.contains(", 0.625 GPUs"))
        let metrics = try await Web(cluster).ask("/metrics").body
        #expect(metrics.contains(#"reeve_gpus{state="used"} 1.25"#))
        #expect(metrics.contains(#"reeve_gpus{state="free"} 0.75"#))
        _ = try await cluster.reeve(["submit", "--id", "next"] + task)
        let reason = "is short of free GPUs. The largest request that fits there is gpu=0.375."
        try await waitUntil("the explanation names the GPUs") {
          try await cluster.reeve("explain", "next").stdout.contains(reason)
        }
      }
    }

    @Test func `the command line replaces the GPUs of a script, and the amounts per GPU follow`() async throws
    {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--resource", "gpu=[4,7]")
        let cases = [
          ("#SBATCH --gres=gpu:2", "--gpus=0.5", "1 64"), ("#SBATCH --gres=gpu:2", "--gpus=0", " "),
          ("#REEVE --gpus 2", "--resource=gpu=1", "1 64"), ("#REEVE --resource gpu=1", "--gpus=2", "2 128"),
        ]
        for (line, option, expected) in cases {
          let script = try cluster.write(
            """
            #!/bin/sh
            #SBATCH --mem-per-gpu=64M
            \(line)
            test "$SLURM_GPUS_ON_NODE $SLURM_MEM_PER_NODE" = "\(expected)"
            """,
            to: "train.sh"
          )
          let run = try await cluster.reeve("submit", "--wait", option, script)
          #expect(run.status == 0, "\(line), \(option): \(run)")
        }
      }
    }
  }
}
