package import ReeveModel

/// The address of a server, as `host:port`. The host is an IPv4 or IPv6 address or `localhost`.
package struct Address: Hashable, Sendable, CustomStringConvertible {
  package var host: String
  package var port: Int

  package init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  package init(parsing text: String) throws(Refusal) {
    guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
      (0...65535).contains(port), colon != text.startIndex
    else {
      throw Refusal(
        .invalid,
        field: "address",
        "invalid address \(text.quoted)",
        hint: "use HOST:PORT, such as 127.0.0.1:7070"
      )
    }
    var host = String(text[..<colon])
    if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
    self.init(host: host == "localhost" ? "127.0.0.1" : host, port: port)
  }

  package var isIPv6: Bool { host.contains(":") }
  /// Whether the host is an IP address, and not a name.
  var isNumeric: Bool {
    isIPv6 || host.utf8.allSatisfy { $0 == UInt8(ascii: ".") || (0x30...0x39).contains($0) }
  }
  /// Whether a server at this address listens on all interfaces. Clients can't connect to such an address.
  package var isAnywhere: Bool { host == "0.0.0.0" || host == "::" }
  /// Whether only processes of this machine can connect to it.
  package var isLoopback: Bool { host.hasPrefix("127.") || host == "::1" }

  package var description: String { isIPv6 ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

extension [Address] {
  /// Parses one or more addresses that are separated by commas.
  package init(parsing text: String, field: String) throws(Refusal) {
    self = []
    for part in text.split(separator: ",") {
      do { append(try Address(parsing: String(part.drop { $0 == " " }))) } catch {
        throw Refusal(error.code, field: field, error.message, hint: error.hint)
      }
    }
    guard !isEmpty else {
      throw Refusal(
        .invalid,
        field: field,
        "no address given",
        hint: "use HOST:PORT, or a comma-separated list of addresses"
      )
    }
  }

  /// The addresses, separated by commas.
  package var list: String { map(\.description).joined(separator: ",") }
}
