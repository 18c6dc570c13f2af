/// A condition on an attribute of a node, written `gpu=a100`, `zone=a,b` or `zone!=c`.
package struct AttributeConstraint: Hashable, Comparable, Sendable {
  /// The attribute with the partitions of a node.
  package static let partitionAttribute = "partition"

  package let attribute: String
  /// Sorted, without repeats.
  package let values: [String]
  /// Whether the values are forbidden instead of required. Nodes without the attribute then qualify, too.
  package let isNegated: Bool

  package init(_ attribute: String, in values: [String], isNegated: Bool = false) {
    self.attribute = attribute
    self.values = Set(values).sorted()
    self.isNegated = isNegated
  }

  package static func < (a: AttributeConstraint, b: AttributeConstraint) -> Bool {
    if a.attribute != b.attribute { return a.attribute < b.attribute }
    if a.isNegated != b.isNegated { return b.isNegated }
    return a.values.lexicographicallyPrecedes(b.values)
  }

  /// Whether one of the node's values is among the required ones, or none is among the forbidden ones.
  /// ``NodeLifetime`` has the rule for `time-left`.
  package func isMet(by node: NodeAttributes) -> Bool {
    isAboutTimeLeft ? isTimeLeft(on: node) : node.has(attribute, where: lists) != isNegated
  }

  private func lists(_ value: String) -> Bool {
    let index = values.partitioningIndex { $0 >= value }
    return index < values.count && values[index] == value
  }

  /// The constraint in the format that `init(parsing:field:)` reads.
  package var text: String { "\(attribute)\(isNegated ? "!=" : "=")\(values.joined(separator: ","))" }

  /// Parses `gpu=a100`, `zone=a,b` or `zone!=c`.
  package init(parsing text: String, field: String) throws(Refusal) {
    guard let equals = text.firstIndex(of: "=") else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid constraint \(text.quoted)",
        hint: "use an attribute and its values, such as gpu=a100, zone=a,b or zone!=c"
      )
    }
    let name = text[..<equals]
    let values = text[text.index(after: equals)...].split(separator: ",", omittingEmptySubsequences: false)
    let isNegated = name.last == "!"
    self.init(
      String(isNegated ? name.dropLast() : name),
      in: values.map { String($0) },
      isNegated: isNegated
    )
    try validate(field: field)
  }

  fileprivate func validate(field: String) throws(Refusal) {
    try validateAttributeName(attribute, field: field)
    guard (1...Limits.constraintValues).contains(values.count) else {
      throw Refusal(
        .invalid,
        field: field,
        "the constraint on \(attribute.quoted) has \(values.count) values",
        hint: "use 1 to \(Limits.constraintValues) values"
      )
    }
    for value in values { try validateAttributeValue(value, of: attribute, field: field) }
    if isAboutTimeLeft { try validateTimeLeft(field: field) }
  }
}

extension [AttributeConstraint] {
  /// The constraints sorted, without repeats, so that equal sets compare as equal.
  package var normalised: [AttributeConstraint] { count < 2 ? self : Set(self).sorted() }

  /// The constraints as part of a sentence. Long ones are shortened.
  package var words: String { map(\.text.quoted).joined(separator: " and ") }

  package func areMet(by node: NodeAttributes) -> Bool { allSatisfy { $0.isMet(by: node) } }

  /// Upper bound of their size on the wire in bytes.
  package var wireBytesMax: Int {
    reduce(0) { sum, constraint in
      constraint.values.reduce(sum + constraint.attribute.utf8.count + 16) { $0 + $1.utf8.count + 6 }
    }
  }

  /// Rejects constraints that are invalid on any cluster.
  package func validate(field: String) throws(Refusal) {
    if count > Limits.constraints {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many constraints (\(count))",
        hint: "use at most \(Limits.constraints)"
      )
    }
    for constraint in self { try constraint.validate(field: field) }
  }
}

/// The attributes of a node: its name, its rack, and those that its agent reports.
package struct NodeAttributes: Hashable, Sendable {
  package var node: String
  package var rack: String
  /// Attributes reported by the agent. Sorted by name. A name appears once for each of its values.
  package var reported: [TaskTemplate.Variable]

  package init(node: String, rack: String, reported: [TaskTemplate.Variable] = []) {
    self.node = node
    self.rack = rack
    self.reported = reported
  }

  /// All values of an attribute. Empty: the node doesn't have it.
  package func values(of name: String) -> [String] {
    switch name {
    case "node": [node]
    case "rack": [rack]
    default: reported.filter { $0.name == name }.map(\.value)
    }
  }

  /// Whether any value of an attribute passes a test. Unlike `values(of:)`, it allocates nothing.
  fileprivate func has(_ name: String, where passes: (String) -> Bool) -> Bool {
    switch name {
    case "node": passes(node)
    case "rack": passes(rack)
    default: reported.contains { $0.name == name && passes($0.value) }
    }
  }

  package var names: [String] { ["node", "rack"] + reported.map(\.name) }

  /// Whether every node has the attribute automatically. Agents can't set it.
  fileprivate static func isImplied(_ name: String) -> Bool { name == "node" || name == "rack" }
}

extension [TaskTemplate.Variable] {
  /// Rejects attributes that no node can have.
  package func validateAttributes(field: String) throws(Refusal) {
    if count > Limits.attributes {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many attributes (\(count))",
        hint: "use at most \(Limits.attributes)"
      )
    }
    for attribute in self {
      try validateAttributeName(attribute.name, field: field)
      if NodeAttributes.isImplied(attribute.name) {
        throw Refusal(
          .invalid,
          field: field,
          "the attribute \(attribute.name.quoted) is reserved for the name of the \(attribute.name)",
          hint: "choose another name"
        )
      }
      if attribute.name == NodeBar.attribute {
        let message = "the attribute \(attribute.name.quoted) is reserved for the users that a node refuses"
        throw Refusal(.invalid, field: field, message, hint: "choose another name")
      }
      try validateAttributeValue(attribute.value, of: attribute.name, field: field)
    }
    var seenAttributes: Set<Element> = []
    if let repeated = first(where: { !seenAttributes.insert($0).inserted }) {
      throw Refusal(
        .duplicate,
        field: field,
        "duplicate attribute \("\(repeated.name)=\(repeated.value)".quoted)",
        hint: "remove one of them"
      )
    }
    let distinctVariables = indices.filter { $0 == 0 || self[$0 - 1].name != self[$0].name }.map { self[$0] }
    try distinctVariables.validateOrder(noun: "attribute", field: field)
  }

  /// The attributes sorted by name and value, without repeated pairs.
  package var normalisedAttributes: Self { Set(self).sorted { ($0.name, $0.value) < ($1.name, $1.value) } }

  /// One attribute for each name, with its values comma-separated, as users see them.
  package var joinedByName: Self {
    reduce(into: []) { joined, attribute in
      guard joined.last?.name == attribute.name else { return joined.append(attribute) }
      joined[joined.count - 1].value += ",\(attribute.value)"
    }
  }
}

/// Rejects names that are ambiguous in the text of a constraint.
private func validateAttributeName(_ name: String, field: String) throws(Refusal) {
  try validateLine(name, field: field)
  if name.isEmpty || name.contains(where: { "=!,".contains($0) }) {
    throw Refusal(
      .invalid,
      field: field,
      "invalid attribute name \(name.quoted)",
      hint: "use a name without '=', '!' and ',', such as \"gpu\""
    )
  }
}

private func validateAttributeValue(_ value: String, of name: String, field: String) throws(Refusal) {
  try validateLine(value, field: field)
  if value.isEmpty || value.contains(",") {
    throw Refusal(
      .invalid,
      field: field,
      "invalid value \(value.quoted) for the attribute \(name.quoted)",
      hint: "use a value without ',', such as \"a100\""
    )
  }
}
