/// A protection between tasks that the kernel of a node enforces.
///
/// An agent reports these as the values of one attribute, so that users see them and constraints can require them.
package enum Enforcement: String, CaseIterable, Sendable {
  /// Each task runs with the account of its job's owner.
  case accounts
  case memory
  /// Busy CPUs are shared in proportion to the requests.
  case cpus
  case processes
  /// A task can open only its own GPUs. Only nodes with GPUs report this.
  case gpus
  /// System V objects and message queues belong to one task.
  case ipc

  package static let attribute = "enforces"
  /// The cases that `--limits` selects. An agent without root can have them, too.
  package static let limits: [Enforcement] = [.memory, .cpus, .processes]

  /// The cases that the comma-separated values of the attribute don't name.
  package static func missing(in values: String) -> [Enforcement] {
    let names = values.split(separator: ",")
    return allCases.filter { !names.contains($0.rawValue[...]) }
  }
}

extension [TaskTemplate.Variable] {
  /// Adds the attribute `enforces` to those that an operator has given a node.
  /// - Throws: if these claim more than the node enforces, or leave no room.
  package func adding(enforced: [Enforcement]) throws(Refusal) -> Self {
    let values = enforced.isEmpty ? ["nothing"] : enforced.map(\.rawValue)
    if let claim = first(where: { $0.name == Enforcement.attribute && !values.contains($0.value) }) {
      throw Refusal(
        .invalid,
        field: "--attribute",
        "this node doesn't enforce \(claim.value.quoted)",
        hint: "remove the attribute \(Enforcement.attribute), which the agent sets itself"
      )
    }
    let reported = values.map { Element(name: Enforcement.attribute, value: $0) }
    let allAttributes = (self + reported).normalisedAttributes
    try allAttributes.validateAttributes(field: "--attribute")
    return allAttributes
  }
}
