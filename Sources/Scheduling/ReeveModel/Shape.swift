/// The resources, constraints and placement that a task requests. The queue groups tasks by shape.
package struct Shape: Hashable, Sendable {
  package var resources: Resources
  /// Constraints that a node must all meet. Sorted, without repeats.
  package var constraints: [AttributeConstraint]
  package var placement: PlacementRequest
  /// The number of nodes. The other fields apply to each of them. Above 1, the task is a gang.
  package var nodes: Int
  /// Whether all nodes must be in one rack.
  package var sameRack: Bool

  package init(
    _ resources: Resources,
    _ constraints: [AttributeConstraint] = [],
    _ placement: PlacementRequest = .none,
    nodes: Int = 1,
    sameRack: Bool = false
  ) {
    self.resources = resources
    self.constraints = constraints
    self.placement = placement
    self.nodes = nodes
    self.sameRack = sameRack && nodes > 1
  }

  /// The resources that count towards shares, on all nodes together.
  package var amounts: ResourceSet {
    let amounts = ResourceSet(resources, placement.units)
    return isGang ? amounts * nodes : amounts
  }

  package var isGang: Bool { nodes > 1 }

  /// The shape for which a node is also suitable if it refuses the task's user at present.
  package var ignoringBars: Shape {
    var shape = self
    shape.constraints.removeAll { $0.attribute == NodeBar.attribute }
    return shape
  }
}

extension TaskTemplate {
  package var shape: Shape { Shape(resources, nodeConstraints, placement, nodes: nodes, sameRack: sameRack) }
}
