import ReeveModel

// Says which drivers the nodes have if none of them can run a container.
extension NodeFeasibility {
  /// The reason why no node meets the constraint of a container, even if it is lost.
  /// - Returns: `nil` if a node meets it, or if no container has such a constraint.
  mutating func lacksDriver(for constraint: AttributeConstraint, field: String) -> Refusal? {
    guard !constraint.isNegated, constraint.values.count == 1, let value = constraint.values.first else {
      return nil
    }
    let kind = constraint.attribute == ContainerSpec.imagesAttribute ? ImageKind(rawValue: value) : nil
    guard kind != nil || constraint.attribute == ContainerSpec.driverAttribute,
      totals(of: [constraint]).isEmpty
    else { return nil }
    let attributes = nodes(meeting: []).flatMap(\.attributes)
    let drivers = Set(attributes.filter { $0.name == ContainerSpec.driverAttribute }.map(\.value)).sorted()
    let availableText = drivers.isEmpty ? "the nodes have no drivers" : "the nodes have \(Self.list(drivers))"
    if let kind {
      let engine = kind == .sif ? "Apptainer" : kind == .directory ? "bubblewrap" : "Docker or Podman"
      return Refusal(
        .noMatchingNode,
        field: field,
        "no node has a driver for \(kind.words) (\(availableText))",
        hint: "ask an operator to install or start \(engine) on a node"
      )
    }
    return Refusal(
      .noMatchingNode,
      field: field,
      "no node has the driver \(value.quoted) (\(availableText))",
      hint: drivers.isEmpty
        ? "ask an operator to install or start it on a node"
        : "use one of these drivers, or ask an operator to install or start it on a node"
    )
  }
}
