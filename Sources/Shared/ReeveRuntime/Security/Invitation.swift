package import ReeveModel

/// Everything that a new machine needs to join a cluster: `ADDRESSES/FINGERPRINT/ID/SECRET`.
///
/// The secret is derived from the ID and the cluster's token, so the journal doesn't contain it.
package struct Invitation: Sendable, Equatable {
  /// Never empty.
  package var addresses: [Address]
  package var authority: AuthorityKey
  package var id: UInt64
  package var secret: String

  /// The length of the secret in hexadecimal digits, which is 128 bits.
  private static let secretLength = 32

  package init(id: UInt64, at addresses: [Address], signedBy token: Token) {
    self.addresses = addresses
    self.id = id
    authority = Authority(token).fingerprint
    secret = Self.secret(of: id, token)
  }

  /// - Throws: `invalid` if a part is missing or damaged. The message doesn't repeat the secret.
  package init(parsing text: String) throws(Refusal) {
    let parts = text.filter { !$0.isWhitespace }.split(separator: "/")
    guard parts.count == 4, let addresses = try? [Address](parsing: String(parts[0]), field: "join"),
      let authority = AuthorityKey(text: parts[1]), let id = UInt64(parts[2], radix: 16),
      parts[3].utf8.count == Self.secretLength
    else {
      throw Refusal(
        .invalid,
        field: "join",
        "the invitation is incomplete or damaged",
        hint: "copy the whole line that `reeve nodes invite` printed"
      )
    }
    self.addresses = addresses
    self.authority = authority
    self.id = id
    secret = String(parts[3])
  }

  package var text: String { "\(addresses.list)/\(authority)/\(CredentialRecord.text(ofID: id))/\(secret)" }

  /// Checks that the cluster with this token has made an invitation. The master's core checks the rest.
  package static func verify(id: UInt64, secret: String, with token: Token) throws(Refusal) {
    guard Token(text: Self.secret(of: id, token)).matches(secret.utf8) else {
      throw Refusal(
        .denied,
        field: "join",
        "the invitation was changed, or belongs to another cluster",
        hint: "get a new one with `reeve nodes invite`"
      )
    }
  }

  private static func secret(of id: UInt64, _ token: Token) -> String {
    String(token.code(of: "\(id)", for: .invitation).prefix(secretLength))
  }
}
