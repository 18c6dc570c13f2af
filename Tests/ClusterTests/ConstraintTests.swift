import ReeveAPI
import ReeveFramework
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Constraints", .timeLimit(.minutes(3))) struct ConstraintTests {
    @Test func `tasks and frameworks run only on nodes that meet their constraints`() async throws {
      let zones = ["--attribute", "zone=a,b", "--attribute", "disk=ssd"]
      try await TemporaryCluster.run(nodes: 4, racks: 2, virtual: zones) { cluster in
        let nodes = try await cluster.reeve("nodes", "-o", "jsonl").stdout
        #expect(nodes.contains(#""name":"node-0002","rack":"rack-1","state":"up""#), "\(nodes)")
        #expect(nodes.contains(#""attributes":{"disk":"ssd","zone":"b"}"#), "\(nodes)")
        #expect(
          try await cluster.reeve("nodes", "-o", "wide").stdout.contains("disk=ssd,zone=a")
        )

        let asked = [
          "--constraint", "zone=b", "--constraint", "disk!=hdd", "--constraint", "node!=node-0004",
        ]
        let job = ["submit", "--id", "b", "--array", "0-19", "--wait"] + asked + ["--", "x"]
        #expect(try await cluster.reeve(job).status == 0)
        #expect(Set(try await cluster.tasks("b").map(\.node)) == ["node-0002"])

        let none = try await cluster.reeve("submit", "--json", "--constraint", "zone=c", "--", "x")
        let refusal = try none.error()
        #expect(none.status == 3 && refusal.code == "no-matching-node", "\(none)")
        #expect(
          refusal.field == "tasks[0].constraints" && refusal.message.contains(#"known values: "a", "b""#)
        )
        let later = ["submit", "--id", "later", "--constraint", "zone=c", "--allow-pending", "-q", "--", "x"]
        #expect(try await cluster.reeve(later).status == 0)
        let why = try await cluster.reeve("explain", "later").stdout
        #expect(why.contains("later/x is pending: constraints"), "\(why)")

        // One of the two nodes is enough, because its slots may be free again before the next offer.
        let zoneA: Set = ["node-0001", "node-0003"]
        #expect(try await nodesOfFramework(in: cluster).isSubset(of: zoneA))
      }
    }

    /// The nodes of ten tasks from a framework that requires zone a.
    private func nodesOfFramework(in cluster: TemporaryCluster) async throws -> Set<String> {
      try await Framework.with(cluster.framework("zoned")) { framework in
        let demand = Demand(
          resources: Resources(cpus: 1),
          count: 10,
          constraints: [Constraint("zone", in: ["a"]), Constraint("disk", notIn: ["hdd"])]
        )
        try await framework.demand([demand])
        var accepted = 0
        for await offers in framework.offers where accepted < 10 {
          for offer in offers {
            let tasks = (0..<Int(offer.count)).map { i in
              TaskSpec(id: "t\(accepted + i)", command: ["x"], resources: offer.resources)
            }
            try await framework.accept([offer], tasks)
            accepted += tasks.count
          }
          if accepted == 10 { break }
        }
        var nodes: [String: String] = [:]
        for await updates in framework.updates {
          for update in updates where update.state == .completed { nodes[update.taskID] = update.node }
          if nodes.count == 10 { break }
        }
        return Set(nodes.values)
      }
    }
  }
}
