import ReeveModel

// Checks whether a cluster has enough nodes for a gang.
extension AllocatorView {
  /// The reason why a gang can never start, although a member would fit. `nil`: it can, or that is unknown.
  func lacksNodes(for shape: Shape, field: String) -> Refusal? {
    let registry = cluster.state.registry
    let table = cluster.state.pools.table
    guard !table.isEmpty || registry.racks.contains(where: { $0.nodeCount > 0 }) else { return nil }
    let count = attainableNodeCount(for: shape)
    guard count < shape.nodes else { return nil }
    var spread = shape
    spread.sameRack = false
    let isRackTooSmall = attainableNodeCount(for: spread) >= shape.nodes
    let owner = shape.sameRack ? "the best rack" : "the cluster"
    let hasPools = table.canRun(spread)
    let poolHint =
      isRackTooSmall ? ", or use a pool with --rack in its agentArguments" : ", or raise a pool's maximum"
    return Refusal(
      .noMatchingNode,
      field: "\(field).nodes",
      "the task needs \(shape.nodesText), but \(owner) \(hasPools ? "can have" : "has") only \(count) suitable "
        + (count == 1 ? "node" : "nodes"),
      hint: (isRackTooSmall ? "leave out --same-rack" : "lower --nodes") + (hasPools ? poolHint : "")
    )
  }

  /// The most suitable nodes that a gang can get, with new machines of one pool. Unheard nodes count.
  ///
  /// The count stops when it is enough.
  private func attainableNodeCount(for shape: Shape) -> Int {
    let registry = cluster.state.registry
    let table = cluster.state.pools.table
    var namesByDomain: [String: Set<String>] = [:]
    for (index, node) in registry.nodes.enumerated() where !node.isForgotten {
      let rack = registry[node.rack].name
      if let status = cluster.racks[node.rack].nodes[NodeNumber(UInt32(index) + 1)], status.total != .zero,
        !status.isLargeEnough(for: shape) || !shape.constraints.areMet(by: status.attributes(in: rack))
      {
        continue
      }
      let domain = shape.sameRack ? rack : ""
      namesByDomain[domain, default: []].insert(node.name)
      if namesByDomain[domain]?.count == shape.nodes { return shape.nodes }
    }
    let withPools = table.pools(thatCanRun: shape).map { pool in
      let names = namesByDomain[shape.sameRack ? pool.rack ?? "" : ""] ?? []
      return names.subtracting(table.machines(of: pool.name).map(\.node)).count + pool.machinesMax
    }
    return (namesByDomain.values.map(\.count) + withPools).max() ?? 0
  }

  /// Whether a pool could add the nodes that a gang lacks.
  func hasPool(forGang shape: Shape) -> Bool {
    cluster.state.pools.table.canRun(shape) && attainableNodeCount(for: shape) >= shape.nodes
  }
}

extension Shape {
  /// The shape on one node.
  var ofMember: Shape {
    var member = self
    member.nodes = 1
    member.sameRack = false
    return member
  }

  /// The nodes as part of a sentence.
  var nodesText: String { nodes == 1 ? "1 node" : "\(nodes) nodes\(sameRack ? " in one rack" : "")" }

  /// The number of nodes that a gang can use together, of some in each rack.
  func usableCount(of countsByRack: [Int]) -> Int {
    sameRack ? countsByRack.max() ?? 0 : countsByRack.reduce(0, +)
  }
}
