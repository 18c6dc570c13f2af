import ReeveModel

/// Describes an agent in its registrations.
struct AgentIdentity: Sendable {
  let name: String
  let address: String
  let incarnation: UInt64
  /// Sorted by name.
  let attributes: [TaskTemplate.Variable]
  var drivers: DriverTable
  /// The number of the last registration. The upper 32 bits count the agent's starts, the lower ones its
  /// registrations.
  var serial: UInt64
  /// `nil`: the master hasn't numbered the node yet.
  var node: NodeNumber?
  /// `nil`: the node never ends.
  var timeLeft: TimeLeftReporter?

  /// The attributes with the remaining time and those of the healthy drivers, as far as the limit allows.
  var announced: [TaskTemplate.Variable] {
    var allAttributes = attributes
    let dynamicAttributes = (timeLeft.map { [$0.attribute] } ?? []) + drivers.attributes
    for dynamicAttribute in dynamicAttributes
    where allAttributes.count < Limits.attributes && !allAttributes.contains(dynamicAttribute) {
      allAttributes.append(dynamicAttribute)
    }
    return allAttributes.count == attributes.count ? attributes : allAttributes.normalisedAttributes
  }
}
