import FoundationEssentials

/// The parts of an `http` or `https` URL.
package struct WebAddress {
  var scheme: String
  /// An IPv6 address has its brackets.
  var host: String
  var port: Int?
  /// The path and the query are percent-encoded.
  var path: String
  var query: String

  package init(_ url: String) throws {
    guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(),
      ["http", "https"].contains(scheme), let host = parts.encodedHost, !host.isEmpty,
      (1...65535).contains(parts.port ?? 1)
    else {
      throw CloudError(
        .invalid,
        "invalid URL \"\(url)\"",
        hint: "write it as https://HOST or http://HOST:PORT"
      )
    }
    self.scheme = scheme
    self.host = host.lowercased()
    port = parts.port == (scheme == "http" ? 80 : 443) ? nil : parts.port
    path = parts.percentEncodedPath
    query = parts.percentEncodedQuery ?? ""
  }

  /// The value of the header `Host`.
  package var authority: String { port.map { "\(host):\($0)" } ?? host }

  /// Whether the host is this machine or has a link-local address, as metadata services do.
  var isLocal: Bool {
    if ["localhost", "[::1]", "metadata.google.internal"].contains(host) { return true }
    if host.hasPrefix("[fd00:ec2:") { return true }
    return host.allSatisfy { $0.isNumber || $0 == "." }
      && ["127.", "169.254."].contains(where: host.hasPrefix)
  }
}
