import Testing

extension ClusterTests.ParallelTests {
  @Suite("Resizing", .timeLimit(.minutes(3))) struct ResizeTests {
    @Test func `a running task can grow and shrink, and its limits follow`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 2) { cluster in
        // The task needs 100 MB after its first resize.
        let script = """
          reeve task resize --memory 256MiB --cpus +1 || exit 9
          head -c 100000000 /dev/zero | tail -n 1 | wc -c
          reeve task resize --memory 32MiB --cpus -1 || exit 8
          sleep 600
          """
        let submitted = try await cluster.reeve([
          "submit", "--id", "grow", "--memory", "32MiB", "--", "bash", "-c", script,
        ])
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("it has shrunk") {
          try await cluster.reeve("logs", "grow").stdout.split(separator: "\n").count == 3
        }
        #expect(
          try await cluster.reeve("logs", "grow").stdout
            == "2 CPUs, 256MiB memory, 0B disk\n100000000\n1 CPU, 32MiB memory, 0B disk\n"
        )
        // Another task can use the CPU that was returned.
        #expect(try await cluster.reeve("run", "--cpus", "1", "--", "true").status == 0)

        let more = try await cluster.reeve("resize", "grow/bash", "--cpus", "+1")
        #expect(more.status == 0 && more.stdout == "2 CPUs, 32MiB memory, 0B disk\n", "\(more)")
        let tooMuch = try await cluster.reeve("resize", "grow/bash", "--cpus", "+1")
        #expect(tooMuch.status == 6 && tooMuch.stderr.contains("0 CPUs"), "\(tooMuch)")
        #expect(try await cluster.reeve("resize", "grow/bash").status == 2)
        // A task that doesn't fit on the node waits, because the rack knows the new size.
        #expect(try await cluster.reeve("submit", "--id", "next", "--", "true").status == 0)
        try await waitUntil("the rack says so") {
          try await cluster.reeve("explain", "next/true").stdout.contains("pending")
        }
        #expect(try await cluster.reeve("resize", "grow/bash", "--cpus", "1").status == 0)
        #expect(try await cluster.reeve("wait", "next").status == 0)
        #expect(try await cluster.reeve("cancel", "grow").status == 0)
      }
    }

    @Test func `only a limit that a task has can change by an amount`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          reeve submit --id held --hold -- true; reeve run --id failed -- false
          for option in --memory --disk; do
            reeve resize held $option +256MiB
            reeve retry failed $option +256MiB
            reeve run -- reeve task resize $option +256MiB
          done
          reeve resize held --memory 1GiB --disk 1MiB && reeve resize held --memory +1GiB --disk +1MiB
          """
        )
        #expect(ended.stderr.ranges(of: "has no memory limit to change").count == 3, "\(ended)")
        #expect(ended.stderr.ranges(of: "has no disk limit to change").count == 3, "\(ended)")
        #expect(ended.status == 0, "\(ended)")
      }
    }

    /// The agent samples the memory of tasks every two seconds. The task changes its use faster than that.
    @Test func `a task can return memory that it has just freed, but none that it has just taken`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = """
          import subprocess, time
          def shrink(): print(subprocess.run("reeve task resize --memory 64MiB", shell=True, stdout=2).returncode)
          taken = b"x" * 100_000_000
          shrink()
          time.sleep(3)
          del taken
          shrink()
          """
        let ended = try await cluster.reeve("run", "--memory", "256MiB", "--", "python3", "-c", script)
        #expect(ended.status == 0 && ended.stdout == "3\n0\n", "\(ended)")
        #expect(ended.stderr.contains("that the task uses now"), "\(ended)")
      }
    }

    @Test(arguments: ["soft", "none"])
    func `a mapped file doesn't keep a task from returning memory`(limits: String) async throws {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        try await cluster.start("--limits", limits)
        let script = """
          import mmap, subprocess, tempfile
          file = tempfile.TemporaryFile(dir=".")
          file.truncate(100_000_000)
          pages = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
          pages.find(b"x")
          subprocess.run("reeve task resize --memory 64MiB", shell=True, check=True)
          """
        let ended = try await cluster.reeve("run", "--memory", "256MiB", "--", "python3", "-c", script)
        #expect(ended.status == 0, "\(ended)")
      }
    }

    @Test func `a task can use more memory at once, even if its supervisor is slow`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        // The task also stops the supervisor's guard, which would resume it.
        let script = """
          stopped="$(cut -d ' ' -f 4 /proc/$PPID/stat) $PPID"
          kill -STOP $stopped
          (sleep 2; kill -CONT $stopped) &
          reeve task resize --memory +224MiB >&2 && head -c 100000000 /dev/zero | tail -n 1 | wc -c
          wait
          """
        let ended = try await cluster.reeve("run", "--memory", "32MiB", "--", "bash", "-c", script)
        #expect(ended.status == 0 && ended.stdout == "100000000\n", "\(ended)")
      }
    }
  }
}
