/// The resources, constraints and placement that a task requests. The queue groups tasks by shape.
package struct Shape: Hashable, Sendable {
  package var resources: Resources
  /// Constraints that a node must all meet. Sorted, without repeats.
  package var constraints: [AttributeConstraint]
  package var placement: PlacementRequest

  package init(
    _ resources: Resources,
    _ constraints: [AttributeConstraint] = [],
    _ placement: PlacementRequest = .none
  ) {
    self.resources = resources
    self.constraints = constraints
    self.placement = placement
  }

  /// The resources that count towards shares.
  package var amounts: ResourceSet { ResourceSet(resources, placement.units) }
}

extension TaskTemplate {
  package var shape: Shape { Shape(resources, nodeConstraints, placement) }
}
