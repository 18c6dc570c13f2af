import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  /// Kills processes during a job of a thousand tasks, each of which writes its ID to a file.
  ///
  /// Every task must run exactly once, because running tasks survive the death of everything except their
  /// node.
  @Suite("Crashes", .timeLimit(.minutes(10))) struct CrashTests {
    private static let count = 1_000

    private func begin(_ cluster: TemporaryCluster) async throws {
      let command = "echo $REEVE_TASK_ID >> \(cluster.directory)/ran; echo out $REEVE_TASK_ID; sleep 0.05"
      try await cluster.submit(
        JobFile((0..<Self.count).map { .init(id: "t\($0)", command: command) }),
        id: "thousand"
      )
    }

    private func hasRun(_ cluster: TemporaryCluster, _ count: Int) async throws {
      try await waitUntil("\(count) tasks have run") {
        cluster.lines("ran").count >= count
      }
    }

    /// Expects that all tasks have ended, ran once, and have their own output.
    private func check(_ cluster: TemporaryCluster) async throws {
      let ended = try await cluster.reeve("wait", "-q", "thousand")
      #expect(ended.status == 0, "\(ended)")
      let job = try await cluster.job("thousand")
      #expect(
        job.completed == Self.count && job.failed + job.cancelled + job.pending + job.running == 0,
        "\(job)"
      )
      let ran = cluster.lines("ran")
      let twice = Dictionary(grouping: ran) { $0 }.filter { $0.value.count > 1 }.keys.sorted()
      #expect(twice.isEmpty && Set(ran).count == Self.count)
      let tasks = try await cluster.tasks("thousand")
      #expect(tasks.count == Self.count && tasks.allSatisfy { $0.attempts == 1 && $0.exitCode == 0 })
      try await cluster.checkOutput(of: tasks)
    }

    enum Victims: String, CaseIterable, CustomTestStringConvertible {
      case master, rack, masterAndRack, agent
      var testDescription: String { rawValue }

      /// Verb and name of each process that dies in this round.
      func roles(_ round: Int) -> [(String, String?)] {
        let rack = "rack-\(round % 2)"
        let node = "node-\(round % 4)"
        return switch self {
        case .master: [("master", nil)]
        case .rack: [("rack", rack)]
        case .masterAndRack: [("master", nil), ("rack", rack)]
        case .agent: [("agent", node)]
        }
      }
    }

    @Test(arguments: Victims.allCases)
    func `a role dies ten times during a job, and no task is lost or runs twice`(victims: Victims)
      async throws
    {
      try await TemporaryCluster.run(nodes: 4, racks: 2, cpus: 2) { cluster in
        try await begin(cluster)
        for round in 0..<10 {
          try await hasRun(cluster, 80 + 80 * round)
          let roles = victims.roles(round)
          let pids = try roles.map { try cluster.pid($0.0, $0.1) }
          for pid in pids { kill(pid, SIGKILL) }
          for (role, old) in zip(roles, pids) {
            try await waitUntil("there is another \(role)") {
              let new = try? cluster.pid(role.0, role.1)
              return new != nil && new != old
            }
          }
        }
        try await check(cluster)
      }
    }

    /// The pause is long enough for all processes to notice it, and for racks to get other schedulers.
    @Test(arguments: ["master", "rack"])
    func `a process that is stopped for fifteen seconds causes no task to run twice`(verb: String)
      async throws
    {
      try await TemporaryCluster.run(nodes: 4, racks: 2, cpus: 2) { cluster in
        try await begin(cluster)
        try await hasRun(cluster, 200)
        let pid = try cluster.pid(verb)
        kill(pid, SIGSTOP)
        defer { kill(pid, SIGCONT) }
        try await Task.sleep(for: .seconds(15))
        kill(pid, SIGCONT)
        try await check(cluster)
      }
    }

    /// No result is acknowledged meanwhile. The next agent reports all of them again, although others use
    /// their slots.
    @Test func `if an agent dies while the master is silent, each task keeps its own output`() async throws {
      try await TemporaryCluster.run(nodes: 2, cpus: 4) { cluster in
        try await begin(cluster)
        for progress in [150, 400] {
          try await hasRun(cluster, progress)
          let master = try cluster.pid("master")
          kill(master, SIGSTOP)
          try await Task.sleep(for: .milliseconds(150))
          try await cluster.killRole("agent", "node-0")
          try await Task.sleep(for: .milliseconds(500))
          kill(master, SIGCONT)
        }
        try await check(cluster)
        #expect(!cluster.log("node-0").contains("task slot unusable"), "\(cluster.log("node-0"))")
      }
    }

    /// The next agent reports the result again, although the first one has moved the files of the task.
    @Test func `a task has succeeded even if its agent dies before anybody knows that`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "echo begun; while [ ! -e \(cluster.directory)/go ]; do sleep 0.05; done; echo a > made"
        let options = ["--id", "one", "--output", "made", "--", "sh", "-c", script]
        #expect(try await cluster.reeve(["submit"] + options).status == 0)
        try await waitUntil("it has begun") { try await cluster.reeve("logs", "one").stdout == "begun\n" }
        let rack = try cluster.pid("rack")
        let agent = try cluster.pid("agent")
        kill(rack, SIGSTOP)
        _ = try cluster.write("", to: "go")
        try await waitUntil("its files have moved") {
          let files = FileManager.default.subpaths(atPath: cluster.data) ?? []
          return files.contains { $0.contains("/finished/") && $0.hasSuffix("/made") }
        }
        for pid in [agent, rack] { kill(pid, SIGKILL) }
        let ended = try await cluster.reeve("wait", "one")
        #expect(ended.status == 0, "\(ended)")
        #expect(try await cluster.tasks("one").map(\.attempts) == [1])
      }
    }

    @Test func `if an agent dies before a warning is due, the next one sends it`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "trap 'echo warned; exit 0' USR1; echo begun; while :; do sleep 0.05; done"
        let run = try cluster.begin("run", "--time", "20s", "--warn", "USR1@14s", "--", "sh", "-c", script)
        try await run.says("begun\n")
        try await cluster.killRole("agent")
        let ended = try await run.end()
        #expect(ended.status == 0 && ended.stdout == "begun\nwarned\n", "\(ended)")
      }
    }

    @Test func `a job survives the death of master, racks and agents at once`() async throws {
      try await TemporaryCluster.run(nodes: 2, cpus: 4) { cluster in
        try await begin(cluster)
        try await hasRun(cluster, 200)
        let victims = [
          try cluster.pid("master"), try cluster.pid("rack"), try cluster.pid("agent", "node-0"),
          try cluster.pid("agent", "node-1"),
        ]
        for pid in victims { kill(pid, SIGKILL) }
        try await check(cluster)
      }
    }

    @Test func `a job continues after reeve up was killed and started again`() async throws {
      try await TemporaryCluster.run(nodes: 2, cpus: 4) { cluster in
        try await begin(cluster)
        try await hasRun(cluster, 200)
        let address = cluster.address
        cluster.killUp()
        try await cluster.start()
        #expect(cluster.address == address, "shells that know the old address go on")
        try await check(cluster)
      }
    }

    @Test func `a running task survives a clean restart of reeve up`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo begun; sleep 4; echo over"
        #expect(try await cluster.reeve("submit", "--id", "long", "--", "sh", "-c", script).status == 0)
        try await waitUntil("it has begun") { try await cluster.reeve("logs", "long").stdout == "begun\n" }
        try await cluster.stop()
        let away = try await cluster.reeve("ps")
        #expect(away.status == 6, "\(away)")
        try await cluster.start()
        #expect(try await cluster.reeve("wait", "long").status == 0)
        #expect(try await cluster.reeve("logs", "long").stdout == "begun\nover\n")
        #expect(try await cluster.tasks("long").map(\.attempts) == [1])
      }
    }

    @Test func `run and wait survive the death of the master and the agent`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo one; while [ ! -e \(cluster.directory)/go ]; do sleep 0.05; done; echo two; exit 5"
        let run = try cluster.begin("run", "--id", "borne", "--", "sh", "-c", script)
        try await run.says("one\n")
        let wait = try cluster.begin("wait", "borne")
        let node = try await cluster.tasks("borne").first?.node
        try await cluster.killRole("master")
        try await cluster.killRole("agent", node)
        _ = try cluster.write("", to: "go")
        let ran = try await run.end()
        let waited = try await wait.end()
        #expect(ran.status == 5 && ran.stdout == "one\ntwo\n", "\(ran)")
        #expect(waited.status == 5, "\(waited)")
      }
    }

    @Test func `output is available right after the master has restarted`() async throws {
      try await TemporaryCluster.run { cluster in
        #expect(try await cluster.reeve("run", "--id", "before", "--", "echo", "kept").status == 0)
        try await cluster.killRole("master")
        try await waitUntil("it answers") { try await cluster.reeve("ps").status == 0 }
        for arguments in [["logs", "before"], ["logs", "-f", "before"]] {
          let logs = try await cluster.reeve(arguments)
          #expect(logs.status == 0 && logs.stdout == "kept\n", "\(logs)")
        }
      }
    }
  }
}
