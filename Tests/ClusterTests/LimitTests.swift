import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Limits of tasks", .timeLimit(.minutes(2))) struct LimitTests {
    /// A numeric field of JSON output.
    private func number(_ name: String, in shown: String) throws -> Double {
      let field = try Regex("\"\(name)\": ([0-9.]+)", as: (Substring, Substring).self)
      return Double(try #require(shown.firstMatch(of: field)).1) ?? 0
    }

    @Test func `a task that exceeds its memory is killed, and the reason says so`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "head -c 200000000 /dev/zero | tail -n 1 | wc -c; exit ${PIPESTATUS[1]}"
        let free = try await cluster.reeve("run", "--", "bash", "-c", script)
        #expect(free.status == 0 && free.stdout == "200000000\n", "\(free)")
        guard !cluster.log("node-0").contains("task limits not enforced") else {
          try Test.cancel("this user can't create control groups")
        }
        let ended = try await cluster.reeve(
          "run",
          "--id",
          "much",
          "--memory",
          "32MiB",
          "--",
          "bash",
          "-c",
          script
        )
        #expect(ended.status == 137, "\(ended)")
        #expect(ended.stderr.contains("32MiB") && ended.stderr.contains("--memory"), "\(ended)")
        let shown = try await cluster.reeve("ps", "much", "-o", "jsonl")
        #expect(shown.stdout.contains(#""reason":"out-of-memory""#), "\(shown)")
      }
    }

    @Test func `a task that exceeds its disk space is killed, and the reason says so`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "echo begun; head -c 20000000 /dev/zero > large; sleep 600"
        let ended = try await cluster.reeve("run", "--sandbox", "--disk", "4MiB", "--", "sh", "-c", script)
        #expect(ended.stdout == "begun\n" && ended.stderr.contains("out-of-disk"), "\(ended)")
        #expect(ended.status != 0)
      }
    }

    @Test func `the usage of a task is visible while it runs`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        // Uses about half a core, 50 MB, and two more processes.
        let script = """
          head -c 50000000 /dev/zero | tail -n 1 | sleep 30 &
          while :; do timeout 0.1 sha1sum /dev/zero; sleep 0.1; done
          """
        #expect(try await cluster.reeve("submit", "--id", "busy", "--", "bash", "-c", script).status == 0)
        var shown = ""
        try await waitUntil("its node has looked twice") {
          shown = try await cluster.reeve("show", "busy/bash", "--json").stdout
          return !shown.contains(#""cpusUsed": null"#)
        }
        func number(_ name: String) throws -> Double { try self.number(name, in: shown) }
        #expect(try (0.1...0.9).contains(number("cpusUsed")), "\(shown)")
        #expect(try (30e6...90e6).contains(number("memoryUsed")), "\(shown)")
        #expect(try number("processes") >= 3 && number("cpuSeconds") > 0 && number("memoryPeak") > 30e6)
        try await waitUntil("the machine's own figures are there") {
          try await cluster.reeve("nodes", "--json").stdout.contains(/"load": [0-9.]+/)
        }
        #expect(try await cluster.reeve("cancel", "busy").status == 0)
      }
    }

    @Test func `the reported usage matches the task's own measurement`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        // The program measures its own CPU time in seconds and its peak memory in bytes, just before it ends.
        // Its end must cost little, because it can't measure that.
        let program = """
          import os, re, time
          held = bytearray(b"x") * 150_000_000
          del held
          while time.process_time() < 2: pass
          peak = re.search(r"VmHWM:\\s+(\\d+)", open("/proc/self/status").read())[1]
          print(time.process_time(), int(peak) * 1024, flush=True)
          os._exit(0)
          """
        let ended = try await cluster.reeve("run", "--id", "known", "--", "python3", "-c", program)
        let truth = ended.stdout.split(whereSeparator: \.isWhitespace).compactMap { Double($0) }
        try #require(truth.count == 2, "\(ended)")
        let shown = try await cluster.reeve("show", "known/python3", "--json").stdout
        let cpu = try number("cpuSeconds", in: shown)
        let memory = try number("memoryPeak", in: shown)
        #expect(abs(cpu / truth[0] - 1) < 0.02, "\(cpu) s of cpu time, and not \(truth[0])")
        #expect(abs(memory / truth[1] - 1) < 0.05, "\(memory) bytes, and not \(truth[1])")
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can choose who runs tasks"))
    func `tasks run as the configured user and get no more rights`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let closed = try await cluster.reeve("up", "--data", cluster.data, "--run-as", "nobody")
        #expect(
          closed.status == 3 && closed.stderr.contains("can't enter \(cluster.directory)"),
          "\(closed)"
        )
        chmod(cluster.directory, 0o755)
        let hidden = try await cluster.reeve("up", "--data", cluster.data, "--private-tmp")
        #expect(hidden.status == 3 && hidden.stderr.contains("outside /tmp"), "\(hidden)")
        try await cluster.start("--run-as", "nobody")
        let script = """
          id -un; echo "$USER"; echo > kept && echo also >> /dev/stderr
          grep NoNewPrivs /proc/self/status; test -w "$REEVE_SOCKET" && echo can speak
          touch "$REEVE_SANDBOX/../../own" || echo stays inside
          """
        let ended = try await cluster.reeve("run", "--sandbox", "--", "sh", "-c", script)
        #expect(
          ended.stdout == "nobody\nnobody\nNoNewPrivs:\t1\ncan speak\nstays inside\n",
          "\(ended)"
        )
        #expect(ended.stderr.hasPrefix("also\n"), "\(ended)")
        let home = "\(cluster.directory)/home"
        #expect(mkdir(home, 0o700) == 0)
        let refused = try await cluster.reeve("run", "--directory", home, "--", "true")
        #expect(refused.status == 125 && refused.stderr.contains("can't enter \"\(home)\""), "\(refused)")
        #expect(refused.stderr.contains("--sandbox"), "\(refused)")
        let job = try cluster.write(
          """
          tasks:
            - {id: make, command: "mkdir sub && echo made > sub/thing", outputs: [sub/thing]}
            - {id: use, command: "cat sub/thing && echo more > sub/other", inputs: [sub/thing], after: [make]}
          """,
          to: "data.yaml"
        )
        let used = try await cluster.reeve("submit", "--wait", "-f", job)
        #expect(used.status == 0, "\(used)")
      }
    }
  }
}
