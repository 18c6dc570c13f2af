import ReeveModel

extension TaskTemplate {
  /// The shape of a task that has grown to its `memoryMax`.
  var grownShape: Shape {
    var grown = shape
    grown.resources.memory = memoryMax ?? grown.resources.memory
    return grown
  }
}

// The parts of a request that depend on the nodes and pools.
extension Cluster {
  /// Gives scripts for Slurm the nodes of their partition, and exclusive tasks the GPUs of their node.
  /// - Returns: Warnings for the user.
  func complete(_ spec: inout JobSpec) throws(Refusal) -> [Refusal] {
    var partitions: [String: AttributeConstraint] = [:]
    var gpus: [Shape: ClosedRange<Int64>] = [:]
    var warnings: [Refusal] = []
    for i in spec.templates.indices {
      if let name = spec.templates[i][slurm: .partition] {
        let constraint = if let known = partitions[name] { known } else { try constraint(forPartition: name) }
        partitions[name] = constraint
        if !constraint.values.isEmpty {
          spec.templates[i].constraints = (spec.templates[i].constraints + [constraint]).normalised
        }
      }
      guard spec.templates[i].placement.isExclusive else { continue }
      let shape = spec.templates[i].grownShape
      let counts = if let known = gpus[shape] { known } else { try gpuCounts(ofNodesFor: shape) }
      gpus[shape] = counts
      guard counts.lowerBound > 0 else { continue }
      var change = ResourceChange()
      change.gpuMillis = 1_000 * counts.lowerBound
      spec.templates[i] = spec.templates[i].resized(by: change)
      guard counts.count > 1 else { continue }
      let problem =
        "an exclusive task gets \(Amounts.count(Int(counts.lowerBound), "GPU")), although some nodes have more"
      warnings = [
        Refusal(.invalid, field: "exclusive", problem, hint: "request more GPUs to get such a node")
      ]
    }
    return warnings
  }

  /// The fewest and the most GPUs among the nodes and pools that suit a shape. A task can rely only on the fewest.
  private func gpuCounts(ofNodesFor shape: Shape) throws(Refusal) -> ClosedRange<Int64> {
    try checkNodesAreKnown(field: "exclusive")
    let nodes = NodeFeasibility(of: self).nodes(meeting: shape.constraints).filter {
      $0.isLargeEnough(for: shape)
    }
    let pools = state.pools.table.pools(thatCanRun: shape)
    // The missing nodes may have no GPUs.
    guard nodes.count >= shape.nodes || !pools.isEmpty else { return 0...0 }
    let units = nodes.map(\.units) + pools.map(\.units)
    let counts = units.map { $0[CustomResourceAmount.gpuName]?.count ?? 0 }
    return (counts.min() ?? 0)...(counts.max() ?? 0)
  }

  /// The constraint for a list of partitions. It has no values if the job can run on all nodes.
  ///
  /// The default partition has all nodes, unless some name it. A cluster without partitions accepts each name, so
  /// that scripts from other sites run. Lost nodes count, or else a job could leave a partition that is down.
  func constraint(forPartition list: String) throws(Refusal) -> AttributeConstraint {
    let names = list.split(separator: ",").map { String($0) }
    let known = partitionNames
    let unknown = names.filter { !known.contains($0) }
    guard let first = unknown.first(where: { $0 != SlurmVariable.defaultPartition }) else {
      return AttributeConstraint(AttributeConstraint.partitionAttribute, in: unknown.isEmpty ? names : [])
    }
    try checkNodesAreKnown(field: "partition")
    guard !known.isEmpty else { return AttributeConstraint(AttributeConstraint.partitionAttribute, in: []) }
    var nodes = NodeFeasibility(of: self)
    guard nodes.haveAllReported || state.registry.nodes.isEmpty else {
      return AttributeConstraint(AttributeConstraint.partitionAttribute, in: names)
    }
    let choices = known.union([SlurmVariable.defaultPartition]).sorted().joined(separator: ", ")
    throw Refusal(
      .invalid,
      field: "partition",
      "invalid partition specified: \(first)",
      hint: "use one of: \(choices)"
    )
  }

  /// Lets the client repeat its call if no rack has reported to a new leader yet.
  private func checkNodesAreKnown(field: String) throws(Refusal) {
    if state.registry.populations.contains(where: { $0 > 0 }), racks.rows.allSatisfy(\.nodes.isEmpty) {
      throw Refusal(.unavailable, field: field, "the master doesn't know its nodes yet", hint: "try again")
    }
  }

  private var partitionNames: Set<String> {
    var names: Set<String> = []
    func add(_ attributes: [TaskTemplate.Variable]) {
      for attribute in attributes where attribute.name == AttributeConstraint.partitionAttribute {
        names.insert(attribute.value)
      }
    }
    for pool in state.pools.table.records where !pool.isRemoved { add(pool.pool.attributes) }
    for rack in racks.rows { for node in rack.nodes.values { add(node.attributes) } }
    return names
  }
}
