import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Shutdown and damage of a node", .timeLimit(.minutes(3))) struct NodeShutdownTests {
    /// All processes of a node, as `reboot` finds them: the agent, the supervisor with its guard, and the
    /// tasks.
    private func processes(of node: String, _ cluster: TemporaryCluster) throws -> [pid_t] {
      let agent = try cluster.pid("agent", node)
      return [agent] + Processes.mentioning("\(cluster.data)/agent/\(node)").filter { $0 != agent }.sorted()
    }

    private func node(of task: String, _ cluster: TemporaryCluster) async throws -> String {
      var node = ""
      try await waitUntil("\(task) runs") {
        let record = try await cluster.task(task)
        node = record.node ?? ""
        return record.state == "running"
      }
      return node
    }

    enum Order: String, CaseIterable, CustomTestStringConvertible {
      case oldestFirst, newestFirst, supervisorOnly
      var testDescription: String { rawValue }
    }

    @Test(arguments: Order.allCases, ["requeue", "wait"])
    func `tasks run again, whatever they do on SIGTERM`(order: Order, choice: String) async throws {
      try await TemporaryCluster.run(nodes: 2, cpus: 4) { cluster in
        let ran = "\(cluster.directory)/ran"
        // The first attempt runs until its node stops it.
        let first = "mkdir \(ran)-$REEVE_JOB_ID 2>/dev/null && first=yes"
        let rest = "while [ $first ]; do sleep 0.1; done"
        let scripts = [
          "dies": rest, "fails": "trap 'exit 3' TERM; \(rest)", "polite": "trap 'exit 0' TERM; \(rest)",
        ]
        for (id, script) in scripts {
          let submitted = try await cluster.reeve([
            "submit", "--id", id, "--on-node-loss", choice, "--cpus", "1", "--apart", id, "--",
            "bash", "-c", "\(first); echo \(id) >> \(ran); \(script)",
          ])
          #expect(submitted.status == 0, "\(submitted)")
        }
        var nodes: Set<String> = []
        for id in scripts.keys { nodes.insert(try await node(of: "\(id)/bash", cluster)) }
        try await waitUntil("all have begun") { cluster.lines("ran").count == 3 }
        // Successful ends are held back for a part of the run time. On a busy machine, the supervisor needs some
        // time to get its signal.
        try await Task.sleep(for: .seconds(3))
        for node in nodes {
          var pids = try processes(of: node, cluster)
          switch order {
          case .oldestFirst: break
          case .newestFirst: pids.reverse()
          case .supervisorOnly: pids = [try #require(pid_t(cluster.lines("data/agent/\(node)/spawn.pid")[0]))]
          }
          for pid in pids { kill(pid, SIGTERM) }
        }
        for id in scripts.keys {
          let ended = try await cluster.reeve("wait", "-q", id)
          let task = try await cluster.task("\(id)/bash")
          #expect(ended.status == 0, "\(id): \(task)")
        }
        let counts = Dictionary(grouping: cluster.lines("ran")) { $0 }.mapValues(\.count)
        #expect(counts == ["dies": 2, "fails": 2, "polite": 2])
      }
    }

    @Test func `a task that must not survive its node fails and reports the shutdown`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let submitted = try await cluster.reeve(
          "submit",
          "--id",
          "once",
          "--on-node-loss",
          "fail",
          "--",
          "sleep",
          "60"
        )
        #expect(submitted.status == 0, "\(submitted)")
        _ = try await node(of: "once/sleep", cluster)
        for pid in try processes(of: "node-0", cluster) { kill(pid, SIGTERM) }
        #expect(try await cluster.reeve("wait", "-q", "once").status != 0)
        let task = try await cluster.task("once/sleep")
        #expect(task.reason == "node-lost" && task.message == "The node was shut down.", "\(task)")
      }
    }

    @Test func `a task that kills its parent repeatedly harms no other task`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 3) { cluster in
        let good = try await cluster.reeve("submit", "--id", "good", "--cpus", "1", "--", "sleep", "4")
        #expect(good.status == 0, "\(good)")
        _ = try await node(of: "good/sleep", cluster)
        for (i, signal) in ["KILL", "TERM", "STOP", "KILL"].enumerated() {
          let bad = try await cluster.reeve(
            "run",
            "--id",
            "bad-\(i)",
            "--",
            "sh",
            "-c",
            "kill -\(signal) $PPID; sleep 0.2; echo on"
          )
          #expect(bad.status == 0 && bad.stdout == "on\n", "\(signal): \(bad)")
        }
        #expect(try await cluster.reeve("wait", "-q", "good").status == 0)
        #expect(try await cluster.task("good/sleep").attempts == 1)
      }
    }

    @Test func `a stopped supervisor is resumed, and new tasks start`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let supervisor = try #require(pid_t(cluster.lines("data/agent/node-0/spawn.pid")[0]))
        let both = Processes.mentioning("\(cluster.data)/agent/node-0").filter {
          Processes.describe($0).contains("reeve-spawn")
        }
        #expect(both.contains(supervisor) && both.count == 2)
        for pid in both { kill(pid, SIGSTOP) }
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
        #expect(cluster.log("node-0").contains("(process \(supervisor)) was stopped by a signal"))
        for pid in both { kill(pid, SIGCONT) }
      }
    }

    @Test func `a process killed in a pipe for its memory fails its task and is named`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let line = "head -c 200000000 /dev/zero | tail -n 1 | wc -c; exit 0"
        let ended = try await cluster.reeve(
          "run",
          "--id",
          "pipe",
          "--memory",
          "32MiB",
          "--",
          "sh",
          "-c",
          line
        )
        guard !cluster.log("node-0").contains("task limits not enforced") else {
          try Test.cancel("this user can't create control groups")
        }
        let task = try await cluster.task("pipe/sh")
        #expect(ended.status != 0 && task.state == "failed" && task.reason == "out-of-memory", "\(task)")
        let named = geteuid() == 0 ? "Process tail (process " : "was killed"
        #expect(task.message?.contains(named) == true, "\(task)")
      }
    }

    @Test func `a deleted, locked or replaced sandbox doesn't affect later tasks`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 1) { cluster in
        let target = "\(cluster.directory)/target"
        try FileManager.default.createDirectory(atPath: target, withIntermediateDirectories: false)
        for spoiler in [
          "rm -rf \"$REEVE_SANDBOX\"", "chmod 000 .", "chmod 000 ../.. ..", "rm -rf ../*", "rm -rf ../../*",
          "cd ..; rm stdout; mkfifo stdout", "cd ..; mv work old; ln -s \(target) work",
        ] {
          let ended = try await cluster.reeve("run", "--sandbox", "--", "sh", "-c", spoiler)
          #expect(ended.status == 0, "\(spoiler): \(ended)")
          for _ in 0..<2 {
            let next = try await cluster.reeve("run", "--sandbox", "--", "sh", "-c", "touch x; ls")
            #expect(next.status == 0 && next.stdout == "x\n", "after \(spoiler): \(next)")
          }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: target).isEmpty)
      }
    }
  }
}
