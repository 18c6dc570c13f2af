import Testing

extension ClusterTests.ParallelTests {
  @Suite("Explained failures", .timeLimit(.minutes(2))) struct FailureTests {
    @Test func `a failed line fails its step, unless a first line chooses the interpreter`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          cat > job.yaml <<'YAML'
          tasks:
            - {id: line, command: "cat missing\necho aligned"}
            - {id: next, command: "true", after: [line]}
            - {id: head, command: "yes | head -1"}
            - {id: bash, command: "#!/bin/bash\nfalse\ncat <(echo ok)"}
            - {id: cat, command: "#!/usr/bin/env cat\nexit 1"}
          YAML
          reeve submit --id j --wait -f job.yaml >&2
          reeve ps j --state completed -o name | xargs
          reeve logs j/bash
          reeve show j/head | grep -c '^hint.*pipe'
          """#
        )
        #expect(ended.stdout == "j/bash j/cat\nok\n1\n", "\(ended)")
      }
    }

    @Test func `the retry of one task includes the tasks that never ran because of it`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          cat > job.yaml <<YAML
          tasks:
            - {id: a, array: 1-2, command: "cat input"}
            - {id: b, array: 1-2, command: "true", after: [{task: a, each: true}]}
            - {id: c, command: "true", after: [b.1]}
            - {id: d, command: "true", after: [b]}
            - {id: e, command: "cat input", after: [{task: a, when: ended}]}
          YAML
          reeve submit --id j --wait -f job.yaml >&2
          touch input
          for task in d a.1 a.2; do
            reeve retry j/$task; reeve wait j >&2; reeve ps j --state completed -o name | xargs
          done
          """
        )
        let expected = """
          nothing to retry: no selected task has failed, or its dependency needs a retry first

          running again: 3 tasks (same command and settings)
          j/a.1 j/b.1 j/c
          running again: 3 tasks (same command and settings)
          j/a.1 j/a.2 j/b.1 j/b.2 j/c j/d

          """
        #expect(ended.stdout == expected, "\(ended.stderr)")
      }
    }

    @Test func `wait names the failed task, and show says why others never ran`() async throws {
      try await TemporaryCluster.run { cluster in
        let job = JobFile([
          .init(id: "prepare", command: "echo no such sample >&2; exit 3"),
          .init(id: "train", command: "true", after: ["prepare"]),
          .init(id: "report", command: "true", after: ["train"]),
        ])
        try await cluster.submit(job, id: "study")
        let waited = try await cluster.reeve("wait", "study")
        #expect(waited.status == 1 && waited.stderr.contains("1 failed, 2 skipped"), "\(waited)")
        #expect(
          waited.stderr.hasSuffix(
            """
            reeve: study/prepare failed (exit code 3): no such sample
            hint: see more with `reeve logs --stderr study/prepare`

            """
          ),
          "\(waited)"
        )
        let shown = try await cluster.reeve("show", "study/report", "--json")
        #expect(shown.stdout.contains(#""message": "not run: prepare failed (exit code 3)""#), "\(shown)")
        let explained = try await cluster.reeve("explain", "study/report")
        #expect(
          explained.stdout.contains("The task was not run: prepare failed (exit code 3)."),
          "\(explained)"
        )
        let whole = try await cluster.reeve("explain", "study")
        #expect(
          whole.stdout.hasPrefix("study/prepare ") && whole.stderr.contains("2 other tasks"),
          "\(whole)"
        )
        let advice = "Last line of stderr: no such sample\nRead its output with `reeve logs study/prepare`.\n"
        #expect(whole.stdout.hasSuffix(advice), "\(whole)")
        let listed = try await cluster.reeve("ps").stdout
        #expect(listed.contains(/study .* failed +0\/3 +1\b/), "\(listed)")
        _ = try cluster.write("#!/bin/sh\n", to: "plain.sh")
        let submit = "cd ..; chmod -x plain.sh; reeve submit --id plain --wait -- ./plain.sh 2>&1"
        let hints = try await cluster.shell(submit + "; reeve explain plain; reeve show plain").stdout
        #expect(hints.ranges(of: "`chmod +x ./plain.sh`").count == 3, "\(hints)")
      }
    }

    @Test func `show has the command as it ran, and the value of an array task`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "printf 'a b\\nc\\n' | reeve submit --id lines --each-line - --wait -- "
        let waited = try await cluster.shell(script + "sh -c 'test \"%{value}\" != c # %{attempt}'")
        #expect(waited.status == 1 && waited.stderr.contains("reeve: lines/sh.1 failed"), "\(waited)")
        let shown = try await cluster.reeve("show", "lines.1", "--json").stdout
        #expect(shown.contains(#""value": "c""#) && shown.contains(#"test \"c\" != c # "#), "\(shown)")
        #expect(!shown.contains("%{"), "\(shown)")
        #expect(!waited.stderr.contains("isn't replaced"), "\(waited)")
        #expect(try await cluster.reeve("explain", "lines").stdout.hasPrefix("lines/sh.1 "))
        let listed = try await cluster.reeve("ps", "lines").stdout
        #expect(listed.contains(/REASON +VALUE\n.* a b\n.* exit-code +c\n/), "\(listed)")
      }
    }

    @Test func `likely mistakes get a warning, and explain finds the pending task of a job`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = try cluster.write("#!/bin/sh\n", to: "job.sh")
        for (words, warning) in [
          ("--each-line - -- echo {}", "{} isn't replaced"),
          ("'\(script)' --time 5m", "--time is passed to the script"),
        ] {
          let ended = try await cluster.shell("echo a | reeve submit --hold " + words)
          #expect(ended.status == 0 && ended.stderr.contains(warning), "\(ended)")
          #expect(ended.stdout.hasPrefix("submitted job"), "\(ended)")
        }
        try await cluster.submit(
          JobFile([.init(id: "a", command: "sleep 600"), .init(id: "b", command: "true", after: ["a"])]),
          id: "two"
        )
        try await waitUntil("the first task runs") { try await cluster.task("two/a").phase == "running" }
        #expect(try await cluster.reeve("explain", "two").stdout.hasPrefix("two/b is pending"))
        #expect(try await cluster.reeve("cancel", "two").status == 0)
        #expect(try await cluster.reeve("explain", "two").stdout.hasPrefix("two/a "))
      }
    }

    @Test func `a shell command in one word gets the hint to use sh -c`() async throws {
      try await TemporaryCluster.run { cluster in
        let run = try await cluster.reeve("run", "--", "echo hello world")
        #expect(run.status == 127 && run.stderr.contains("sh -c 'echo hello world'"), "\(run)")
        for script in ["echo " + String(repeating: "x", count: 300), "echo a\necho b"] {
          let long = try await cluster.reeve("run", "--", script)
          #expect(long.status == 127 && long.stderr.contains("sh -c '…'"), "\(long)")
        }
      }
    }
  }
}
