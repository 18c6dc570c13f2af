import Foundation
import Glibc
import Testing

extension ClusterTests {
  /// Moves racks between processes, and nodes between racks.
  @Suite("Moves of racks and nodes", .timeLimit(.minutes(4))) struct RackMoveTests {
    @Test func `forty racks are spread over four processes, and move if one process dies`() async throws {
      // The racks must move without waiting for the loss of their nodes.
      try await ByHand.with(["--node-timeout", "1h"]) { byHand in
        let racks = (0..<40).map { "r\($0)" }
        // Each process has its own address, so that the test can tell them apart.
        func begin(_ i: Int) throws -> Program {
          try byHand.cluster.begin(["rack", "--address", "127.0.0.\(i + 2):0"] + byHand.connection)
        }
        var processes = [try begin(0)]
        defer { for process in processes { process.endNow() } }
        let nodes = try byHand.cluster.begin(
          [
            "agent", "--virtual", "120", "--name", "v", "--cpus", "8", "--memory", "8GiB", "--run-time",
            "10ms",
          ]
            + ["--data", "\(byHand.data)-nodes"] + racks.flatMap { ["--rack", $0] } + byHand.connection
        )
        defer { nodes.endNow() }
        try await waitUntil("the only process schedules all") {
          try await byHand.loads() == [40]
        }
        for i in 1..<4 { processes.append(try begin(i)) }
        try await waitUntil("each has its part") {
          try await byHand.loads() == [10, 10, 10, 10]
        }
        let before = try await byHand.rows("racks", "name", "address")
        let orphans = before.filter { $0[1].hasPrefix("127.0.0.4:") }.map { $0[0] }
        #expect(orphans.count == 10)
        processes[2].endNow()
        // Submits a task to each rack without a scheduler.
        for rack in orphans {
          let sent = try await byHand.reeve(
            ["submit", "--id", "on-\(rack)", "--constraint", "rack=\(rack)", "--", "true"]
          )
          #expect(sent.status == 0, "\(sent)")
        }
        for rack in orphans { #expect(try await byHand.reeve("wait", "-q", "on-\(rack)").status == 0) }
        try await waitUntil("the others have its racks") {
          try await byHand.loads() == [13, 13, 14]
        }
      }
    }

    @Test func `tasks survive the move of their node to another rack, and of that rack to another process`()
      async throws
    {
      try await ByHand.with { byHand in
        var processes: [Program] = []
        defer { for process in processes { process.endNow() } }
        for _ in 0..<2 { processes.append(try byHand.cluster.begin(["rack"] + byHand.connection)) }
        for (name, rack) in [("n1", "west"), ("n2", "east")] {
          processes.append(
            try byHand.cluster.begin(
              ["agent", "--name", name, "--rack", rack, "--data", "\(byHand.data)-\(name)", "--cpus", "2"]
                + byHand.connection
            )
          )
        }
        try await waitUntil("both are up") {
          try await byHand.rows("nodes", "state") == [["up"], ["up"]]
        }
        let file = "\(byHand.cluster.directory)/go"
        let script = "echo x >> \(byHand.cluster.directory)/ran; while [ ! -e \(file) ]; do sleep 0.1; done"
        let sent = try await byHand.reeve(
          ["submit", "--id", "stays", "--array", "0-1", "--constraint", "node=n1", "--", "sh", "-c", script]
        )
        #expect(sent.status == 0, "\(sent)")
        try await waitUntil("both run") { byHand.cluster.lines("ran").count == 2 }

        let moved = try await byHand.reeve("nodes", "move", "n1", "--rack", "east")
        #expect(moved.stdout == "moved 1 node to rack east\n", "\(moved)")
        try await waitUntil("it is there") {
          try await byHand.rows("nodes", "name", "rack", "state", "running")
            == [["n1", "east", "up", "2"], ["n2", "east", "up", "0"]]
        }
        let here = try await byHand.rows("racks", "name", "address").first { $0[0] == "east" }?[1]
        let all = Set(try await byHand.rows("racks", "address").map { $0[0] })
        if let other = all.first(where: { $0 != here }) {
          let given = try await byHand.reeve("racks", "move", "east", other)
          #expect(given.stdout == "moving rack east to \(other)\n", "\(given)")
          try await waitUntil("it is scheduled there") {
            try await byHand.rows("racks", "name", "state", "address").contains(["east", "connected", other])
          }
        }
        let refused = try await byHand.reeve("racks", "move", "east", "127.0.0.1:1")
        #expect(refused.status == 4 && refused.stderr.contains("127.0.0.1:1"), "\(refused)")
        let unknown = try await byHand.reeve("nodes", "move", "n1", "n3", "--rack", "east")
        #expect(unknown.status == 4 && unknown.stderr.contains("\" not found"), "\(unknown)")

        // The rack also gets new tasks.
        let more = try await byHand.reeve(
          ["run", "--constraint", "rack=east", "--constraint", "node=n2", "--", "echo", "on"]
        )
        #expect(more.stdout == "on\n", "\(more)")
        _ = try byHand.cluster.write("", to: "go")
        #expect(try await byHand.reeve("wait", "-q", "stays").status == 0)
        #expect(byHand.cluster.lines("ran").count == 2, "nothing ran twice")
        let shown = try await byHand.reeve("ps", "stays", "-o", "csv").stdout
        #expect(
          shown.split(whereSeparator: \.isNewline).count { $0.contains(",completed,") } == 2,
          "\(shown)"
        )
      }
    }
  }
}
