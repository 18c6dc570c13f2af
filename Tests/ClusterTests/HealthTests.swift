import ReeveTestSupport
import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Unhealthy nodes", .timeLimit(.minutes(3))) struct HealthTests {
    private struct Node: Decodable {
      var name: String
      var state: String
      var problem: String?
    }

    private func row(_ name: String, _ cluster: TemporaryCluster) async throws -> [String] {
      let nodes: [Node] = try await cluster.reeve("nodes", "--json").decoded()
      let node = try #require(nodes.first { $0.name == name })
      return [node.state, node.problem ?? ""]
    }

    @Test func `a failed health check excludes the node with a reason until it succeeds`() async throws {
      try await TemporaryCluster.prepare(nodes: 2) { cluster in
        let probe =
          "if [ -e \(cluster.directory)/ill-$REEVE_NODE ]; then cat \(cluster.directory)/ill-$REEVE_NODE; exit 1; fi"
        try await cluster.start("--health-check", probe, "--health-interval", "100ms")
        let go = "\(cluster.directory)/go"
        let waiting = "while [ ! -e \(go) ]; do sleep 0.05; done; echo $REEVE_NODE"
        _ = try await cluster.reeve(
          ["submit", "--id", "long", "--constraint", "node=node-0", "--", "sh", "-c", waiting]
        )
        try await waitUntil("it runs") { try await cluster.job("long").running == 1 }
        #expect(try await row("node-0", cluster) == ["up", ""])

        _ = try cluster.write("looking\nscratch is gone\n", to: "ill-node-0")
        try await waitUntil("it is unhealthy") {
          try await row("node-0", cluster) == ["unhealthy", "scratch is gone"]
        }
        #expect(try await row("node-1", cluster) == ["up", ""])
        _ = try await cluster.reeve("submit", "--id", "array", "--array", "0-9", "--", "true")
        #expect(try await cluster.reeve("wait", "array").status == 0)
        let ran = try await cluster.reeve("ps", "array", "-o", "jsonl").stdout
        #expect(Set(ran.matches(of: /"node":"([^"]*)"/).map(\.output.1)) == ["node-1"], "\(ran)")
        _ = try await cluster.reeve("submit", "--id", "next", "--constraint", "node=node-0", "--", "true")
        try await waitUntil("it is explained") {
          let why = try await cluster.reeve("explain", "next")
          return why.stdout.contains("next/true is pending: unhealthy")
            && why.stdout.contains("\" is unhealthy.")
        }
        // The task that ran there was left alone.
        #expect(try await cluster.job("long").running == 1)
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "long").status == 0)

        try FileManager.default.removeItem(atPath: "\(cluster.directory)/ill-node-0")
        #expect(try await cluster.reeve("wait", "next").status == 0)
        #expect(try await row("node-0", cluster) == ["up", ""])
      }
    }

    @Test func `a health check that hangs is killed each time, and checks never pile up`() async throws {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        let probe = "echo x >> \(cluster.directory)/probes; exec sleep 987654"
        try await cluster.start(
          "--health-check",
          probe,
          "--health-interval",
          "100ms",
          "--health-timeout",
          "200ms"
        )
        try await waitUntil("it is unhealthy") {
          try await row("node-0", cluster) == ["unhealthy", "the health check timed out after 200 ms"]
        }
        try await waitUntil("there were several") { cluster.lines("probes").count >= 5 }
        let probes = Processes.mentioning("987654").filter { Processes.describe($0).contains("(sleep ") }
        #expect(probes.count <= 1)
        // The task waits for a healthy node.
        _ = try await cluster.reeve("submit", "--id", "waits", "--", "true")
        try await waitUntil("it is explained") {
          try await cluster.reeve("explain", "waits").stdout.contains("pending: unhealthy")
        }
        #expect(try await cluster.reeve("cancel", "waits").status == 0)
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can mount a tmpfs"))
    func `a full disk or an unwritable directory makes a node unhealthy`()
      async throws
    {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        let directory = "\(cluster.data)/agent/node-0"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        guard mount("reeve", directory, "tmpfs", 0, "size=64m") == 0 else {
          try Test.cancel("this user can't mount a tmpfs")
        }
        defer { umount2(directory, Int32(MNT_DETACH)) }
        try await cluster.start("--health-interval", "100ms", "--min-free-disk", "16MiB")
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")

        try Data(count: 60 << 20).write(to: URL(filePath: "\(directory)/filler"))
        try await waitUntil("it is unhealthy") {
          let row = try await row("node-0", cluster)
          return row[0] == "unhealthy" && row[1].hasPrefix("disk full: ")
            && row[1].hasSuffix("less than 16MiB")
        }
        try FileManager.default.removeItem(atPath: "\(directory)/filler")
        #expect(try await cluster.reeve("run", "--", "echo", "again").stdout == "again\n")

        // Open files prevent a read-only mount. Instead, a directory replaces the file that the check
        // writes.
        try FileManager.default.removeItem(atPath: "\(directory)/health")
        try FileManager.default.createDirectory(
          atPath: "\(directory)/health",
          withIntermediateDirectories: false
        )
        try await waitUntil("it is unhealthy") {
          let row = try await row("node-0", cluster)
          return row[0] == "unhealthy" && row[1].contains("can't open") && row[1].contains("Is a directory")
        }
        try FileManager.default.removeItem(atPath: "\(directory)/health")
        #expect(try await cluster.reeve("run", "--", "echo", "at last").stdout == "at last\n")
      }
    }
  }
}
