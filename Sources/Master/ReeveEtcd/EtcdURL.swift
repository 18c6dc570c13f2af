package import ReeveModel
package import ReeveRuntime

/// The URL of an etcd cluster, with the prefix of Reeve's keys.
///
/// The format is
/// `etcd://[USER:PASSWORD@]HOST:PORT[,HOST:PORT…][/PREFIX][?ca=FILE[&cert=FILE&key=FILE]][&quota=SIZE][&lease=TIME]`.
/// With `ca`, the connection uses TLS.
package struct EtcdURL: Sendable {
  package struct User: Sendable {
    package let name: String
    package let password: String
  }

  /// The paths of PEM files for TLS.
  package struct Security: Sendable {
    package var authority: String
    /// The certificate and the key of this program. `nil`: etcd doesn't require them.
    package var clientIdentity: (certificate: String, key: String)?
  }

  package private(set) var endpoints: [Address] = []
  package private(set) var user: User?
  package private(set) var security: Security?
  /// The prefix of all keys.
  package private(set) var prefix = "/reeve/"
  /// The limit for etcd's database in bytes. It must match etcd's option `--quota-backend-bytes`, which
  /// clients can't read.
  package private(set) var quota: Int64 = 2 << 30
  /// The silence after which another master replaces the leader. All time limits towards etcd follow from it.
  package private(set) var lease = Duration.seconds(3)

  private static let scheme = "etcd://"

  /// - Throws: `Refusal` with the reason why the URL is invalid. It never contains the password.
  package init(parsing text: String) throws(Refusal) {
    guard text.hasPrefix(Self.scheme) else {
      throw Self.refusal("it doesn't start with etcd://")
    }
    let parts = text.dropFirst(Self.scheme.count).split(
      separator: "?",
      maxSplits: 1,
      omittingEmptySubsequences: false
    )
    var unparsed = parts[0]
    if let atSignIndex = unparsed.lastIndex(of: "@") {
      let words = unparsed[..<atSignIndex].split(separator: ":", maxSplits: 1).map(String.init)
      guard words.count == 2 else { throw Self.refusal("expected USER:PASSWORD before the @") }
      user = User(name: words[0], password: words[1])
      unparsed = unparsed[unparsed.index(after: atSignIndex)...]
    }
    if let slash = unparsed.firstIndex(of: "/") {
      let name = unparsed[unparsed.index(after: slash)...].split(separator: "/").joined(separator: "/")
      if !name.isEmpty { prefix = "/\(name)/" }
      unparsed = unparsed[..<slash]
    }
    for endpoint in unparsed.split(separator: ",") {
      endpoints.append(try Address(parsing: String(endpoint)))
    }
    guard !endpoints.isEmpty else { throw Self.refusal("HOST:PORT is missing") }
    if parts.count > 1 { try parse(options: parts[1]) }
  }

  private mutating func parse(options: Substring) throws(Refusal) {
    var files: [Substring: String] = [:]
    for option in options.split(separator: "&") {
      let words = option.split(separator: "=", maxSplits: 1)
      guard words.count == 2, ["ca", "cert", "key", "quota", "lease"].contains(words[0]) else {
        throw Self.refusal(
          "unknown option \(String(option).quoted) (known: ca=FILE, cert=FILE, key=FILE, quota=SIZE, lease=TIME)"
        )
      }
      if words[0] == "quota" {
        quota = try Quantity.bytes(String(words[1]), field: "store")
      } else if words[0] == "lease" {
        lease = .microseconds(try Quantity.duration(String(words[1]), field: "store").microseconds)
        // etcd counts whole seconds, and grants no shorter lease.
        guard (2...60).contains(lease.components.seconds), lease.components.attoseconds == 0 else {
          throw Self.refusal("lease=\(words[1]) isn't a whole number of seconds from 2s to 60s")
        }
      } else {
        files[words[0]] = String(words[1])
      }
    }
    security = try Self.security(files)
  }

  private static func security(_ files: [Substring: String]) throws(Refusal) -> Security? {
    guard let authority = files["ca"] else {
      guard files.isEmpty else { throw refusal("cert and key need ca") }
      return nil
    }
    var security = Security(authority: authority)
    switch (files["cert"], files["key"]) {
    case (let certificate?, let key?): security.clientIdentity = (certificate, key)
    case (nil, nil): break
    default: throw refusal("cert and key must be set together")
    }
    return security
  }

  private static func refusal(_ reason: String) -> Refusal {
    Refusal(
      .invalid,
      field: "store",
      "invalid store address: \(reason)",
      hint: "use etcd://HOST:PORT,HOST:PORT/PREFIX"
    )
  }
}
