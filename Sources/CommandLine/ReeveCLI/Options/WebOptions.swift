import ArgumentParser
import Foundation
import ReeveGateway
import ReeveMaster
import ReeveModel
import ReeveRuntime

/// Options for the web page and the HTTP API.
struct WebOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address of the web page and the HTTP API",
      discussion: "The default is on loopback, ten ports above --address.",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var http: Address?

  @Option(
    name: .customLong("http-name"),
    help: ArgumentHelp(
      "Accept this host name for the web page, behind a proxy (repeatable)",
      valueName: "host"
    )
  )
  var names: [String] = []

  @Option(
    help: ArgumentHelp("Serve the web page over HTTPS with this certificate chain (PEM)", valueName: "file")
  )
  var httpCert: String?

  @Option(help: ArgumentHelp("Private key of --http-cert (PEM)", valueName: "file"))
  var httpKey: String?

  /// Reads the certificate, if there is one.
  func settings() throws(Refusal) -> WebSettings {
    guard let httpCert, let httpKey else { return WebSettings(names: names) }
    return try WebSettings(names: names, certificate: httpCert, key: httpKey)
  }

  func validate() throws {
    guard (httpCert == nil) == (httpKey == nil) else {
      throw UsageError(
        "\(httpCert == nil ? "--http-cert" : "--http-key") is missing",
        hint: "for HTTPS, give both --http-cert and --http-key"
      )
    }
    try settings().check(http)
    for name in names where !Self.isHostName(name) {
      throw UsageError(
        "invalid host name \(name.quoted) for --http-name",
        hint: "leave out scheme, port and path, as in reeve.example.org"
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
  var arguments: [String] {
    let files = [("--http-cert", httpCert), ("--http-key", httpKey)].flatMap { option, path in
      path.map { [option, URL(filePath: $0).path] } ?? []
    }
    return names.flatMap { ["--http-name", $0] } + files + (http.map { ["--http", "\($0)"] } ?? [])
  }
}
