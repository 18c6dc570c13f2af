import ArgumentParser
import ReeveModel
import ReeveOutput

/// Options for the attributes of this process's nodes.
struct AttributeOptions: ParsableArguments {
  @Option(
    name: .customLong("attribute"),
    help: ArgumentHelp(
      "Attribute for --constraint, such as gpu=a100 (repeatable)",
      discussion: "Repeat a name to give it several values. With zone=a,b, the nodes get the values in turn.",
      valueName: "name=value"
    )
  )
  var texts: [String] = []

  /// The options for another process of this program.
  var arguments: [String] { texts.flatMap { ["--attribute", $0] } }

  /// Parses values of `--attribute`, and sorts them by name.
  static func attributes(_ texts: [String]) throws -> [TaskTemplate.Variable] {
    try texts.map { text in
      guard let attribute = TaskTemplate.Variable(parsing: text) else {
        throw UsageError(
          "invalid attribute \(text.quoted) for --attribute",
          hint: "write NAME=VALUE, such as gpu=a100"
        )
      }
      return attribute
    }.sorted { $0.name < $1.name }
  }

  /// The attributes of each node, sorted by name.
  func ofNodes(_ count: Int) throws -> [[TaskTemplate.Variable]] {
    let attributes = try Self.attributes(texts)
    return try (0..<count).map { node in
      let nodeAttributes = count > 1 ? attributes.map { $0.inTurn(node) } : attributes
      try nodeAttributes.validateAttributes(field: "--attribute")
      return nodeAttributes.normalisedAttributes
    }
  }
}

extension TaskTemplate.Variable {
  /// Selects one of the comma-separated values, in turn.
  fileprivate func inTurn(_ turn: Int) -> Self {
    let values = value.split(separator: ",", omittingEmptySubsequences: false)
    return Self(name: name, value: String(values[turn % values.count]))
  }
}
