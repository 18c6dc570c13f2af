// Preferences are constraints that a task gives up after a short wait. A preferred node meets all of them.
extension Placeholders {
  /// The preferences of one task. A placeholder can stand for a list such as `a,b`, or for no preference.
  package func expand(preferences: [AttributeConstraint]) -> [AttributeConstraint] {
    preferences.compactMap { rule in
      guard rule.hasPlaceholders else { return rule }
      let values = expand(rule.values.joined(separator: ",")).utf8
        .split(separator: UInt8(ascii: ","), maxSplits: Limits.constraintValues).prefix(
          Limits.constraintValues
        )
        .map { String(decoding: $0.drop { $0 == UInt8(ascii: " ") }, as: UTF8.self) }
      return values.isEmpty ? nil : AttributeConstraint(rule.attribute, in: values, isNegated: rule.isNegated)
    }
  }
}

extension AttributeConstraint {
  package var hasPlaceholders: Bool { values.contains { $0.utf8.contains(UInt8(ascii: "%")) } }
}

extension [AttributeConstraint] {
  /// The only nodes that can meet the rules. `nil`: the rules name none.
  package var nodeNames: [String]? { first { $0.attribute == "node" && !$0.isNegated }?.values }

  package func validatePreferences(field: String) throws(Refusal) {
    try validate(field: field)
    if let rule = first(where: \.isAboutTimeLeft) {
      throw Refusal(
        .invalid,
        field: field,
        "\(rule.text.quoted) can't be a preference",
        hint: "make it a constraint"
      )
    }
  }
}

extension JobSpec {
  /// Whether the master may have to test all nodes for each task of an array.
  package var hasCostlyPreferences: Bool {
    templates.contains {
      $0.preferences.nodeNames == nil && $0.preferences.contains(where: \.hasPlaceholders)
    }
  }

  package func preferences(at taskIndex: Int, _ layout: TaskLayout) -> [AttributeConstraint] {
    let rules = templates[Int(taskTemplates[layout.entry(at: taskIndex)])].preferences
    guard rules.contains(where: \.hasPlaceholders) else { return rules }
    return placeholders(at: taskIndex, layout).expand(preferences: rules)
  }

  /// Gives preferences to the tasks that have none. The closure gets the index of a template.
  package mutating func inheritPreferences(_ preferences: (Int) -> [AttributeConstraint]?) {
    for i in templates.indices where templates[i].preferences.isEmpty {
      templates[i].preferences = preferences(i) ?? []
    }
  }
}

extension TaskEnd {
  /// The attempt's part in the figures. Preferred nodes take precedence over inputs, as in the placement.
  package var countedLocality: LocalityCounts? {
    var counts = LocalityCounts()
    switch placement.cause {
    case .preferredNode: counts.nodeLocal = 1
    case .preferredRack: counts.rackLocal = 1
    case .notPreferred: counts.remote = 1
    default: return locality
    }
    counts.remoteBytes = locality?.remoteBytes ?? 0
    return started == .none ? locality : counts
  }
}
