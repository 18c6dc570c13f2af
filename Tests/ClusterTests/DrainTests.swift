import Testing

extension ClusterTests.ParallelTests {
  @Suite("Nodes out of service", .timeLimit(.minutes(3))) struct DrainTests {
    @Test func `a drained node gets no tasks, and those that exceed the deadline are stopped and requeued`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2) { cluster in
        func state(_ node: String) async throws -> String? {
          try await cluster.reeve("nodes", "list").stdout.split(separator: "\n").first { $0.hasPrefix(node) }
            .map { $0.split(separator: " ").map(String.init)[2] }
        }
        let names = try await cluster.reeve("nodes", "list", "-o", "name").stdout.split(separator: "\n").map(
          String.init
        )
        let first = names[0]
        let second = names[1]
        let file = "\(cluster.directory)/go"
        let script =
          "echo $REEVE_NODE >> \(cluster.directory)/ran; while [ ! -e \(file) ]; do sleep 0.1; done"
        let submitted = try await cluster.reeve(
          ["submit", "--id", "long", "--constraint", "node=\(first)", "--", "sh", "-c", "sleep 1000"]
        )
        #expect(submitted.status == 0, "\(submitted)")
        _ = try await cluster.reeve(["submit", "--id", "moved", "--array", "0-3", "--", "sh", "-c", script])
        try await waitUntil("all run") {
          let jobs = [try await cluster.job("long").state, try await cluster.job("moved").state]
          return jobs == ["running", "running"]
        }
        let unknown = try await cluster.reeve("nodes", "drain", first, "nowhere")
        #expect(unknown.status == 4 && unknown.stderr.contains("reeve: node \"nowhere\""), "\(unknown)")
        for verb in ["drain", "resume"] {
          let typo = try await cluster.reeve("nodes", verb, "--json", "--rack", "rack-0", "--rack", "typo")
            .error()
          #expect(typo.field == "--rack" && typo.message.contains("typo"), "\(typo)")
        }
        #expect(try await state(first) == "up")

        let drained = try await cluster.reeve("nodes", "drain", first, "--deadline", "1s")
        #expect(drained.status == 0 && drained.stdout.hasPrefix("drain"), "\(drained)")
        try await waitUntil("it is empty") { try await state(first) == "drained" }
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "moved").status == 0)
        let why = try await cluster.reeve("explain", "long/sh")
        #expect(why.stdout.contains("\" is drained."), "\(why)")

        let resumed = try await cluster.reeve("nodes", "resume", first, second)
        #expect(resumed.status == 0 && resumed.stdout.contains("resumed 1 node"), "\(resumed)")
        try await waitUntil("it runs again") { try await cluster.task("long/sh").phase == "running" }
        #expect(try await state(first) == "up")
        #expect(try await cluster.reeve("cancel", "long").status == 0)
      }
    }
  }
}
