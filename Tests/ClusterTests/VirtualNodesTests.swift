import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Virtual nodes", .timeLimit(.minutes(2))) struct VirtualNodesTests {
    private static let tasks = 6_000

    @Test func `six thousand tasks end once each, although all nodes die at once`() async throws {
      let habits = ["--run-time", "uniform:50ms-150ms", "--fail", "0.1", "--seed", "7"]
      try await TemporaryCluster.run(nodes: 20, racks: 2, cpus: 8, virtual: habits) { cluster in
        try await cluster.submit(
          JobFile((0..<Self.tasks).map { .init(id: "t\($0)", command: "none of this runs") }),
          id: "many"
        )
        try await waitUntil("a third has ended") {
          let job = try await cluster.job("many")
          return job.completed + job.failed > Self.tasks / 3
        }
        try await cluster.killRole("agent")
        #expect(try await cluster.reeve("wait", "-q", "many").status == 1)

        let tasks = try await cluster.tasks("many")
        let failed = tasks.filter { $0.state == "failed" }
        #expect(
          tasks.count == Self.tasks && failed.count + tasks.count { $0.state == "completed" } == Self.tasks
        )
        #expect(failed.allSatisfy { $0.reason == "exit-code" && $0.exitCode == 1 })
        #expect(abs(failed.count - Self.tasks / 10) < 150, "\(failed.count) have failed")
        // Only tasks that ran when the nodes died ran again.
        let again = tasks.count { $0.attempts == 2 }
        #expect((1...1_000).contains(again), "\(again) ran again")
        #expect(tasks.allSatisfy { (1...2).contains($0.attempts) })
        // A node that had several failures in a row by chance gets one task at a time.
        let nodes = try await cluster.reeve("nodes", "-o", "csv").stdout.split(whereSeparator: \.isNewline)
        let there = nodes.count {
          $0.hasPrefix("node-00") && ($0.contains(",up,") || $0.contains(",failing,"))
        }
        #expect(there == 20, "\(nodes)")
      }
    }

    @Test func `six thousand tasks end once each while one node after another fails and returns`()
      async throws
    {
      let habits = ["--mtbf", "10s", "--repair", "500ms"]
      try await TemporaryCluster.prepare(nodes: 20, racks: 2, cpus: 8, virtual: habits) { cluster in
        let times = try cluster.write("0.05\n100ms\n150ms\n", to: "times")
        try await cluster.start("--run-time", "trace:\(times)")
        _ = try await cluster.reeve(
          ["submit", "--id", "many", "--memory", "1MiB", "--array", "1-\(Self.tasks)", "--wait", "--", "x"]
        )
        let tasks = try await cluster.tasks("many")
        #expect(tasks.count == Self.tasks)
        // A task fails after the loss of three nodes. With so many tasks, that can happen.
        let failed = tasks.filter { $0.state != "completed" }
        #expect(failed.count < 5 && failed.allSatisfy { $0.reason == "node-lost" && $0.attempts == 3 })
        #expect(tasks.allSatisfy { $0.started != $0.ended })
        let again = tasks.count { $0.attempts > 1 }
        #expect((1...1_000).contains(again), "\(again) ran again")
        try await waitUntil("all nodes are up at one time") {
          try await cluster.reeve("nodes", "-o", "csv").stdout.split(whereSeparator: \.isNewline)
            .count { $0.hasPrefix("node-00") && $0.contains(",up,") } == 20
        }
      }
    }

    @Test func `simulated tasks can be cancelled and time out like real ones, but they have no output`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 3, virtual: ["--run-time", "1h"]) { cluster in
        let timed = try await cluster.reeve("submit", "--id", "timed", "--time", "200ms", "--wait", "--", "x")
        #expect(timed.status == 128 + SIGTERM, "\(timed)")
        #expect(try await cluster.task("timed/x").reason == "timed-out")
        _ = try await cluster.reeve("submit", "--id", "long", "--", "x")
        try await waitUntil("it runs") { try await cluster.job("long").state == "running" }
        #expect(try await cluster.reeve("cancel", "long").status == 0)
        #expect(try await cluster.reeve("wait", "-q", "long").status != 0)
        #expect(try await cluster.task("long/x").state == "cancelled")
        let logs = try await cluster.reeve("logs", "long")
        #expect(logs.status == 0 && logs.stdout.isEmpty, "\(logs)")
      }
    }

    @Test(
      arguments: [
        (["--virtual", "0"], "--virtual 0"), (["--virtual", "20000"], "10000"),
        (["--virtual", "2", "--fail", "1.5"], "--fail 1.5"),
        (["--virtual", "2", "--fail", "nan"], "--fail nan"),
        (["--virtual", "2", "--run-time", "soon"], "exponential:2s"),
        (["--virtual", "2", "--run-time", "uniform:2s-1s"], "uniform:1s-2s"),
        (["--virtual", "2", "--run-time", "trace:no-such-file"], "No such file"),
        (["--virtual", "2", "--run-time", "trace:/dev/null"], "no run time"),
        (["--virtual", "2", "--mtbf", "10ms"], "--mtbf 10ms"),
        (["--virtual", "2", "--repair", "5s"], "--mtbf"),
        (["--fail", "0.1"], "--virtual"), (["--run-time", "1s"], "--virtual"),
        (["--seed", "1"], "--virtual"), (["--mtbf", "10m"], "--virtual"),
        (["--rack", "a", "--rack", "b"], "--virtual"),
      ]
    )
    func `invalid options are refused with a hint`(options: [String], hint: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        let ended = try await cluster.reeve(["agent", "--name", "n"] + options)
        #expect(ended.status == 2 && ended.stderr.contains(hint), "\(ended)")
      }
    }

    @Test func `nodes are real or virtual, and no larger than the machine`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let large = try await cluster.reeve("up", "--memory", "900TiB")
        #expect(large.status == 2 && large.stderr.contains("--memory: 900TiB is more"), "\(large)")
        let ended = try await cluster.reeve("up", "--nodes", "2", "--virtual", "2")
        #expect(ended.status == 2 && ended.stderr.contains("use only one of them"), "\(ended)")
      }
    }
  }
}
