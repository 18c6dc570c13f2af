import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Communication of a task", .timeLimit(.minutes(3))) struct TaskSideTests {
    @Test func `a task can request a checkpoint, and gets the reason for its end`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let said = "\(cluster.directory)/said"
        let script = """
          trap '' TERM
          echo 1 > "$REEVE_CHECKPOINT/n" && reeve task checkpoint && echo saved > '\(said)'
          reeve task progress 25% 'a quarter'
          reeve task warning >> '\(said)'
          """
        let submitted = try await cluster.reeve([
          "submit", "--id", "talk", "--checkpoint", "state", "--grace", "20s", "--", "sh", "-c", script,
        ])
        #expect(submitted.status == 0, "\(submitted)")
        var shown = ""
        try await waitUntil("its progress is seen") {
          shown = try await cluster.reeve("show", "talk/sh", "--json").stdout
          return shown.contains(#""progressMessage": "a quarter""#)
        }
        #expect(shown.contains(#""progress": 0.25"#) && shown.contains(#""checkpointBytes": 2"#), "\(shown)")
        #expect(cluster.lines("said") == ["saved"])
        #expect(try await cluster.reeve("cancel", "talk").status == 0)
        #expect(try await cluster.reeve("wait", "talk").status != 0)
        #expect(cluster.lines("said") == ["saved", "cancelled 20s"])
      }
    }

    @Test func `invalid messages of a task are refused and harm nothing`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let outside = try await cluster.reeve("task", "progress", "0.5")
        #expect(outside.status == 3 && outside.stderr.contains("not inside a task"), "\(outside)")
        let wrong = try await cluster.reeve("task", "progress", "140%")
        #expect(wrong.status == 2 && wrong.stderr.contains("from 0 to 1"), "\(wrong)")
        let script = """
          reeve task checkpoint
          REEVE_ATTEMPT=7.7 reeve task progress 1
          for garbage in '\\377\\377\\377\\377' '\\003\\000\\000\\000abc' '\\001'; do
            printf "$garbage" | python3 -c '
          import os, socket, sys
          line = socket.socket(socket.AF_UNIX)
          line.connect(os.environ["REEVE_SOCKET"])
          line.sendall(sys.stdin.buffer.read())
          line.shutdown(socket.SHUT_WR)
          print("answer of", len(line.recv(100)))'
          done
          reeve task progress 1 && echo well
          """
        let ended = try await cluster.reeve("run", "--", "bash", "-c", script)
        #expect(ended.stdout == "answer of 0\nanswer of 0\nanswer of 0\nwell\n", "\(ended)")
        #expect(ended.stderr.contains("--checkpoint"), "\(ended)")
        #expect(ended.stderr.contains("isn't running on this node"), "\(ended)")
      }
    }

    @Test func `output values of an array become arguments of its dependent, even if processes are killed`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2) { cluster in
        let go = "\(cluster.directory)/go"
        let file = try cluster.write(
          """
          id: sums
          tasks:
            - id: part
              array: 1-3
              cpus: 0.5
              command: "reeve task output n=%{index}0 && echo %{index} >> \(cluster.directory)/said; until [ -e \(go) ]; do sleep 0.1; done"
            - {id: all, command: [echo, "%{part.n}", "%{part.2.n}"], after: [part]}
            - {id: none, command: [echo, "%{part.missing}"], after: [part]}
          """,
          to: "sums.yaml"
        )
        #expect(try await cluster.reeve("submit", "-f", file, "-q").status == 0)
        try await waitUntil("all have said it") { cluster.lines("said").count == 3 }
        // Agents know the values after a restart. The master knows those that were reported before its own.
        for node in ["node-0", "node-1"] { try await cluster.killRole("agent", node) }
        try Data().write(to: URL(filePath: go))
        try await cluster.killRole("master")
        #expect(try await cluster.reeve("wait", "-q", "sums").status != 0)
        #expect(try await cluster.reeve("logs", "sums/all").stdout == "10 20 30 20\n")
        let shown = try await cluster.reeve("show", "sums/part.3", "--json").stdout
        #expect(shown.contains(#""n": "30""#), "\(shown)")
        let failed = try await cluster.reeve("show", "sums/none", "-o", "wide").stdout
        #expect(
          failed.contains("dependency-failed") && failed.contains(#"task "part.1" didn't set "missing""#)
        )
      }
    }

    @Test func `a published file can be read while its task runs, and remains after the task has failed`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2) { cluster in
        let script =
          "echo first > a; reeve task publish a nix; reeve task publish a && until [ -e '\(cluster.directory)/go' ]; do "
          + "sleep 0.1; done; exit 3"
        let submitted = try await cluster.reeve(
          ["submit", "-q", "--id", "feed", "--sandbox", "--", "sh", "-c", script]
        )
        #expect(submitted.status == 0, "\(submitted)")
        for reader in 1...2 {
          let read = try await cluster.reeve("run", "--input", "feed:a", "--", "cat", "a")
          #expect(read.status == 0 && read.stdout == "first\n", "\(read)")
          guard reader == 1 else { break }
          #expect(try await cluster.reeve("ps", "feed").stdout.contains("running"))
          try Data().write(to: URL(filePath: "\(cluster.directory)/go"))
          #expect(try await cluster.reeve("wait", "-q", "feed").status != 0)
        }
        #expect(try await cluster.reeve("logs", "feed", "--stderr").stdout.contains(#""nix" not found"#))
      }
    }
  }
}
