import ReeveModel

extension NodeFeasibility {
  /// The reason why no node has a shape's custom resources. `nil`: a node has them, or not all nodes have
  /// reported yet.
  mutating func neverHasUnits(_ shape: Shape, field: String) -> Refusal? {
    guard !shape.placement.units.isEmpty, haveAllReported else { return nil }
    let nodes = nodes(meeting: shape.constraints)
    guard !nodes.isEmpty, !nodes.contains(where: { shape.placement.units.fits(in: $0.units) }) else {
      return nil
    }
    let nodesPhrase = shape.constraints.isEmpty ? "node" : "node with \(shape.constraints.words)"
    for unit in shape.placement.units {
      let largestCount = nodes.compactMap { $0.units[unit.name]?.count }.max()
      let field = "\(field).resources.\(unit.name)"
      guard let largestCount else { return unknown(unit, nodesPhrase, nodes, field: field) }
      guard unit.count > largestCount else { continue }
      return Refusal(
        .exceedsLargestNode,
        field: field,
        "requested \(unit.words), but no \(nodesPhrase) has more than \(largestCount)",
        hint: "request at most \(largestCount), or list the nodes with `reeve nodes -o wide`"
      )
    }
    return Refusal(
      .exceedsLargestNode,
      field: "\(field).resources",
      "no \(nodesPhrase) has all of these together: \(shape.placement.units.words)",
      hint: "list the nodes with `reeve nodes -o wide`"
    )
  }

  private func unknown(
    _ unit: CustomResourceAmount,
    _ nodesPhrase: String,
    _ nodes: [NodeStatus],
    field: String
  )
    -> Refusal
  {
    let names = Set(nodes.flatMap { $0.units.map(\.name) }).sorted()
    let nameList = names.prefix(10).map(\.quoted).joined(separator: ", ")
    let hint =
      names.isEmpty
      ? "offer it with `reeve agent --resource \(unit.name)=\(unit.count)`"
      : nearest(to: unit.name, among: names).map { "use \($0.quoted) if you meant that" }
        ?? "use one of: \(nameList)"
    return Refusal(
      .noMatchingNode,
      field: field,
      "no \(nodesPhrase) has the resource \(unit.name.quoted)",
      hint: hint
    )
  }
}

extension Cluster {
  /// Names the first resource of a job that no node or pool has. Only jobs that may wait for nodes get this far.
  func unitWarnings(for spec: JobSpec) -> [Refusal] {
    guard spec.mayWaitForNodes else { return [] }
    let absent = spec.templates.flatMap { $0.placement.units.map(\.name) }.filter { total[$0] == 0 }
    guard !absent.isEmpty else { return [] }
    let ofNodes = racks.rows.flatMap { $0.nodes.values.flatMap(\.units) }
    let known = Set((ofNodes + state.pools.table.records.flatMap(\.pool.units)).map(\.name))
    guard let name = absent.first(where: { !known.contains($0) }) else { return [] }
    return [.unknownResource(name, known: known, field: "resources")]
  }
}
