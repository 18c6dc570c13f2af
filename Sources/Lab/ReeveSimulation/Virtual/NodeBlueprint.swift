package import ReeveModel

/// A node of a `VirtualCluster`. The node with index 3 has the name `node-3`.
package struct NodeBlueprint: Hashable, Sendable {
  package var resources: Resources
  package var units: [CustomResourceAmount]
  package var attributes: [TaskTemplate.Variable]
  /// The index of the rack. The rack with index 2 has the name `rack-2`.
  package var rack: Int
  /// The files that the node has at the start.
  package var files: [DataItem] = []

  package init(
    _ resources: Resources,
    units: [CustomResourceAmount] = [],
    attributes: [TaskTemplate.Variable] = [],
    rack: Int = 0
  ) {
    self.resources = resources
    self.units = units
    self.attributes = attributes
    self.rack = rack
  }

  /// Creates a node with 4 GiB of memory per CPU.
  package init(cpus: Int, gpus: Int = 0, rack: Int = 0) {
    self.init(
      Resources(
        cpuMillis: Int64(cpus) * 1_000,
        memory: min(Int64(cpus) << 32, Limits.nodeAmounts.upperBound)
      ),
      units: .gpus(millis: Int64(gpus) * 1_000),
      rack: rack
    )
  }

  package static func * (node: NodeBlueprint, count: Int) -> [NodeBlueprint] {
    Array(repeating: node, count: count)
  }
}

extension [NodeBlueprint] {
  package var total: ResourceSet { reduce(.zero) { $0 + ResourceSet($1.resources, $1.units) } }

  /// Divides the nodes evenly between racks. Neighbours in the list share a rack.
  package func inRacks(_ racks: Int) throws(Refusal) -> [NodeBlueprint] {
    guard racks >= 1, racks <= count else {
      throw Refusal(
        .invalid,
        field: "racks",
        "\(count) nodes can't fill \(racks) racks",
        hint: "use 1 to \(count) racks"
      )
    }
    var nodes = self
    for i in indices { nodes[i].rack = i * racks / count }
    return nodes
  }
}

extension [CustomResourceAmount] {
  /// Whole GPUs or a fraction of one, in thousandths. 0: none.
  package static func gpus(millis: Int64) -> Self {
    millis > 0 ? [CustomResourceAmount(gpuMillis: millis)] : []
  }
}
