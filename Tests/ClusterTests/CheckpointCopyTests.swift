import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Checkpoints on two nodes", .timeLimit(.minutes(5))) struct CheckpointCopyTests {
    /// Writes the first number of each attempt, and counts until a file exists.
    private static let script = """
      cd "$REEVE_CHECKPOINT"; n=$(cat n 2>/dev/null || echo 0); echo "$n" >> "$BEGINS"
      while [ ! -e "$GO" ]; do n=$((n + 1)); echo $n > new && mv new n; sleep 0.1; done
      """

    @Test func `a task whose node is lost forever continues in another rack from its last checkpoint`()
      async throws
    {
      try await ByHand.with(["--node-timeout", "10s"]) { byHand in
        let cluster = byHand.cluster
        var agents: [String: Program] = [:]
        var racks: [Program] = []
        defer { for program in racks + agents.values { program.endNow() } }
        func begin(_ name: String) throws {
          agents[name] = try cluster.begin(
            ["agent", "--name", name, "--rack", name, "--cpus", "2", "--memory", "1GiB"]
              + ["--data", data(of: name, cluster)] + byHand.connection
          )
        }
        for name in ["west", "east"] {
          racks.append(try cluster.begin(["rack", "--name", name] + byHand.connection))
          try begin(name)
        }
        try await waitUntil("both are up") {
          try await byHand.rows("nodes", "state") == [["up"], ["up"]]
        }
        let submitted = try await byHand.reeve(
          [
            "submit", "--id", "count", "--checkpoint", "state", "--checkpoint-every", "1s",
            "--env", "BEGINS=\(cluster.directory)/begins", "--env", "GO=\(cluster.directory)/go",
          ] + ["--", "sh", "-c", Self.script]
        )
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("each has two") {
          ["west", "east"].allSatisfy { checkpoints(of: $0, cluster).count == 2 }
        }
        let task: TaskRecord = try await byHand.reeve("show", "count/sh", "--json").decoded()
        let first = try #require(task.node)
        let second = first == "west" ? "east" : "west"
        let shown = try await byHand.reeve("show", "count/sh", "--json").stdout
        #expect(shown.contains(#""checkpointProblem": null"#), "\(shown)")

        // Simulates the loss of the machine: agent, supervisor, task and disk.
        agents[first]?.endNow()
        for pid in Processes.mentioning(data(of: first, cluster)) { kill(pid, SIGKILL) }
        try FileManager.default.removeItem(atPath: data(of: first, cluster))
        // Truncates the newest copy, as if only a part of it had arrived.
        let copies = checkpoints(of: second, cluster).sorted { a, b in
          a.compare(b, options: .numeric) == .orderedAscending
        }
        let newest = try #require(copies.last)
        #expect(truncate("\(store(of: second, cluster))/\(newest)", 30) == 0)
        try await waitUntil("it goes on") { cluster.lines("begins").count == 2 }
        let begins = cluster.lines("begins").compactMap { Int($0) }
        #expect(begins[0] == 0 && begins[1] > 0, "\(begins)")

        agents[second]?.endNow()
        try begin(second)
        try await waitUntil("the next agent says that there is only one copy by now") {
          try await byHand.reeve("show", "count/sh", "--json").stdout.contains("has no second copy")
        }
        #expect(checkpoints(of: second, cluster).count == 2)
        _ = try cluster.write("", to: "go")
        #expect(try await byHand.reeve("wait", "count").status == 0)
        try await waitUntil("nothing is kept of what has succeeded") {
          checkpoints(of: second, cluster).isEmpty
        }
      }
    }

    private func data(of node: String, _ cluster: TemporaryCluster) -> String {
      "\(cluster.directory)/\(node)"
    }

    private func store(of node: String, _ cluster: TemporaryCluster) -> String {
      "\(data(of: node, cluster))/agent/\(node)/checkpoints"
    }

    /// The checkpoints on a node, as paths in its store.
    private func checkpoints(of node: String, _ cluster: TemporaryCluster) -> [String] {
      let found = try? FileManager.default.subpathsOfDirectory(atPath: store(of: node, cluster))
      return (found ?? []).filter { $0.hasSuffix(".tar.zst") }
    }
  }
}
