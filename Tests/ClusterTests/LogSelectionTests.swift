import Testing

extension ClusterTests.ParallelTests {
  @Suite("Logs of several tasks", .timeLimit(.minutes(2))) struct LogSelectionTests {
    @Test func `logs of a job show all tasks in their order, with both streams`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo out %{index}; echo err %{index} >&2; test %{index} != 3"
        try await cluster.submit("--id", "all", "--array", "1-40", "--wait", script: script)
        func lines(_ word: String, _ indices: some Sequence<Int>) -> String {
          indices.map { "all/sh.\($0): \(word) \($0)\n" }.joined()
        }
        let all = try await cluster.reeve("logs", "all")
        #expect(all.status == 0 && all.stdout == lines("out", 1...40) && all.stderr == lines("err", 1...40))
        #expect(try await cluster.reeve("logs", "--stderr", "all").stdout == lines("err", 1...40))
        let failed = try await cluster.reeve("logs", "--failed", "--stdout", "all")
        #expect(failed.stdout == lines("out", [3]) && failed.stderr.isEmpty, "\(failed)")
        #expect(try await cluster.reeve("logs", "--grep", "out 4", "all").stdout == lines("out", [4, 40]))
        #expect(try await cluster.reeve("logs", "--no-prefix", "all.7-8").stdout == "out 7\nout 8\n")
        let none = try await cluster.reeve("logs", "--grep", "nothing", "all")
        #expect(none.status == 1 && none.output.isEmpty, "\(none)")
        let good = try await cluster.reeve("logs", "--failed", "all.1-2")
        #expect(good.status == 4 && good.stderr.contains("no failed task"), "\(good)")
      }
    }

    @Test func `logs -f of a job follows all tasks until they have ended`() async throws {
      try await TemporaryCluster.run { cluster in
        let go = "\(cluster.directory)/go"
        // Standard error is empty until the end. None of its lines may be lost then.
        let end = "echo over; sleep 0.2; printf 'x\\ny\\n' >&2"
        let script = "seq 3; while [ ! -e \(go) ]; do sleep 0.05; done; \(end)"
        try await cluster.submit("--id", "some", "--array", "1-3%2", script: script)
        try await waitUntil("two tasks run") {
          try await cluster.reeve("logs", "--tail", "1", "some").stdout == "some/sh.1: 3\nsome/sh.2: 3\n"
        }
        let matches = try await cluster.reeve("logs", "--grep", "[12]", "--tail", "1", "some")
        #expect(matches.stdout == "some/sh.1: 2\nsome/sh.2: 2\n", "\(matches)")
        let logs = try cluster.begin("logs", "-f", "--tail", "1", "some")
        try await logs.says("some/sh.1: 3\n")
        try await logs.says("some/sh.2: 3\n")
        _ = try cluster.write("", to: "go")
        let ended = try await logs.end()
        let expected =
          [1, 2].flatMap { ["some/sh.\($0): 3", "some/sh.\($0): over"] }
          + ["1", "2", "3", "over"].map { "some/sh.3: \($0)" }
        #expect(ended.status == 0, "\(ended)")
        #expect(
          ended.stdout.split(separator: "\n").map(String.init).sorted() == expected.sorted(),
          "\(ended)"
        )
        let errors = ended.stderr.split(separator: "\n").map(String.init).sorted()
        #expect(errors == (1...3).flatMap { ["some/sh.\($0): x", "some/sh.\($0): y"] }, "\(ended)")
      }
    }

    @Test func `each attempt has its own output`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo attempt $REEVE_ATTEMPT; exit 1"
        try await cluster.submit(
          "--id",
          "again",
          "--retries",
          "2",
          "--retry-delay",
          "10ms",
          "--wait",
          script: script
        )
        var outputs: [String] = []
        for options in [[], ["--attempt", "1"], ["--attempt", "2"], ["--attempt", "3"]] {
          outputs.append(try await cluster.reeve(["logs", "again"] + options).stdout)
        }
        #expect(outputs[0] == outputs[3] && Set(outputs).count == 3, "\(outputs)")
        let missing = try await cluster.reeve("logs", "again", "--attempt", "4")
        let message = "has had 3 attempts\nhint: use a lower number"
        #expect(missing.status == 4 && missing.stderr.contains(message), "\(missing)")
      }
    }

    @Test func `a task without output says why`() async throws {
      try await TemporaryCluster.run { cluster in
        try await cluster.submit("--id", "held", "--hold", script: "echo")
        let waiting = try await cluster.reeve("logs", "held")
        #expect(waiting.status == 6 && waiting.stderr.contains("held/sh hasn't started yet"), "\(waiting)")
        #expect(try await cluster.reeve("cancel", "held").status == 0)
        for options in [[], ["-f"]] {
          let cancelled = try await cluster.reeve(["logs", "held"] + options)
          #expect(cancelled.status == 4 && cancelled.stderr.contains("held/sh never ran"), "\(cancelled)")
        }
      }
    }
  }
}
