import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  /// Tasks that fail in unusual ways. Each must have a named reason and leave no processes or control groups.
  @Suite("Misbehaving tasks", .timeLimit(.minutes(5))) struct BadTaskTests {
    private struct Case {
      var options: [String] = []
      var command: [String]
      var status: Int
      var reason: String

      init(_ options: String..., command: [String], status: Int, _ reason: String = "") {
        self.options = options
        self.command = command
        self.status = status
        self.reason = reason
      }

      init(_ options: String..., script: String, status: Int, _ reason: String = "") {
        self.options = options
        command = ["bash", "-c", script]
        self.status = status
        self.reason = reason
      }
    }

    private func cases(_ directory: String) throws -> [Case] {
      let foreign = "\(directory)/foreign"
      // The header of a program for an obsolete processor.
      let head: [UInt8] = [0x7f, 0x45, 0x4c, 0x46, 1, 2, 1] + [UInt8](repeating: 0, count: 9) + [0, 2, 0, 2]
      try Data(head + [UInt8](repeating: 0, count: 100)).write(to: URL(filePath: foreign))
      #expect(chmod(foreign, 0o755) == 0)
      return [
        Case(command: ["no-such-program"], status: 127, "could-not-start"),
        Case(command: ["/etc/passwd"], status: 126, "could-not-start"),
        Case(command: [foreign], status: 126, "could-not-start"),
        Case("--directory", "/no/such/place", command: ["true"], status: 125, "could-not-start"),
        Case(
          "--time",
          "500ms",
          "--grace",
          "200ms",
          script: "trap '' TERM; while :; do sleep 1; done",
          status: 137,
          "timed-out"
        ),
        Case(
          script: "setsid -f sleep 1000; (sleep 1000 & disown); nohup sleep 1000 & exit 3",
          status: 3,
          "exit-code"
        ),
        Case(script: "for i in {1..500}; do sleep 1000 & done; kill -9 $$", status: 137, "signal"),
        Case(script: "exec >&- 2>&- <&-; sleep 0.1", status: 0),
        Case("--time", "1s", script: "yes | head -c 3000000000; sleep 600", status: 143, "timed-out"),
        Case("--sandbox", "--disk", "8MiB", script: "cat /dev/zero > full", status: 143, "out-of-disk"),
      ]
    }

    @Test func `each task ends with the right reason and leaves no process`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 4) { cluster in
        let cases = try cases(cluster.directory)
        for (i, one) in cases.enumerated() {
          let ended = try await cluster.reeve(
            ["run", "--id", "bad-\(i)"] + one.options + ["--"] + one.command
          )
          #expect(Int(ended.status) == one.status, "\(one.command): \(ended.stderr)")
          let shown = try await cluster.reeve("ps", "bad-\(i)", "-o", "jsonl")
          let reason = one.reason.isEmpty ? #""reason":null"# : #""reason":"\#(one.reason)""#
          #expect(shown.stdout.contains(reason), "\(one.command): \(shown.stdout)")
        }
        // Only a control group finds a process that has left the session of its task.
        let hasGroups = !cluster.log("node-0").contains("task limits not enforced")
        for i in cases.indices where hasGroups || !cases[i].command.joined().contains("setsid") {
          let left = cluster.processes(of: "bad-\(i)")
          #expect(left.isEmpty, "\(left.map(Processes.describe))")
        }
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
        if !hasGroups { try Test.cancel("this user can't create control groups") }
      }
    }
  }
}
