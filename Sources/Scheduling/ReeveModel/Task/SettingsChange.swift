/// New settings for tasks, as `scontrol update` gives them. `nil`: unchanged.
package struct SettingsChange: Hashable, Sendable {
  package var name: String?
  package var comment: String?
  package var partition: String?
  /// Only a label. The job keeps its role.
  package var account: String?
  package var qos: String?
  package var beginTime: WallTime?
  package var excludedNodes: [String]?
  /// They replace all dependencies on other jobs, together with `isSingleton`.
  package var dependencies: [ExternalDependency]?
  package var isSingleton = false
  /// The number of active tasks that an array may have. 0: no limit.
  package var parallel: UInt32?

  package init() {}

  /// Whether the update is only for tasks that haven't started.
  package var affectsStart: Bool {
    partition != nil || beginTime != nil || excludedNodes != nil || dependencies != nil
  }

  /// The new values of the variables that describe a script for Slurm.
  package var variables: [TaskTemplate.Variable] {
    let values: [(SlurmVariable, String?)] = [
      (.account, account), (.comment, comment), (.name, name), (.partition, partition), (.qos, qos),
    ]
    return values.compactMap { variable, value in
      value.map { TaskTemplate.Variable(name: variable.rawValue, value: Placeholders.escaping($0)) }
    }
  }

  package func validate() throws(Refusal) {
    for (field, text) in [("name", name), ("partition", partition), ("account", account), ("qos", qos)] {
      try validateLine(text ?? "", field: field)
    }
    try JobNotes(comment: comment ?? "").validate()
    if let excludedNodes, !excludedNodes.isEmpty {
      try [AttributeConstraint("node", in: excludedNodes, isNegated: true)].validate(field: "excluded_nodes")
    }
  }
}
