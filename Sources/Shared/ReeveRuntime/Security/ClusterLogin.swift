package import ReeveModel

/// Everything that a user needs to reach a cluster. A login socket answers with it, and a login file has it.
///
/// Its text has lines of `key=value`, followed by the authority's certificate. TLS libraries skip the lines
/// before a certificate, so other programs can use the file as their CA file.
package struct ClusterLogin: Sendable {
  /// Never empty.
  package var addresses: [Address]
  package var authority: AuthorityKey
  /// A signed `UserToken`.
  package var token: String
  /// The authority's certificate in PEM.
  package var certificate: String

  package init(addresses: [Address], authority: AuthorityKey, token: String, certificate: String) {
    self.addresses = addresses
    self.authority = authority
    self.token = token
    self.certificate = certificate
  }

  package var text: String {
    """
    # Login for a Reeve cluster. Keep it secret. Install it with: reeve login FILE
    addresses=\(addresses.list)
    fingerprint=\(authority)
    token=\(token)
    \(certificate)
    """
  }

  /// Whether a text is meant as a login, even if it is incomplete. The cluster's token has neither sign.
  package static func isLogin(_ text: String) -> Bool {
    text.utf8.first == UInt8(ascii: "#") || text.utf8.starts(with: "addresses=".utf8)
  }

  /// - Parameters:
  ///   - text: The text of a login.
  ///   - source: The file or socket, for messages.
  /// - Throws: `denied` if a part is missing or damaged.
  package init(parsing text: String, from source: String) throws(Refusal) {
    let lines = text.utf8.split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
    func damaged(_ part: String) -> Refusal {
      Refusal(
        .denied,
        field: "login",
        "the login in \"\(source)\" is incomplete: the \(part) is missing or damaged",
        hint: "copy the whole output of `reeve token create` again"
      )
    }
    func value(_ key: String) -> String {
      let line = lines.first { $0.starts(with: "\(key)=".utf8) }
      return line.map { String(decoding: $0.dropFirst(key.utf8.count + 1), as: UTF8.self) } ?? ""
    }
    guard let addresses = try? [Address](parsing: value("addresses"), field: "login") else {
      throw damaged("list of addresses")
    }
    guard let authority = AuthorityKey(text: value("fingerprint")) else { throw damaged("fingerprint") }
    guard UserToken(unverified: value("token")) != nil else { throw damaged("token") }
    guard let first = lines.firstIndex(where: { $0.elementsEqual("-----BEGIN CERTIFICATE-----".utf8) }),
      let last = lines[first...].firstIndex(where: { $0.elementsEqual("-----END CERTIFICATE-----".utf8) })
    else { throw damaged("certificate") }
    let certificate = lines[first...last].map { String(decoding: $0, as: UTF8.self) + "\n" }.joined()
    self.init(addresses: addresses, authority: authority, token: value("token"), certificate: certificate)
  }
}

/// Creates logins for the users of a cluster.
package struct LoginIssuer: Sendable {
  private let token: Token
  package let authority: Authority
  private let certificate: String

  package init(_ token: Token) throws(Refusal) {
    self.token = token
    authority = Authority(token)
    certificate = try authority.certificate()
  }

  package func login(_ user: UserToken, at addresses: [Address]) -> ClusterLogin {
    ClusterLogin(
      addresses: addresses,
      authority: authority.fingerprint,
      token: user.signed(by: token),
      certificate: certificate
    )
  }
}
