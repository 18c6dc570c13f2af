import Testing

extension ClusterTests.ParallelTests {
  @Suite("Growing memory", .timeLimit(.minutes(3))) struct MemoryTests {
    @Test func `a task that grows slowly gets memory in place, and one that grows too fast is restarted`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1, cpus: 2) { cluster in
        // Takes 4 MB more every second. The processes keep it because nothing reads their output.
        let slow = """
          for i in {1..20}; do head -c 4000000 /dev/zero | tail -n 1 | sleep 25 & sleep 1; done
          """
        let submitted = try await cluster.reeve([
          "submit", "--id", "slow", "--memory", "64MiB", "--memory-max", "1GiB", "--", "bash", "-c", slow,
        ])
        #expect(submitted.status == 0, "\(submitted)")
        let jump = "set -o pipefail; head -c 100000000 /dev/zero | tail -n 1 | wc -c"
        let jumped = try await cluster.reeve([
          "run", "--id", "jump", "--memory", "32MiB", "--memory-max", "300MiB", "--", "bash", "-c", jump,
        ])
        #expect(jumped.status == 0 && jumped.stdout.hasSuffix("100000000\n"), "\(jumped)")
        guard !cluster.log("node-0").contains("task limits not enforced") else {
          try Test.cancel("this user can't create control groups")
        }
        #expect(
          try await cluster.reeve("show", "jump/bash", "-o", "wide").stdout.contains(/memory +(128|256)MiB/)
        )
        try await waitUntil("it has more") {
          try await cluster.reeve("show", "slow/bash", "-o", "wide").stdout.contains(/memory +(96|144)MiB/)
        }
        #expect(try await cluster.reeve("wait", "slow").status == 0)
        #expect(try await cluster.reeve("show", "slow/bash", "-o", "wide").stdout.contains(/attempts +1\n/))
      }
    }
  }
}
