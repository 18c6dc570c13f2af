import Foundation
import Glibc
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Checkpoints", .timeLimit(.minutes(5))) struct CheckpointTests {
    private let example = Repository.file("Examples/checkpoints").path

    /// Writes the process ID. Each attempt also writes the batch with which it began.
    private func script(_ program: String, in cluster: TemporaryCluster) -> String {
      "echo $$ > \(cluster.directory)/pid; exec \(program) 2>> \(cluster.directory)/begins"
    }

    private func began(_ cluster: TemporaryCluster) -> [Int] {
      cluster.lines("begins").compactMap { $0.split(separator: " ").last.flatMap { Int($0) } }
    }

    /// Runs `pi.py` at ten batches a second at most. Otherwise the work of `alone` would grow with the time
    /// that the faults take.
    private var slowPi: String {
      "python3 -B -c 'import sys, time; sys.path.insert(0, \"\(example)\"); import pi; throw = pi.throw; "
        + "pi.throw = lambda batch: time.sleep(0.1) or throw(batch); pi.main()'"
    }

    /// The output of the computation without any interruption.
    private func alone(_ batches: Int, in cluster: TemporaryCluster) async throws -> String {
      let directory = "\(cluster.directory)/alone-\(batches)"
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      let program = try Program(
        "/usr/bin/python3",
        ["\(example)/pi.py", "\(batches)"],
        environment: ["REEVE_CHECKPOINT": directory],
        files: "\(directory)/out"
      )
      return try await program.end().stdout
    }

    /// Stops the running attempt, and lets the next one end soon after its progress.
    /// - Returns: the number of batches of the whole computation.
    private func limitBatches(in cluster: TemporaryCluster) throws -> Int {
      kill(try #require(pid_t(cluster.lines("pid").first ?? "")), SIGSTOP)
      let directory = try #require(cluster.lines("state").first)
      let state = try String(contentsOfFile: "\(directory)/pi.json", encoding: .utf8)
      let batches = try #require(state.firstMatch(of: /"batch": (\d+)/).flatMap { Int($0.output.1) }) + 30
      _ = try cluster.write("\(batches)", to: "batches")
      return batches
    }

    private enum Fault { case crash, preemption, drain }

    private func strike(_ fault: Fault, _ cluster: TemporaryCluster) async throws {
      switch fault {
      case .crash: kill(try #require(pid_t(cluster.lines("pid").first ?? "")), SIGKILL)
      case .preemption:
        // Both nodes are needed for a moment. The task starts again on the first free one.
        let urgent = ["submit", "--wait", "-q", "--priority", "10", "--array", "0-1", "--", "sleep", "0.2"]
        #expect(try await cluster.reeve(urgent).status == 0)
      case .drain:
        let shown = try await cluster.reeve("show", "pi/sh", "--json").stdout
        // The first `node` is the current one. The others belong to earlier attempts.
        let node = String(try #require(shown.firstMatch(of: /"node": "([^"]+)"/)).output.1)
        #expect(try await cluster.reeve("nodes", "drain", node).status == 0)
        try await waitUntil("\(node) is drained") {
          try await cluster.reeve("nodes").stdout.contains("drained")
        }
        #expect(try await cluster.reeve("nodes", "resume", node).status == 0)
      }
    }

    @Test func `a computation that is killed, preempted and moved gives the same result as without faults`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2, racks: 2, cpus: 1) { cluster in
        // The computation can't end before the last fault, however fast or slow the machine is.
        let limit = try cluster.write("1000000000", to: "batches")
        #expect(try await cluster.reeve("policy", "set", "priority", "--preempt").status == 0)
        let submitted = try await cluster.reeve([
          "submit", "--id", "pi", "--checkpoint", "state", "--checkpoint-every", "1s", "--retries", "20",
          "--retry-delay", "10ms", "--", "sh", "-c",
          "echo $REEVE_CHECKPOINT > \(cluster.directory)/state; "
            + script("\(slowPi) $(cat \(limit))", in: cluster),
        ])
        #expect(submitted.status == 0, "\(submitted)")
        var attempts = 1
        func waitForAttempt() async throws {
          try await waitUntil("attempt \(attempts) runs") {
            began(cluster).count == attempts
          }
        }
        // A task is preempted at most three times.
        let faults: [Fault] = [
          .crash, .preemption, .crash, .preemption, .crash, .preemption, .drain, .crash, .drain, .crash,
        ]
        var batches = 0
        for fault in faults {
          try await waitForAttempt()
          try await Task.sleep(for: .milliseconds(1_500))
          if attempts == faults.count { batches = try limitBatches(in: cluster) }
          attempts += 1
          try await strike(fault, cluster)
        }
        try await waitForAttempt()
        // The task continues without the agents, and the next ones save its checkpoints.
        for node in ["node-0", "node-1"] { try await cluster.killRole("agent", node) }
        #expect(try await cluster.reeve("wait", "pi").status == 0)
        let answer = try await cluster.reeve("logs", "pi")
        #expect(try await answer.stdout == alone(batches, in: cluster))
        let begins = began(cluster)
        #expect(begins.count == attempts && begins == begins.sorted(), "\(begins)")
        #expect(Set(begins).count > attempts / 2, "\(begins)")
        try await waitUntil("nothing is kept of what has succeeded") {
          try FileManager.default.contentsOfDirectory(atPath: "\(cluster.data)/checkpoints")
            == [".reeve-checkpoints"]
        }
      }
    }

    @Test func `a program that saves its state only on a signal continues from there, too`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 1) { cluster in
        let program = "\(cluster.directory)/collatz"
        let built = try Program(
          "/usr/bin/cc",
          ["-O2", "-o", program, "\(example)/collatz.c"],
          environment: ["PATH": "/usr/bin:/bin"],
          files: "\(cluster.directory)/cc"
        )
        #expect(try await built.end().status == 0)
        // Attempts have no end until the test has seen a save. So the work doesn't depend on the machine's speed.
        let (seen, rest) = ("\(cluster.directory)/seen", 100_000)
        let choice =
          "limit=1000000000000; [ -e \(seen) ] && read next _ < $REEVE_CHECKPOINT/collatz && limit=$((next + \(rest)))"
        let submitted = try await cluster.reeve([
          "submit", "--id", "collatz", "--checkpoint", "state", "--checkpoint-every", "2s",
          "--checkpoint-warn", "USR1@500ms", "--time", "5s", "--retries", "20", "--retry-delay", "10ms", "--",
          "sh", "-c",
          "\(choice); " + script("\(program) $limit", in: cluster),
        ])
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("it is saved") {
          let shown = try await cluster.reeve("show", "collatz/sh", "--json").stdout
          return shown.contains(#""checkpointBytes": "#) && !shown.contains(#""checkpointed": null"#)
        }
        _ = try cluster.write("", to: "seen")
        #expect(try await cluster.reeve("wait", "collatz").status == 0)
        let begins = began(cluster)
        let uninterrupted = try await Program(
          program,
          ["\(try #require(begins.last) + rest)"],
          environment: [:],
          files: "\(cluster.directory)/alone"
        ).end()
        #expect(uninterrupted.stdout.hasSuffix(" steps\n"))
        #expect(try await cluster.reeve("logs", "collatz").stdout == uninterrupted.stdout)
        #expect(begins.count > 1 && begins == begins.sorted() && begins.last ?? 0 > 1, "\(begins)")
      }
    }
  }
}
