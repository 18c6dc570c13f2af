import ReeveModel

// Checks at submission whether a node or a pool could run a task.
extension MasterCore {
  /// Whether a job has time limits, and the cluster has nodes or pools that end at a known time.
  func needsTimeLeft(_ spec: JobSpec) -> Bool {
    guard spec.templates.contains(where: { $0.timeLimit != nil }) else { return false }
    return cluster.state.pools.table.records.contains { $0.pool.lifetime != nil }
      || cluster.racks.rows.indices.contains { !cluster.racks.rows[$0].expiringNodes.isEmpty }
  }

  /// Checks a shape against the nodes and the pools. If there are no nodes, the pools alone decide.
  func neverFits(_ shape: Shape, field: String, _ nodes: inout NodeFeasibility) -> Refusal? {
    guard shape.nodes == 1 else {
      return neverFits(shape.ofMember, field: field, &nodes)
        ?? (shape.nodes > 1 ? allocation.lacksNodes(for: shape, field: field) : nil)
    }
    let table = cluster.state.pools.table
    if table.canRun(shape) { return nil }
    var refusal: Refusal
    if table.isEmpty || cluster.state.registry.racks.contains(where: { $0.nodeCount > 0 }) {
      guard let nodeRefusal = nodes.neverFits(shape, field: field) else { return nil }
      refusal = nodeRefusal
      if !table.isEmpty { refusal.message += ", and no pool has such machines" }
    } else {
      refusal = noPoolOffers(shape, field: field)
    }
    let sizes = table.pools(thatCanRun: Shape(.zero, shape.constraints))
    if let largest = sizes.max(by: { $0.resources.cpuMillis < $1.resources.cpuMillis }) {
      refusal.message += " (pool \(largest.name.quoted) has \(largest.resources.words))"
    }
    guard let neededTime = shape.constraints.first(where: \.isAboutTimeLeft)?.values.first else {
      return refusal
    }
    let timeless = shape.withoutTimeLeft
    if let other = neverFits(timeless, field: field, &nodes) { return other }
    let longest = table.pools(thatCanRun: timeless).compactMap(\.lifetime).max()
    let offer = longest.map { ", and new machines have \(Quantity.text(NodeLifetime.workTime(of: $0)))" }
    return Refusal(
      .noMatchingNode,
      field: field,
      "the task needs \(neededTime), but no node has that much time left\(offer ?? "")",
      hint: "lower --time, or let a task with checkpoints start with less, as in --constraint time-left=10m"
    )
  }

  private func noPoolOffers(_ shape: Shape, field: String) -> Refusal {
    let units = shape.placement.units.map { ", \($0.words)" }.joined()
    let constraints = shape.constraints.isEmpty ? "" : " on a node with \(shape.constraints.words)"
    let isMet = cluster.state.pools.table.canRun(Shape(.zero, shape.constraints))
    return Refusal(
      isMet ? .exceedsLargestNode : .noMatchingNode,
      field: field,
      "the cluster has no nodes, and no pool offers \(shape.resources.words)\(units)\(constraints)",
      hint: "list the pools with `reeve pools`"
    )
  }

  /// The reason to reject a task that a pool could run if it listed the attribute for its container.
  /// - Returns: `nil` if the pools lack more than that.
  func poolLacks(_ constraint: AttributeConstraint, of shape: Shape, field: String) -> Refusal? {
    var unconstrainedShape = shape
    unconstrainedShape.constraints.removeAll { $0 == constraint }
    guard let pool = cluster.state.pools.table.pools(thatCanRun: unconstrainedShape).first else { return nil }
    return Refusal(
      .noMatchingNode,
      field: field,
      "no node can run the container, and pool \(pool.name.quoted) lacks the attribute \(constraint.text)",
      hint: "if its machines have such a driver, ask an operator to add this attribute to the pool"
    )
  }
}
