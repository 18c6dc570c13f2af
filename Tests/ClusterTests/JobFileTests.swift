import Testing

extension ClusterTests.ParallelTests {
  @Suite("Refused job files", .timeLimit(.minutes(2))) struct JobFileTests {
    /// A file, the exit status of `submit`, and parts of the message.
    private struct Bad {
      var text: String
      var status: Int32 = 3
      var words: [String]

      init(_ text: String, _ status: Int32 = 3, _ words: String...) {
        self.text = text
        self.status = status
        self.words = words
      }

      /// A task with this field.
      static func field(_ key: String, _ value: String, _ words: String...) -> Bad {
        var bad = Bad(#"{"tasks": [{"command": ["true"], "\#(key)": \#(value)}]}"#)
        bad.words = ["tasks[0].\(key)", "line 1, column "] + words
        return bad
      }
    }

    /// Contains one file per kind of error. `JobFileRefusalTests` has all of them.
    private let files = [
      Bad("{\"tasks\": [\n  {\"command\": [\"x\"},\n]}", 2, "line 2, column 19", "','"),
      .field("memroy", "1", #""memroy""#, #""memory""#), .field("id", #""a b""#, #""a b""#),
      Bad(
        #"{"tasks": [{"id": "a", "command": "x"}, {"id": "a", "command": "x"}]}"#,
        3,
        "tasks[1].id",
        #""a""#
      ),
      Bad(
        #"{"tasks": [{"id": "fetch", "command": "x"}, {"command": "x", "after": ["fetsch"]}]}"#,
        3,
        "tasks[1].after",
        #""fetsch""#,
        #""fetch""#
      ),
      Bad(
        #"{"tasks": [{"id": "a", "command": "x", "after": ["b"]}, {"id": "b", "command": "x", "after": ["c"]}, "#
          + #"{"id": "c", "command": "x", "after": ["a"]}]}"#,
        3,
        "a → b → c → a"
      ),
    ]

    @Test func `each refusal names the field, its value and a correction`() async throws {
      try await TemporaryCluster.run { cluster in
        #expect(try await cluster.reeve("submit", "--wait", "--", "true").status == 0)
        let before = try await cluster.reeve("ps", "--all", "--json").stdout
        for bad in files {
          let file = try cluster.write(bad.text, to: "bad.json")
          let ended = try await cluster.reeve("submit", "-f", file)
          #expect(ended.status == bad.status && ended.stdout.isEmpty, "\(bad.text): \(ended)")
          for word in bad.words { #expect(ended.stderr.contains(word), "\(bad.text): \(ended.stderr)") }
        }
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == before)
      }
    }

    @Test func `a job with a task that is too large for every node is refused as a whole`() async throws {
      try await TemporaryCluster.run { cluster in
        let job = JobFile([
          .init(id: "small", command: "true"), .init(id: "large", command: "true", cpus: 3),
        ])
        let ended = try await cluster.run(job, id: "mixed")
        #expect(
          ended.status == 3 && ended.stderr.contains("tasks[1].cpus")
            && ended.stderr.contains("requested 3 CPUs")
        )
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
      }
    }

    @Test func `--dry-run only validates`() async throws {
      try await TemporaryCluster.run { cluster in
        let good = try cluster.write(try JobFile([.init(id: "a", command: "true")]).text, to: "good.json")
        let bad = try cluster.write("{}", to: "bad.json")
        #expect(try await cluster.reeve("submit", "--dry-run", "-f", good).status == 0)
        #expect(try await cluster.reeve("submit", "--dry-run", "-f", bad).status == 3)
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
      }
    }
  }
}
