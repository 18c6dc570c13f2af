import Glibc
package import ReeveModel
package import ReeveRuntime

/// The addresses of a cluster's masters, and the cluster's token.
package struct ClusterAddress: Sendable {
  /// Tried in order. Never empty.
  package var addresses: [Address]
  package var token: Token
  /// The next step if none of the addresses answers.
  private(set) var advice = "Is the cluster up?"

  package init(addresses: [Address], token: Token) {
    precondition(!addresses.isEmpty, "a cluster without an address")
    self.addresses = addresses
    self.token = token
  }

  /// Finds the cluster of this user.
  ///
  /// `REEVE_ADDRESS` and `REEVE_TOKEN_FILE` come first. If one is unset, the file `address` or `token` in the
  /// user's data directory is read instead.
  ///
  /// - Throws: `unavailable` if no cluster is found, `denied` if the token can't be read.
  package static func find(
    environment: (String) -> String? = ClusterAddress.variable
  ) throws(Refusal) -> ClusterAddress {
    let (addresses, advice) = try findMasters(environment: environment)
    let token = try Token.read(tokenFile(environment: environment))
    var cluster = ClusterAddress(addresses: addresses, token: token)
    cluster.advice = advice
    return cluster
  }

  /// Finds the addresses as `find` does, with the next step if none of them answers.
  package static func findMasters(
    environment: (String) -> String? = ClusterAddress.variable
  ) throws(Refusal) -> (addresses: [Address], advice: String) {
    if let named = environment("REEVE_ADDRESS") {
      return (try parse(named, field: "REEVE_ADDRESS"), "Start the cluster, or correct REEVE_ADDRESS.")
    }
    let data = dataDirectory(environment: environment)
    return (
      try readAddress("\(data)/address"),
      "There the cluster of \(data) was last. Start it again with `reeve up`, or set REEVE_ADDRESS."
    )
  }

  /// Returns `$REEVE_TOKEN_FILE`, or else `token` in the user's data directory.
  package static func tokenFile(environment: (String) -> String? = ClusterAddress.variable) -> String {
    environment("REEVE_TOKEN_FILE") ?? "\(dataDirectory(environment: environment))/token"
  }

  /// Returns `$REEVE_DATA`, or else `reeve` in the directory where the user's programs keep their state.
  package static func dataDirectory(environment: (String) -> String? = ClusterAddress.variable) -> String {
    if let data = environment("REEVE_DATA") { return data }
    if let state = environment("XDG_STATE_HOME") { return "\(state)/reeve" }
    return "\(environment("HOME") ?? "")/.local/state/reeve"
  }

  /// Returns an environment variable of this process. `nil`: unset or empty.
  package static func variable(_ name: String) -> String? {
    guard let value = getenv(name), value.pointee != 0 else { return nil }
    return String(cString: value)
  }

  /// Parses addresses that are separated by commas.
  package static func parse(_ text: String, field: String) throws(Refusal) -> [Address] {
    var addresses: [Address] = []
    for part in text.split(separator: ",") {
      let trimmed = part.drop { $0 == " " }
      do {
        addresses.append(try Address(parsing: String(trimmed)))
      } catch {
        throw Refusal(error.code, field: field, error.message)
      }
    }
    guard !addresses.isEmpty else {
      throw Refusal(.invalid, field: field, "No address in it: write HOST:PORT, or several with commas.")
    }
    return addresses
  }

  private static func readAddress(_ path: String) throws(Refusal) -> [Address] {
    guard let file = fopen(path, "re") else {
      throw Refusal(
        .unavailable,
        "No cluster was found: REEVE_ADDRESS is not set, and there is no \"\(path)\". "
          + "Start one with `reeve up`, or set REEVE_ADDRESS and REEVE_TOKEN_FILE."
      )
    }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: 4_096)
    let count = fread(&bytes, 1, bytes.count, file)
    let text = String(decoding: bytes[..<count].filter { $0 > 0x20 }, as: UTF8.self)
    return try parse(text, field: path)
  }
}
