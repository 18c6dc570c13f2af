package import ReeveModel

/// The rack's number for a set of constraints and placement requests. `.none`: no constraints.
///
/// Numbers make shapes cheap to compare.
package struct ConstraintNumber: Hashable, Sendable {
  fileprivate var rawValue: Int
  package static let none = ConstraintNumber(rawValue: -1)
}

/// Resources and constraints of a launch within one rack.
package struct RackShape: Hashable, Sendable {
  package var resources: Resources
  package var constraints: ConstraintNumber

  package init(_ resources: Resources, _ constraints: ConstraintNumber = .none) {
    self.resources = resources
    self.constraints = constraints
  }
}

/// Stores which nodes meet which constraints.
///
/// The result is computed once per set of constraints and registration, so that placement compares no
/// strings.
package struct ConstraintTable: Sendable {
  private var records: [Row] = []
  private var vacantIndices: [Int] = []
  private var numbers: [Requirements: ConstraintNumber] = [:]
  /// By node index in `NodeTable`.
  private var nodes: [NodeAttributes] = []
  private var rack = ""

  private struct Requirements: Hashable, Sendable {
    var constraints: [AttributeConstraint] = []
    var placement = PlacementRequest.none
  }

  private struct Row: Sendable {
    var requirements: Requirements
    /// The extras of the placement request, without resources.
    var needs: TaskNeeds
    /// By node index.
    var isMet: [Bool]
  }

  package init() {}

  package mutating func number(
    of constraints: [AttributeConstraint],
    _ placement: PlacementRequest = .none
  ) -> ConstraintNumber {
    guard !constraints.isEmpty || placement != .none else { return .none }
    let requirements = Requirements(constraints: constraints, placement: placement)
    if let existingNumber = numbers[requirements] { return existingNumber }
    let record = Row(
      requirements: requirements,
      needs: TaskNeeds(.zero, placement),
      isMet: nodes.map { constraints.areMet(by: $0) }
    )
    let number = ConstraintNumber(rawValue: vacantIndices.popLast() ?? records.count)
    if number.rawValue < records.count { records[number.rawValue] = record } else { records.append(record) }
    numbers[requirements] = number
    return number
  }

  /// The placement rule that belongs to a set of constraints. `nil`: the cluster's rule.
  func rule(of number: ConstraintNumber) -> PlacementRule? {
    number == .none ? nil : records[number.rawValue].requirements.placement.rule
  }

  func needs(of shape: RackShape) -> TaskNeeds {
    guard shape.constraints != .none else { return TaskNeeds(shape.resources) }
    var needs = records[shape.constraints.rawValue].needs
    needs.resources = shape.resources
    return needs
  }

  /// Whether each node meets the constraints, by node index. `.none` isn't allowed.
  package func isMet(_ number: ConstraintNumber) -> [Bool] { records[number.rawValue].isMet }

  package func isMet(_ number: ConstraintNumber, by node: Int) -> Bool {
    number == .none || records[number.rawValue].isMet[node]
  }

  /// The indices of the nodes that meet preferences. These get no number, because each task can have its own.
  func nodes(meeting preferences: [AttributeConstraint]) -> [Int] {
    nodes.indices.filter { preferences.areMet(by: nodes[$0]) }
  }

  /// Attributes that the agent of a node has reported.
  package func attributes(of node: Int) -> [TaskTemplate.Variable] { nodes[node].reported }

  /// Stores the name and attributes of a node. The index is a known one or the next free one.
  package mutating func recordNode(_ index: Int, name: String, attributes: [TaskTemplate.Variable]) {
    let node = NodeAttributes(node: name, rack: rack, reported: attributes)
    if index == nodes.count {
      nodes.append(node)
      for i in records.indices {
        records[i].isMet.append(records[i].requirements.constraints.areMet(by: node))
      }
    } else if nodes[index] != node {
      nodes[index] = node
      for i in records.indices {
        records[i].isMet[index] = records[i].requirements.constraints.areMet(by: node)
      }
    }
  }

  /// Sets the name of the rack, because constraints can refer to it.
  package mutating func rename(rack: String) {
    guard self.rack != rack else { return }
    self.rack = rack
    for node in nodes.indices { nodes[node].rack = rack }
    for i in records.indices {
      records[i].isMet = nodes.map { records[i].requirements.constraints.areMet(by: $0) }
    }
  }

  /// Removes all other constraints, so that their numbers can be reused.
  package mutating func keep(only usedConstraints: Set<ConstraintNumber>) {
    for (requirements, number) in numbers where !usedConstraints.contains(number) {
      numbers[requirements] = nil
      records[number.rawValue].requirements = Requirements()
      vacantIndices.append(number.rawValue)
    }
    // Sorted, so that each run assigns the same numbers.
    vacantIndices.sort()
  }
}
