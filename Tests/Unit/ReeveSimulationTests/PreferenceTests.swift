import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Preferred nodes") struct PreferenceTests {
  /// Runs tasks of 100 seconds on three racks of two nodes, while other tasks keep some nodes busy.
  /// - Returns: the node and the second of each start.
  private func starts(
    preferring rule: String,
    count: Int = 1,
    nodes: Int = 1,
    busy: [Int] = [],
    for seconds: Int64 = 60
  ) throws -> [Int: Int] {
    let cluster = VirtualCluster(try (NodeBlueprint(cpus: 1) * 6).inRacks(3), policy: .ofNewCluster)
    for node in busy {
      var other = TaskTemplate.sleeping(.seconds(seconds))
      other.constraints = [AttributeConstraint("node", in: ["node-\(node)"])]
      cluster.submit(JobSpec("other-\(node)", of: other))
    }
    cluster.run(for: .milliseconds(100))
    var task = TaskTemplate.sleeping(.seconds(100))
    task.preferences = [try AttributeConstraint(parsing: rule, field: "")]
    task.nodes = nodes
    cluster.submit(JobSpec("near", count: count, of: task))
    cluster.run(for: .seconds(10))
    return cluster.attempts.dropFirst(busy.count).reduce(into: [:]) { $0[$1.node] = Int($1.start.seconds) }
  }

  @Test func `a task takes its node, then its rack, then any node`() throws {
    #expect(try starts(preferring: "node=node-5") == [5: 0])
    #expect(try starts(preferring: "node=node-5", busy: [5], for: 2) == [5: 2])
    #expect(try starts(preferring: "node=node-5", busy: [5]) == [4: 3])
    #expect(try starts(preferring: "node=node-5", busy: [4, 5]) == [0: 3])
  }

  @Test func `a task doesn't wait for a node that doesn't exist`() throws {
    #expect(try starts(preferring: "node=other") == [0: 0])
    #expect(try starts(preferring: "node=other,node-3") == [3: 0])
  }

  @Test func `many tasks wait once, and for the whole time`() throws {
    #expect(try starts(preferring: "rack=rack-1", count: 50) == [2: 0, 3: 0, 0: 3, 1: 3, 4: 3, 5: 3])
  }

  @Test func `tasks of an array pass one that waits`() throws {
    #expect(try starts(preferring: "node=node-%{index}", count: 3, busy: [0], for: 2) == [0: 2, 1: 0, 2: 0])
  }

  @Test func `a gang waits only if it has enough preferred nodes`() throws {
    #expect(try starts(preferring: "node=node-1,node-5", nodes: 2) == [1: 0, 5: 0])
    #expect(try starts(preferring: "node=node-1,node-5", nodes: 2, busy: [5], for: 2) == [1: 2, 5: 2])
    #expect(try starts(preferring: "node=node-3,node-5", nodes: 2, busy: [5]) == [2: 3, 3: 3])
    #expect(try starts(preferring: "node=node-5", nodes: 2) == [4: 0, 5: 0])
  }

  @Test(.slow) func `tasks with three nodes each start on them, and keep the CPUs busy`() throws {
    var workload = BlockWorkload(blocks: 2_000)
    workload.nodes = 25
    workload.replicas = 3
    workload.usesPreferences = true
    let result = try workload.run(racks: 4, policy: .ofNewCluster)
    #expect(result["node_local"] >= 0.95 && result["busy_while_waiting"] >= 0.9)
  }
}
