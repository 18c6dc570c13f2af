import ArgumentParser
import ReeveModel

/// Options for the web page and the HTTP API.
struct WebOptions: ParsableArguments {
  @Option(
    name: .customLong("http-name"),
    help: ArgumentHelp(
      "Accept this host name for the web page, behind a proxy (repeatable)",
      valueName: "host"
    )
  )
  var names: [String] = []

  func validate() throws {
    for name in names where !Self.isHostName(name) {
      throw ValidationError(
        "--http-name: invalid host name \(name.quoted). Omit scheme, port and path, as in reeve.example.org."
      )
    }
  }

  private static func isHostName(_ name: String) -> Bool {
    name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
      !label.isEmpty && label.first != "-"
        && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    }
  }

  /// The options for another process of this program.
  var arguments: [String] { names.flatMap { ["--http-name", $0] } }
}
