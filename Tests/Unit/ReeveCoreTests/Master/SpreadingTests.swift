import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Spread placement over all racks") struct SpreadingTests {
  private func array(_ id: String, _ count: Int, cores: Int = 1) -> JobSpec {
    var spec = JobSpec.of(1, id: id, cores: cores)
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: UInt32(count))])]
    return spec
  }

  private func cluster(_ nodes: [Int]) -> LivingCluster {
    var cluster = LivingCluster(racksOf: nodes, .cores(4))
    cluster.order(.policyChange(PolicyChange(placement: .spread)))
    return cluster
  }

  @Test(.slow, arguments: [[2, 1], [1, 2], [1, 1, 1], [3], [1, 1, 1, 1, 1], [8, 1, 1], [40, 2]])
  func `each task gets its own node if there are enough`(_ nodes: [Int]) {
    let all = nodes.reduce(0, +)
    for count in Set([1, 3, all]) where count <= all {
      var cluster = cluster(nodes)
      cluster.start([array("j", count)], for: [.seconds(60)])
      #expect(
        cluster.tasksByNode.values.sorted() == Array(repeating: 1, count: count),
        "\(count) on \(nodes)"
      )
    }
  }

  @Test func `tasks of several jobs and shapes get their own nodes too`() {
    var cluster = cluster([2, 3, 1])
    for i in 0..<3 { cluster.start([array("a\(i)", 1, cores: i + 1)], for: [.seconds(60)]) }
    #expect(cluster.tasksByNode.count == 3)
    cluster.start([array("rest", 3)], for: [.seconds(60)])
    #expect(cluster.tasksByNode.count == 6)
    // The most loaded node uses three cores, the others one or two.
    cluster.start([array("more", 4)], for: [.seconds(60)])
    #expect(cluster.tasksByNode.values.max() == 2)
  }

  @Test func `jobs that are submitted together get their own nodes too`() {
    var cluster = cluster([2, 1, 2])
    cluster.start((1...5).map { array("j\($0)", 1, cores: $0 % 3 + 1) }, for: [.seconds(60)])
    #expect(cluster.tasksByNode.count == 5)
  }

  @Test func `many tasks are spread evenly over nodes`() {
    var cluster = cluster([5, 2, 1])
    cluster.start([array("j", 24)], for: [.seconds(60)])
    #expect(cluster.tasksByNode.values.sorted() == Array(repeating: 3, count: 8))
  }
}

extension LivingCluster {
  /// The number of tasks on each node that has any.
  fileprivate var tasksByNode: [NodeNumber: Int] {
    master.state.active.values.reduce(into: [:]) { $0[$1.node, default: 0] += 1 }
  }
}
