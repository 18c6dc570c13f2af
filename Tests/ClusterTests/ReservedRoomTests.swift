import Foundation
import ReeveAPI
import ReeveFramework
import Testing

extension ClusterTests.ParallelTests {
  /// Tests reservations of racks on real clusters.
  @Suite("Reservations", .timeLimit(.minutes(5))) struct ReservedRoomTests {
    @Test func `tasks in pinned slices run on the nodes of their offers`() async throws {
      try await TemporaryCluster.run(nodes: 3, racks: 1, cpus: 2) { cluster in
        try await Framework.with(cluster.framework("pinned")) { framework in
          try await framework.demand([Demand(resources: Resources(cpus: 2), count: 3, pinned: true)])
          var offers = framework.offers.makeAsyncIterator()
          var nodes: Set<String> = []
          while nodes.count < 3 {
            for offer in try #require(await offers.next()) {
              let node = offer.node
              try #require(!node.isEmpty)
              nodes.insert(node)
              let task = TaskSpec(
                id: "on-\(node)",
                command: ["sh", "-c", #"test "$REEVE_NODE" = "$1""#, "sh", node],
                resources: Resources(cpus: 1)
              )
              try await framework.accept([offer], [task])
            }
          }
          var ended: [String: Reeve_Api_V1_TaskState] = [:]
          var updates = framework.updates.makeAsyncIterator()
          while ended.count < 3 {
            for update in try #require(await updates.next()) where update.hasEnded {
              ended[update.taskID] = update.state
            }
          }
          #expect(Set(ended.values) == [.completed])
        }
      }
    }

    @Test func `a role gets its guarantee from a queue that uses the whole cluster, and no task fails`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2, racks: 1, cpus: 2) { cluster in
        #expect(try await cluster.reeve("roles", "set", "gold", "--guarantee", "cpus=2").status == 0)
        let long = try await cluster.reeve("submit", "--id", "long", "--array", "0-3", "--", "sleep", "600")
        #expect(long.status == 0, "\(long)")
        try await waitUntil("the queue has it all") {
          try await cluster.job("long").running == 4
        }
        var options = cluster.framework("f")
        options.role = "gold"
        try await Framework.with(options) { framework in
          try await framework.demand([Demand(resources: Resources(cpus: 1), count: 2)])
          var offers = framework.offers.makeAsyncIterator()
          var count = 0
          while count < 2 {
            for offer in try #require(await offers.next()) {
              let tasks = (0..<Int(offer.count)).map { i in
                TaskSpec(id: "t\(count + i)", command: ["sleep", "600"], resources: Resources(cpus: 1))
              }
              try await framework.accept([offer], tasks)
              count += Int(offer.count)
            }
          }
          let job = try await cluster.job("long")
          #expect(job.running == 2 && job.pending == 2 && job.failed == 0, "\(job)")
          let roles = try await cluster.reeve("roles", "-o", "jsonl").stdout
          #expect(roles.contains(#""preempted":2"#), "\(roles)")
          try await framework.tearDown()
        }
        // The preempted tasks run again as soon as there are resources.
        try await waitUntil("the queue has it all again") {
          try await cluster.job("long").running == 4
        }
        #expect(try await cluster.reeve("cancel", "long").status == 0)
      }
    }
  }
}
