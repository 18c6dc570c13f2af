import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Disconnects pairs of roles for a while, one after the other, while tasks run.
  @Suite(
    "Partitions",
    .enabled(if: Network.isAllowed, "network namespaces, with a bridge, cannot be made by this user here"),
    .timeLimit(.minutes(5))
  ) struct PartitionTests {
    private static let roles = ["master", "rack-a", "rack-b", "node-1", "node-2", "client"]
    /// The last partition is longer than the node timeout. The others are shorter.
    private static let pairs: [(String, String, seconds: Int)] = [
      ("master", "rack-a", 5), ("rack-a", "node-1", 5), ("master", "node-1", 4), ("client", "master", 4),
      ("rack-b", "node-2", 13),
    ]

    @Test func `after partitions between roles, each task counts once`() async throws {
      try await run { cluster, network, processes, reeve in
        let script = "echo $REEVE_TASK_ID >> \(cluster.directory)/ran; sleep 0.4"
        // The job lasts a little longer than the partitions.
        let sent = try await reeve(["submit", "--id", "all", "--array", "1-900", "--", "sh", "-c", script])
        #expect(sent.status == 0, "\(sent)")
        for (a, b, seconds) in Self.pairs {
          try await network.part(a, b)
          try await Task.sleep(for: .seconds(seconds))
          try await network.heal(a, b)
          try await Task.sleep(for: .seconds(2))
        }
        let waited = try await reeve(["wait", "-q", "all"])
        #expect(waited.status == 0, "\(waited)")
        let rows = try await reeve(["ps", "all", "-o", "jsonl"]).stdout.split(separator: "\n")
        #expect(
          rows.count == 900 && rows.allSatisfy { $0.contains(#""state":"completed""#) },
          "\(rows.prefix(3))"
        )
        // Only tasks on the node that was given up run again.
        let again = rows.count { !$0.contains(#""attempts":1,"#) }
        #expect(again <= 8, "\(again) ran again")
        #expect(Set(cluster.lines("ran")).count == 900)
        #expect(cluster.lines("ran").count <= 908, "\(cluster.lines("ran").count)")
        for (role, process) in processes {
          let lines = process.stderr.split(separator: "\n")
          let tries = lines.count { $0.contains("disconnected") || $0.contains("stream closed") }
          #expect(tries < 150, "\(role) said \(tries) times that it lost or opened something")
        }
      }
    }

    @Test func `a task waits for data on a node that it can't reach, and reads it after the partition`()
      async throws
    {
      try await run { _, network, _, reeve in
        let write = "head -c 300000000 /dev/zero > large"
        let written = try await reeve(
          ["submit", "--id", "data", "--constraint", "node=node-1", "--output", "large", "--wait", "-q"]
            + ["--", "sh", "-c", write]
        )
        #expect(written.status == 0, "\(written)")
        try await network.part("node-1", "node-2")
        let read = ["submit", "--id", "reader", "--constraint", "node=node-2", "--input", "data:large"]
        let sent = try await reeve(read + ["--", "sh", "-c", "wc -c < large"])
        #expect(sent.status == 0, "\(sent)")
        try await Task.sleep(for: .seconds(4))
        #expect(try await reeve(["ps", "reader", "-o", "jsonl"]).stdout.contains(#""state":"pending""#))
        try await network.heal("node-1", "node-2")
        let waited = try await reeve(["wait", "-q", "reader"])
        #expect(waited.status == 0, "\(waited)")
        #expect(try await reeve(["logs", "reader"]).stdout == "300000000\n")
      }
    }

    /// Starts a master, two racks with a node each, and a client. Each has its own network.
    private func run(
      _ body: (TemporaryCluster, Network, [String: Program], ([String]) async throws -> Ended) async throws ->
        Void
    ) async throws {
      try await TemporaryCluster.prepare { cluster in
        try await Network.with(Self.roles, of: cluster) { network in
          let data = "\(cluster.directory)/data"
          func own(_ role: String) -> [String] {
            ["--address", "\(network.address(role)):\(role == "master" ? 7070 : 0)"]
          }
          let connection = ["--master", "\(network.address("master")):7070", "--token-file", "\(data)/token"]
          var processes: [String: Program] = [:]
          defer { for process in processes.values { process.endNow() } }
          processes["master"] = try await network.begin(
            ["master", "--data", data, "--node-timeout", "10s"] + own("master"),
            in: "master"
          )
          try await waitUntil("the master is there") {
            FileManager.default.fileExists(atPath: "\(data)/token")
          }
          for rack in ["rack-a", "rack-b"] {
            processes[rack] = try await network.begin(
              ["rack", "--name", rack] + connection + own(rack),
              in: rack
            )
          }
          for (node, rack) in [("node-1", "rack-a"), ("node-2", "rack-b")] {
            processes[node] = try await network.begin(
              ["agent", "--name", node, "--rack", rack, "--data", "\(data)-\(node)", "--cpus", "4"]
                + connection
                + own(node),
              in: node
            )
          }
          let environment = [
            "REEVE_ADDRESS": "\(network.address("master")):7070", "REEVE_TOKEN_FILE": "\(data)/token",
          ]
          func reeve(_ arguments: [String]) async throws -> Ended {
            try await network.begin(arguments, in: "client", environment: environment).end()
          }
          try await waitUntil("both nodes are up") {
            try await reeve(["nodes", "-o", "csv"]).stdout.components(separatedBy: ",up,").count == 3
          }
          try await body(cluster, network, processes, reeve)
        }
      }
    }
  }
}
