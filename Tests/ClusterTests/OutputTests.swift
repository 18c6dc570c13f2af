import Testing

extension ClusterTests.ParallelTests {
  @Suite("Output", .timeLimit(.minutes(2))) struct OutputTests {
    @Test func `run and logs return large output completely`() async throws {
      try await TemporaryCluster.run { cluster in
        let expected = (1...750_000).reduce(into: [UInt8]()) { $0 += "\($1)\n".utf8 }
        #expect(expected.count > 5_000_000)
        let run = try await cluster.reeve("run", "--id", "large", "--", "seq", "750000")
        #expect(run.status == 0 && run.output == expected, "\(run.output.count) bytes")
        let logs = try await cluster.reeve("logs", "large")
        #expect(logs.status == 0 && logs.output == expected, "\(logs.output.count) bytes")
        #expect(try await cluster.reeve("logs", "--stderr", "large").output.isEmpty)
      }
    }

    @Test func `excessive output keeps its beginning and its end`() async throws {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        try await cluster.start("--keep-output", "1MiB")
        #expect(try await cluster.reeve("submit", "--id", "long", "--", "seq", "1000000").status == 0)
        #expect(try await cluster.reeve("wait", "long").status == 0)
        let logs = try await cluster.reeve("logs", "long")
        #expect(logs.status == 0 && logs.output.count < 1_300_000, "\(logs.output.count)")
        #expect(logs.stdout.hasPrefix("1\n2\n3\n") && logs.stdout.hasSuffix("999999\n1000000\n"))
        #expect(logs.stderr.contains("MiB of output left out here"), "\(logs.stderr)")
      }
    }

    @Test func `binary output arrives unchanged`() async throws {
      try await TemporaryCluster.run { cluster in
        let run = try await cluster.reeve("run", "--id", "raw", "--", "printf", #"\000\377\200no newline"#)
        #expect(run.output == [0, 255, 128] + Array("no newline".utf8))
        #expect(try await cluster.reeve("logs", "raw").output == run.output)
      }
    }

    @Test func `logs -f follows while the task runs, and ends with it`() async throws {
      try await TemporaryCluster.run { cluster in
        let script =
          "echo one; while [ ! -e \(cluster.directory)/go ]; do sleep 0.05; done; echo two; echo 2 >&2"
        #expect(try await cluster.reeve("submit", "--id", "talk", "--", "sh", "-c", script).status == 0)
        let logs = try cluster.begin("logs", "-f", "--stdout", "talk")
        let errors = try cluster.begin("logs", "-f", "--stderr", "talk/sh")
        try await logs.says("one\n")
        #expect(!logs.hasEnded)
        #expect(try await cluster.job("talk").state == "running")
        #expect(try await cluster.reeve("logs", "talk").stdout == "one\n", "without -f it ends at once")
        _ = try cluster.write("", to: "go")
        let out = try await logs.end()
        let err = try await errors.end()
        #expect(out.status == 0 && out.stdout == "one\ntwo\n" && out.stderr.isEmpty, "\(out)")
        #expect(err.status == 0 && err.stdout == "2\n" && err.stderr.isEmpty, "\(err)")
        #expect(try await cluster.reeve("logs", "talk").stdout == "one\ntwo\n")
      }
    }

    @Test func `logs -f waits for a task that has not started`() async throws {
      try await TemporaryCluster.run { cluster in
        let job = JobFile([
          .init(id: "first", command: "sleep 0.5"),
          .init(id: "second", command: "echo here", after: ["first"]),
        ])
        try await cluster.submit(job, id: "chain")
        let logs = try await cluster.reeve("logs", "-f", "chain/second")
        #expect(logs.status == 0 && logs.stdout == "here\n", "\(logs)")
      }
    }

    @Test
    func `output on a lost node is reported as missing, and is available again after the node has returned`()
      async throws
    {
      try await TemporaryCluster.run { cluster in
        let own = [
          "agent", "--name", "far", "--cpus", "16", "--data", "\(cluster.directory)/far", "--same-disk",
          "node-0,node-1",
        ]
        let agent = try cluster.begin(own)
        try await waitUntil("it is there") { try await cluster.reeve("nodes").stdout.contains("far") }
        let script = "echo kept"
        let run = try await cluster.reeve("run", "--id", "there", "--cpus", "16", "--", "sh", "-c", script)
        #expect(run.status == 0 && run.stdout == "kept\n", "\(run)")
        agent.endNow()
        for arguments in [["logs", "there"], ["logs", "-f", "there"]] {
          let logs = try await cluster.reeve(arguments)
          #expect(
            logs.status == 6 && logs.stdout.isEmpty && logs.stderr.contains("there/sh can't be read"),
            "\(logs)"
          )
        }
        let again = try cluster.begin(own)
        try await waitUntil("it is there again") {
          try await cluster.reeve("logs", "there").stdout == "kept\n"
        }
        again.endNow()
      }
    }

    @Test func `the record of a failed task contains the last 4 KiB of each output`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "seq 3000; seq 5000 7000 >&2; exit 1"
        #expect(try await cluster.reeve("run", "--id", "noisy", "--", "sh", "-c", script).status == 1)
        let task = try await cluster.task("noisy/sh")
        let out = (1...3_000).map { "\($0)\n" }.joined().suffix(4_096)
        let err = (5_000...7_000).map { "\($0)\n" }.joined().suffix(4_096)
        #expect(task.stdoutTail ?? "" == out && task.stderrTail ?? "" == err)
      }
    }
  }

  @Suite("Repeated submissions", .timeLimit(.minutes(2))) struct SubmitAgainTests {
    @Test func `the same job under the same ID is refused and runs once`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo ran >> \(cluster.directory)/ran"
        let words = ["submit", "--id", "once", "--json", "--wait", "--", "sh", "-c", script]
        let first = try await cluster.reeve(words)
        let submitted: SubmittedRecord = try first.decoded()
        #expect(first.status == 0 && !submitted.known && submitted.tasks == 1 && submitted.id == "once")
        let again = try await cluster.reeve(words)
        #expect(again.status == 3 && again.stdout.isEmpty, "\(again)")
        #expect(try again.error().code == "conflict")
        #expect(cluster.lines("ran") == ["ran"])
        #expect(try await cluster.tasks("once").count == 1)
        let long = ["submit", "--id", "long", "--", "sleep", "600"]
        #expect(try await cluster.reeve(long).status == 0)
        let unfinished = try await cluster.reeve(long)
        #expect(unfinished.status == 3 && unfinished.stderr.contains("`reeve wait long`"), "\(unfinished)")
      }
    }

    @Test func `a finished job isn't submitted again, and the error says how to run it again`() async throws {
      try await TemporaryCluster.run { cluster in
        let file = try cluster.write("id: filed\ntasks: [{id: a, command: [\"true\"]}]\n", to: "job.yaml")
        let job = try cluster.write("#!/bin/sh\n#REEVE --id scripted\ntrue\n", to: "job.sh")
        for words in [
          ["submit", "--wait", "-q", "-f", file], ["submit", "--wait", "-q", job],
          ["run", "--id", "ran", "--", "true"],
        ] {
          #expect(try await cluster.reeve(words).status == 0)
          let again = try await cluster.reeve(words)
          #expect(again.status == 3 && again.stdout.isEmpty, "\(again)")
          #expect(
            again.stderr.contains("already exists\nhint: choose another ID, or run only"),
            "\(again)"
          )
        }
        _ = try await cluster.reeve("submit", "--id", "bad", "--wait", "--", "false")
        let bad = try await cluster.reeve("submit", "--id", "bad", "--", "false")
        #expect(bad.status == 3 && bad.stderr.contains("--resume bad"), "\(bad)")
      }
    }

    @Test func `a job without an ID gets a number, which selects it and its tasks`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo %{job} $REEVE_JOB_ID; test %{index} != 2"
        let words = ["submit", "--array", "1-3", "--", "sh", "-c", script]
        for number in 1...2 {
          let submitted = try await cluster.reeve(words)
          #expect(submitted.stdout == "submitted job \(number): 3 tasks\n", "\(submitted)")
        }
        try await cluster.killRole("master")
        #expect(try await cluster.reeve("wait", "-q", "1", "2").status == 1)
        #expect(try await cluster.reeve("logs", "2.3").stdout == "2 2\n")
        #expect(try await cluster.reeve("logs", "1/sh.3").stdout == "1 1\n")
        #expect(try await cluster.reeve("ps", "last.1", "-o", "name").stdout == "2/sh.1\n")
        #expect(try await cluster.reeve("submit", "-q", "--after", "2.3", "--", "true").stdout == "3\n")
      }
    }

    @Test func `a different job under the same ID is refused, and the first is unchanged`() async throws {
      try await TemporaryCluster.run { cluster in
        #expect(try await cluster.reeve("submit", "--id", "mine", "--wait", "--", "true").status == 0)
        let before = try await cluster.reeve("show", "mine", "--json").stdout
        for other in [["--", "false"], ["--cpus", "0.5", "--", "true"], ["--label", "a=b", "--", "true"]] {
          let ended = try await cluster.reeve(["submit", "--id", "mine", "--json"] + other)
          #expect(ended.status == 3, "\(ended)")
          #expect(try ended.error().code == "conflict")
        }
        #expect(try await cluster.reeve("show", "mine", "--json").stdout == before)
      }
    }

    @Test func `a job of 20,000 tasks is accepted as a whole, and only once`() async throws {
      try await TemporaryCluster.run { cluster in
        let tasks = (0..<20_000).map { number in
          JobFile.Task(id: "t\(number)", command: "true", after: number == 0 ? [] : ["t0"])
        }
        var job = JobFile(tasks)
        job.tasks[0].command = "sleep 600"
        let file = try cluster.write(try job.text, to: "large.json")
        let words = ["submit", "--id", "large", "--json", "-f", file]
        let submitted: SubmittedRecord = try await cluster.reeve(words).decoded()
        #expect(submitted.tasks == 20_000)
        #expect(try await cluster.reeve(words).error().code == "conflict")
        #expect(try await cluster.reeve("cancel", "large").status == 0)
        #expect(try await cluster.reeve("wait", "large").status == 1)
        let record = try await cluster.job("large")
        #expect(record.cancelled == 20_000 && record.pending == 0 && record.running == 0)
      }
    }
  }
}
