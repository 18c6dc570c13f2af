import Foundation
import Glibc
import ReeveFaults
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Connections of clients", .timeLimit(.minutes(4))) struct ConnectionTests {
    /// Commands, each with a part of its output.
    private static let commands = [
      ("nodes -o name", "node-0"), ("ps --all -o name", "before"), ("ps before", "completed"),
      ("show before", "completed"), ("logs before", "hello"), ("wait before", ""),
      ("explain before/echo", "before/echo"), ("policy", ""), ("top --once", "reserved"),
      ("roles -o name", ""),
      ("masters", "leading"), ("run -- echo ran", "ran"), ("submit --wait -q --id late -- true", "late"),
      ("submit -- true", "submitted job"), ("cancel before", "nothing to cancel"), ("ui --print", "http://"),
      ("racks", ""),
    ]

    @Test func `every command waits for a master that restarts, and says so after a second`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 4) { cluster in
        #expect(try await cluster.reeve("run", "--id", "before", "--", "echo", "hello").status == 0)
        // On a busy machine, the start of all these commands and of the master can take more than 10 s.
        func begin(_ command: String) throws -> Program {
          let words = command.split(separator: " ").map(String.init)
          return try cluster.program(try Built.reeve(), words, environment: ["REEVE_CONNECT_TIMEOUT": "2m"])
        }
        let follower = try begin("top")
        defer { follower.endNow() }
        try await follower.says("reserved")
        let pause = try cluster.pauseMaster()
        defer { pause.end() }
        let started = ContinuousClock.now
        let programs = try Self.commands.map { try begin($0.0) }
        try await waitUntil("all have said what they wait for") {
          programs.allSatisfy { $0.stderr.contains("\(cluster.address)") }
        }
        #expect(ContinuousClock.now - started > .milliseconds(900))
        pause.end()
        for ((command, text), program) in zip(Self.commands, programs) {
          let ended = try await program.end()
          #expect(ended.status == 0 && (text.isEmpty || ended.stdout.contains(text)), "\(command): \(ended)")
          #expect(
            ended.stderr.components(separatedBy: "(--connect-timeout)").count <= 2,
            "\(command): \(ended)"
          )
        }
        let seen = follower.stdout.utf8.count
        #expect(try await cluster.reeve("run", "--", "true").status == 0)
        try await waitUntil("`top` goes on") { follower.stdout.utf8.count > seen }
      }
    }

    @Test func `a restart of less than a second goes unnoticed, and nothing is submitted twice`() async throws
    {
      try await TemporaryCluster.run(nodes: 2, cpus: 4) { cluster in
        let ended = try await cluster.shell(
          """
          : >ids
          for i in $(seq 60); do
            reeve submit -q --cpus 0.1 -- sh -c 'echo $REEVE_JOB_ID >>\(cluster.directory)/ran' >>ids 2>>errors || tail -2 errors
          done &
          loop=$!
          while kill -0 $loop 2>/dev/null; do
            pkill -9 -f '^reeve master --data \(cluster.data)'
            # On a busy machine, kills at a fixed rate would never let the master start.
            enough=$(($(wc -l <ids) + 5))
            sleep 0.7
            while [ $(wc -l <ids) -lt $enough ] && kill -0 $loop 2>/dev/null; do sleep 0.1; done
          done
          wait $loop
          reeve wait -q $(cat ids); echo $?
          sort ids | uniq -d; sort '\(cluster.directory)/ran' | uniq -d
          sort '\(cluster.directory)/ran' | cmp - <(sort ids) && wc -l <ids
          """
        )
        #expect(ended.stdout == "0\n60\n", "\(ended)")
      }
    }

    @Test func `a command to a missing cluster fails in time and gives advice`() async throws {
      try await TemporaryCluster.prepare { cluster in
        // Accepts connections but never sends anything.
        let (silent, port) = try Loopback.listen()
        defer { close(silent) }
        let token = try cluster.write(String(repeating: "x", count: 32), to: "token")
        #expect(chmod(token, 0o600) == 0)
        for address in ["127.0.0.1:1", "127.0.0.1:\(port)", "no-such-host.invalid:7070"] {
          let environment = ["REEVE_ADDRESS": address, "REEVE_TOKEN_FILE": token]
          // The commands mostly wait, so all run at the same time.
          try await withThrowingTaskGroup(of: Void.self) { group in
            for command in [
              ["nodes"], ["wait", "x"], ["logs", "-f", "x"], ["submit", "--", "true"], ["top"],
            ] {
              group.addTask { try await timesOut(command, at: address, environment, cluster) }
            }
            try await group.waitForAll()
          }
        }
        let nowhere = [
          "REEVE_ADDRESS": "127.0.0.1:1", "REEVE_TOKEN_FILE": token, "REEVE_CONNECT_TIMEOUT": "0",
        ]
        let ended = try await cluster.reeve("nodes", environment: nowhere)
        #expect(ended.status == 6 && ended.stderr.split(separator: "\n").count == 2, "\(ended)")
        let json = try await cluster.reeve(
          "nodes",
          "--json",
          "--connect-timeout",
          "1.2s",
          environment: nowhere
        )
        #expect(
          json.status == 6 && json.stderr.hasPrefix("{") && json.stderr.split(separator: "\n").count == 1,
          "\(json)"
        )
        let wrong = try await cluster.reeve("nodes", environment: ["REEVE_CONNECT_TIMEOUT": "soon"])
        #expect(
          wrong.status == 3 && wrong.stderr.contains("REEVE_CONNECT_TIMEOUT: invalid duration \"soon\""),
          "\(wrong)"
        )
      }
    }

    private func timesOut(
      _ command: [String],
      at address: String,
      _ environment: [String: String],
      _ cluster: TemporaryCluster
    ) async throws {
      let start = ContinuousClock.now
      let ended = try await cluster.reeve(
        [command[0], "--connect-timeout", "1.5s"] + command.dropFirst(),
        // The option must override this variable, or the command doesn't end in time.
        environment: environment.merging(["REEVE_CONNECT_TIMEOUT": "1h"]) { $1 }
      )
      let time = ContinuousClock.now - start
      #expect(ended.status == 6 && ended.stderr.contains(address), "\(command): \(ended)")
      #expect(ended.stderr.contains("REEVE_ADDRESS"), "\(command): \(ended)")
      #expect(time > .seconds(1), "\(command) took \(time)")
    }

    @Test func `a task reports progress and gets a warning across a restart of its agent`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script =
          "trap '' TERM; reeve task warning >'\(cluster.directory)/said' & reeve task progress 10%; wait"
        let submitted = try await cluster.reeve(
          "submit",
          "--id",
          "talk",
          "--grace",
          "20s",
          "--",
          "bash",
          "-c",
          script
        )
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("it has spoken") {
          try await cluster.reeve("show", "talk/bash", "--json").stdout.contains(#""progress": 0.1"#)
        }
        try await cluster.killRole("agent")
        let more = try await cluster.reeve("run", "--", "sh", "-c", "reeve task progress 20% && echo told")
        #expect(more.stdout == "told\n", "\(more)")
        #expect(try await cluster.reeve("cancel", "talk").status == 0)
        try await waitUntil("it has been warned") { cluster.text("said") == "cancelled 20s\n" }
      }
    }
  }
}

extension TemporaryCluster {
  /// Kills the master. `up` can't start it again until the pause ends.
  fileprivate func pauseMaster() throws -> MasterPause {
    let master = try pid("master")
    let pause = MasterPause(up: try upPID())
    kill(master, SIGKILL)
    return pause
  }
}

private struct MasterPause {
  let up: pid_t

  init(up: pid_t) {
    self.up = up
    kill(up, SIGSTOP)
  }

  func end() { kill(up, SIGCONT) }
}
