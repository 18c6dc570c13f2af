import Foundation
import Glibc
import ReeveTestSupport
import Testing

extension ClusterTests {
  @Suite("Rack-scheduler processes", .timeLimit(.minutes(3))) struct RackProcessTests {
    /// Another process takes over the rack of a silent one, and returns it when the silent one is back.
    @Test func `another process serves the rack of one that hangs, and no task runs twice`() async throws {
      try await TemporaryCluster.run(nodes: 2, racks: 2, cpus: 2) { cluster in
        let command = "echo $REEVE_TASK_ID >> \(cluster.directory)/ran; sleep 0.2"
        try await cluster.submit(
          JobFile((0..<400).map { .init(id: "t\($0)", command: command) }),
          id: "four-hundred"
        )
        try await waitUntil("tasks run") { cluster.lines("ran").count >= 40 }
        let hung = try cluster.pid("rack", "rack-0")
        kill(hung, SIGSTOP)
        defer { kill(hung, SIGCONT) }
        try await waitUntil("its rack has gone to the other") {
          cluster.log("rack-1").contains("serving another rack")
        }
        let before = cluster.lines("ran").count
        try await waitUntil("tasks run on") { cluster.lines("ran").count > before + 60 }
        kill(hung, SIGCONT)
        try await waitUntil("it has its rack again") {
          cluster.log("rack-1").contains("session revoked")
        }
        #expect(try await cluster.reeve("wait", "-q", "four-hundred").status == 0)
        let ran = cluster.lines("ran")
        #expect(ran.count == 400 && Set(ran).count == 400)
        #expect(try await cluster.tasks("four-hundred").allSatisfy { $0.attempts == 1 })
      }
    }

    @Test(.long)
    func `after the death of one of four rack processes, its racks start tasks again`() async throws {
      // The racks must move without waiting for the loss of their nodes.
      try await ByHand.with(["--node-timeout", "1h"]) { byHand in
        // The processes differ in the local address on which they listen.
        let racks = try (2..<6).map {
          try byHand.cluster.begin(["rack", "--address", "127.0.0.\($0):0"] + byHand.connection)
        }
        let names = (0..<40).flatMap { ["--rack", "r\($0)"] }
        let agents = try byHand.cluster.begin(
          ["agent", "--virtual", "1000", "--name", "v", "--cpus", "1", "--memory", "1GiB"] + names
            + ["--run-time", "1s", "--data", "\(byHand.data)-nodes"] + byHand.connection
        )
        defer { for process in racks + [agents] { process.endNow() } }
        try await waitUntil("all are up, and racks are spread evenly") {
          let states = try await byHand.rows("nodes", "state")
          guard states.count == 1_000, states.allSatisfy({ $0 == ["up"] }) else { return false }
          return try await byHand.loads() == [10, 10, 10, 10]
        }
        let addresses = try await byHand.rows("racks", "name", "address")
        let orphans = Set(addresses.filter { $0[1].hasPrefix("127.0.0.2:") }.map { $0[0] })
        #expect(orphans.count == 10)
        racks[0].endNow()
        for rack in orphans {
          let sent = try await byHand.reeve(
            ["submit", "--id", "on-\(rack)", "--constraint", "rack=\(rack)", "-q", "--", "x"]
          )
          #expect(sent.status == 0, "\(sent)")
        }
        for rack in orphans { #expect(try await byHand.reeve("wait", "-q", "on-\(rack)").status == 0) }
      }
    }

    @Test func `racks are created for the nodes that name them, and move from a dead process to a live one`()
      async throws
    {
      try await ByHand.with { byHand in
        let racks = try (0..<2).map { _ in try byHand.cluster.begin(["rack"] + byHand.connection) }
        let agents = try ["west", "east", "north"].map { rack in
          try byHand.cluster.begin(
            ["agent", "--name", "in-\(rack)", "--rack", rack, "--data", byHand.data, "--cpus", "1"]
              + byHand.connection
          )
        }
        defer { for process in racks + agents { process.endNow() } }
        try await waitUntil("all are up, each in its rack") {
          let rows = try await byHand.reeve("nodes", "-o", "csv").stdout
          return ["west", "east", "north"].allSatisfy { rows.contains("in-\($0),\($0),up") }
        }
        racks[0].endNow()
        try await waitUntil("they are the other's") {
          let run = try await byHand.reeve("run", "--cpus", "1", "--", "echo", "on")
          #expect(run.stdout == "on\n")
          return racks[1].stderr.split(separator: "\n").count { $0.contains("serving another rack") } == 3
        }
      }
    }
  }
}
