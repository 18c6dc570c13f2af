import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Exit codes", .timeLimit(.minutes(2))) struct ExitStatusTests {
    @Test func `2 means an invalid command line or an unreadable file`() async throws {
      try await TemporaryCluster.run { cluster in
        for arguments in [
          ["nonsense"], ["ps", "--nonsense"], ["submit"], ["run", "--"],
          ["submit", "--cpus", "two", "--", "true"],
          ["submit", "-f", "/nonexistent"], ["submit", "-f", "/tmp"], ["show", "a/"], ["wait"],
        ] {
          let ended = try await cluster.reeve(arguments)
          #expect(
            ended.status == 2 && !ended.stderr.isEmpty && ended.stdout.isEmpty,
            "\(arguments): \(ended)"
          )
        }
        let file = try await cluster.reeve("submit", "--json", "-f", "/nonexistent")
        let error = try file.error()
        #expect(error.code == "usage" && error.message.contains("/nonexistent"))
        #expect(try await cluster.reeve("--help").status == 0)
      }
    }

    @Test func `3 means that a job is refused, and none of its tasks will run`() async throws {
      try await TemporaryCluster.run { cluster in
        for (arguments, code) in [
          (["--cpus", "1000", "--", "true"], "exceeds-largest-node"),
          (["--memory", "1PiB", "--", "true"], "exceeds-largest-node"),
          (["--id", "a b", "--", "true"], "invalid"), (["--", ""], "invalid"),
          (["--directory", "", "--", "true"], "invalid"),
        ] {
          let ended = try await cluster.reeve(["submit", "--json"] + arguments)
          #expect(ended.status == 3 && ended.stdout.isEmpty, "\(arguments): \(ended)")
          #expect(try ended.error().code == code)
        }
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
      }
    }

    @Test func `4 means not found`() async throws {
      try await TemporaryCluster.run { cluster in
        #expect(try await cluster.reeve("submit", "--id", "known", "--wait", "--", "true").status == 0)
        for arguments in [
          ["show", "unknown"], ["ps", "unknown"], ["wait", "unknown"], ["logs", "unknown"],
          ["cancel", "unknown"],
          ["show", "known/unknown"], ["logs", "known/unknown"], ["cancel", "known/unknown"],
        ] {
          let ended = try await cluster.reeve(arguments)
          #expect(ended.status == 4 && ended.stderr.contains("unknown"), "\(arguments): \(ended)")
        }
      }
    }

    @Test func `5 means that the token is missing, wrong or readable by others`() async throws {
      try await TemporaryCluster.run { cluster in
        func status(_ token: String) async throws -> Ended {
          try await cluster.reeve("ps", environment: ["REEVE_TOKEN_FILE": token])
        }
        let other = try cluster.write("0123456789abcdef0123456789abcdef\n", to: "other")
        let open = try cluster.write(cluster.text("data/token"), to: "open")
        #expect(chmod(other, 0o600) == 0 && chmod(open, 0o644) == 0)
        for token in [other, open, "\(cluster.directory)/none", "/dev/null"] {
          let ended = try await status(token)
          #expect(ended.status == 5 && ended.stderr.contains("token"), "\(token): \(ended)")
          // The message must not suggest to change the mode of /dev/null, because other programs need it.
          #expect(ended.stderr.contains("chmod") == (token == open))
        }
        #expect(chmod(open, 0o600) == 0)
        #expect(try await status(open).status == 0)
      }
    }

    @Test func `6 means that no master answers, or that there is no cluster`() async throws {
      try await TemporaryCluster.run { cluster in
        let nowhere = ["REEVE_ADDRESS": "127.0.0.1:1", "REEVE_CONNECT_TIMEOUT": "0"]
        let refused = try await cluster.reeve("ps", environment: nowhere)
        #expect(refused.status == 6 && refused.stderr.contains("127.0.0.1:1"), "\(refused)")
        // The client tries the next address.
        let several = ["REEVE_ADDRESS": "127.0.0.1:1,\(cluster.address)"]
        #expect(try await cluster.reeve("ps", environment: several).status == 0)
        let none = try await cluster.reeve("ps", environment: ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": ""])
        #expect(none.status == 6 && none.stderr.contains("reeve up"), "\(none)")
      }
    }

    @Test func `124 means that a wait timed out, but the job continues`() async throws {
      try await TemporaryCluster.run { cluster in
        let nap = "until [ -e \(cluster.directory)/go ]; do sleep 0.05; done"
        #expect(try await cluster.reeve("submit", "--id", "nap", "--", "sh", "-c", nap).status == 0)
        let ended = try await cluster.reeve("wait", "nap", "--timeout", "200ms")
        #expect(ended.status == 124 && ended.stderr.contains("reeve wait nap"), "\(ended)")
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "nap").status == 0)
      }
    }

    @Test func `1 means that one of several tasks failed, and a single task gives its own`() async throws {
      try await TemporaryCluster.run { cluster in
        let two = JobFile([.init(id: "good", command: "true"), .init(id: "bad", command: "exit 7")])
        #expect(try await cluster.run(two, id: "two").status == 1)
        #expect(try await cluster.reeve("wait", "two").status == 1)
        let job = try await cluster.job("two")
        #expect(job.state == "failed" && job.completed == 1 && job.failed == 1)
        #expect(try await cluster.run(JobFile([.init(id: "bad", command: "exit 7")]), id: "one").status == 7)
        #expect(try await cluster.reeve("wait", "one").status == 7)
        #expect(try await cluster.reeve("wait", "one", "two").status == 1)
      }
    }
  }
}
