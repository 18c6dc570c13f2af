/// The rules for nodes that end at a known time, such as the pilot jobs of a batch system.
///
/// These nodes report the attribute `time-left`. The constraint `time-left=2h` is met by nodes with at least
/// this time, and by nodes that never end.
package enum NodeLifetime {
  /// The name of the attribute and of the constraint.
  package static let attribute = "time-left"

  /// The time before its end at which a node drains itself, so that its tasks can save their checkpoints.
  package static func drainTime(of lifetime: TimeSpan) -> TimeSpan { quarter(of: lifetime, atMost: 120) }

  /// The longest time limit that a new node is expected to take. It leaves time for the start of the agent.
  package static func workTime(of lifetime: TimeSpan) -> TimeSpan {
    let margin = drainTime(of: lifetime) + quarter(of: lifetime, atMost: 180)
    return .seconds((lifetime.microseconds - margin.microseconds) / 1_000_000)
  }

  /// The attribute of a node that can work for this time.
  package static func attribute(_ time: TimeSpan) -> TaskTemplate.Variable {
    TaskTemplate.Variable(name: attribute, value: Quantity.text(time))
  }

  /// Reads a value of the attribute or of the constraint. `nil`: it isn't a duration.
  package static func time(_ value: String) -> TimeSpan? { try? Quantity.duration(value, field: attribute) }

  private static func quarter(of lifetime: TimeSpan, atMost seconds: Int64) -> TimeSpan {
    min(.seconds(seconds), .microseconds(lifetime.microseconds / 4))
  }
}

extension AttributeConstraint {
  /// Whether the constraint is about the remaining time of a node.
  package var isAboutTimeLeft: Bool { attribute == NodeLifetime.attribute }

  func isTimeLeft(on node: NodeAttributes) -> Bool {
    guard let value = node.reported.first(where: { $0.name == NodeLifetime.attribute })?.value else {
      return true
    }
    guard let remainingTime = NodeLifetime.time(value),
      let neededTime = values.first.flatMap(NodeLifetime.time)
    else {
      return false
    }
    return neededTime <= remainingTime
  }

  func validateTimeLeft(field: String) throws(Refusal) {
    if isNegated || values.count != 1 || NodeLifetime.time(values[0]) == nil {
      throw Refusal(
        .invalid,
        field: field,
        "invalid constraint \(text.quoted)",
        hint: "give the time that the node must have left, such as time-left=2h"
      )
    }
  }
}

extension TaskTemplate {
  /// The template for a cluster whose nodes can end. Its time limit becomes a constraint, unless the user has
  /// given one.
  package var needingTimeLeft: TaskTemplate {
    guard let timeLimit, !constraints.contains(where: \.isAboutTimeLeft) else { return self }
    var template = self
    let constraint = AttributeConstraint(NodeLifetime.attribute, in: [Quantity.text(timeLimit)])
    template.constraints = (constraints + [constraint]).normalised
    return template
  }
}

extension Shape {
  /// The same shape on a node that never ends.
  package var withoutTimeLeft: Shape {
    Shape(resources, constraints.filter { !$0.isAboutTimeLeft }, placement, nodes: nodes, sameRack: sameRack)
  }
}
