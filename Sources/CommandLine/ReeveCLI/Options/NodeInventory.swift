import ReeveAPI
import ReeveModel

/// The sizes of a cluster's nodes, and of the machines that its pools can start.
struct NodeInventory: Sendable {
  private let nodes: [Reeve_Api_V1_Node]
  private let pools: [Reeve_Api_V1_PoolSpec]

  init(_ nodes: [Reeve_Api_V1_Node], _ pools: [Reeve_Api_V1_Pool]) {
    self.nodes = nodes.filter { $0.state != .lost }
    self.pools = pools.filter { !$0.removed }.map(\.spec)
  }

  /// Whether enough nodes, or enough machines of one pool, would suit the task if they were empty.
  func canHold(_ task: TaskTemplate) -> Bool {
    let groups = Dictionary(grouping: nodes.filter { $0.suits(task) }) { task.sameRack ? $0.rack : "" }
    if groups.values.contains(where: { $0.count >= task.nodes }) { return true }
    return pools.contains { pool in
      var machine = Reeve_Api_V1_Node()
      (machine.total, machine.customResources) = (pool.resources, pool.customResources)
      machine.attributes = pool.attributes.merging(["pool": pool.name]) { $1 }
      return pool.maxMachines >= task.nodes && machine.suits(task)
    }
  }
}

extension Reeve_Api_V1_Node {
  /// The disk and the time left aren't compared, because more nodes wouldn't lower these needs.
  fileprivate func suits(_ task: TaskTemplate) -> Bool {
    guard (total.cpus * 1_000).rounded() >= Double(task.resources.cpuMillis),
      total.memoryBytes >= task.resources.memory,
      task.placement.units.allSatisfy({ customResources[$0.name, default: 0] >= $0.count })
    else { return false }
    return task.constraints.allSatisfy { rule in
      let text = ["node": name, "rack": rack][rule.attribute] ?? attributes[rule.attribute] ?? ""
      let isListed = text.split(separator: ",").contains { rule.values.contains(String($0)) }
      return rule.isAboutTimeLeft || isListed != rule.isNegated
    }
  }
}
