import ReeveModel

/// Checks whether a shape fits on any node when it is empty.
struct NodeFeasibility: Sendable {
  private let racks: RackSessions
  private let offeredNodes: OfferedNodes
  private let registry: NodeRegistry
  /// The total resources of the nodes that meet some constraints. Shapes of a job often have the same ones.
  private var totals: [[AttributeConstraint]: [Resources]] = [:]

  init(of cluster: Cluster) {
    racks = cluster.racks
    offeredNodes = cluster.nodes
    registry = cluster.state.registry
  }

  /// The reason why a shape fits on no empty node. `nil`: it fits, or not all nodes have reported yet.
  mutating func neverFits(_ shape: Shape, field: String) -> Refusal? {
    guard !offeredNodes.hasNode(largeEnoughFor: shape) else { return nil }
    if let refusal = neverHasUnits(shape, field: field) { return refusal }
    // Offers have only the disk space that is free now. A task can wait for more.
    if shape.resources.disk > 0, totals(of: shape.constraints).contains(where: shape.resources.fits) {
      return nil
    }
    guard !shape.constraints.isEmpty else {
      // Racks that haven't reported their nodes yet may have the largest ones.
      let isUnknown = zip(registry.populations, racks.rows).contains { $0 > 0 && !$1.hasOffered }
      return isUnknown ? nil : Self.neverFits(shape, Array(offeredNodes.sizes), field: field)
    }
    guard haveAllReported else { return nil }
    if let refusal = unmet(shape.constraints, field: "\(field).constraints") { return refusal }
    let matching = totals(of: shape.constraints)
    // Nodes that the rack scheduler hasn't heard yet may be large enough.
    return matching.contains(.zero) ? nil : Self.neverFits(shape, matching, field: field)
  }

  private static func neverFits(_ shape: Shape, _ totals: [Resources], field: String) -> Refusal? {
    guard !totals.isEmpty, !totals.contains(where: { shape.resources.fits(in: $0) }) else { return nil }
    return LargestNode(of: totals).refusal(of: shape.resources, on: shape.constraints, field: field)
  }

  /// Whether there are nodes, and all expected ones have reported to this leader.
  private(set) lazy var haveAllReported: Bool = {
    var hasAnyNode = false
    for (i, node) in registry.nodes.enumerated() where !node.isForgotten && !node.isLostForGood {
      let reportedStatus = racks[node.rack].nodes[NodeNumber(UInt32(i) + 1)]
      guard let reportedStatus, reportedStatus.state != .unknown else { return false }
      hasAnyNode = true
    }
    return hasAnyNode
  }()

  func nodes(meeting constraints: [AttributeConstraint]) -> [NodeStatus] {
    zip(registry.racks, racks.rows).flatMap { rack, row in
      row.nodes.values.filter { constraints.areMet(by: $0.attributes(in: rack.name)) }
    }
  }

  mutating func totals(of constraints: [AttributeConstraint]) -> [Resources] {
    if let cachedTotals = totals[constraints] { return cachedTotals }
    var nodeTotals: Set<Resources> = []
    for (rack, row) in zip(registry.racks, racks.rows) {
      for node in row.nodes.values where constraints.areMet(by: node.attributes(in: rack.name)) {
        nodeTotals.insert(node.total)
      }
    }
    totals[constraints] = Array(nodeTotals)
    return Array(nodeTotals)
  }

  /// The first constraint that no node meets, with the values that exist. `nil`: a node meets all
  /// constraints, even if it is lost.
  mutating func unmet(_ constraints: [AttributeConstraint], field: String) -> Refusal? {
    guard totals(of: constraints).isEmpty else { return nil }
    let nodes = zip(registry.racks, racks.rows).flatMap { rack, row in
      row.nodes.values.map { $0.attributes(in: rack.name) }
    }
    let listHint = "list the nodes with `reeve nodes -o wide`"
    guard let first = constraints.first(where: { !nodes.contains(where: $0.isMet) }) else {
      return Refusal(
        .noMatchingNode,
        field: field,
        "no node matches all of these together: \(constraints.words)",
        hint: listHint
      )
    }
    let values = Set(nodes.flatMap { $0.values(of: first.attribute) }).sorted()
    let availableText =
      values.isEmpty
      ? "known attributes: \(Self.list(Set(nodes.flatMap(\.names)).sorted()))"
      : "known values: \(Self.list(values))"
    return Refusal(
      .noMatchingNode,
      field: field,
      "no node matches \(first.text.quoted) (\(availableText))",
      hint: listHint
    )
  }

  static func list(_ words: [String]) -> String {
    let overflowText = words.count > 10 ? " and \(words.count - 10) more" : ""
    return words.prefix(10).map(\.quoted).joined(separator: ", ") + overflowText
  }
}

extension NodeStatus {
  /// Whether the node is large enough for a shape when it is empty.
  func isLargeEnough(for shape: Shape) -> Bool {
    shape.resources.fits(in: total) && shape.placement.units.fits(in: units)
  }

  /// The attributes that constraints are compared with.
  func attributes(in rack: String) -> NodeAttributes {
    NodeAttributes(node: name, rack: rack, reported: attributes)
  }
}
