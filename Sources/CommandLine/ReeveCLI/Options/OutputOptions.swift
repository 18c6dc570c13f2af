import ArgumentParser
package import ReeveOutput

extension Format: ExpressibleByArgument {}

/// Options for the format of a list.
struct ListOptions: ParsableArguments {
  @Option(
    name: [.customShort("o"), .customLong("format")],
    help: ArgumentHelp("Format (default: table)", valueName: "format")
  )
  var output: Format?

  @Flag(help: "Same as -o json")
  var json = false

  var format: Format { json ? .json : output ?? .table }

  /// Prints a complete list.
  func write<Item: Row>(_ rows: [Item]) {
    let output = ListOutput<Item>(format)
    output.page(rows)
    output.end()
  }
}

/// The option `--json`.
package struct JSONOption: ParsableArguments, Sendable {
  @Flag(help: "Print the result and errors as JSON")
  package var json = false

  package init() {}
}

extension JSONOption {
  /// Prints a result as a JSON object or as a line of text.
  package func report(_ fields: [Field], line: String) {
    StandardOutput.write((json ? JSON.line(.object(fields)) : line) + "\n")
    StandardOutput.flush()
  }
}
