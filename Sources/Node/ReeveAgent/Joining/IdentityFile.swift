import Glibc
import ReeveModel
import ReeveRuntime

/// The key, the certificate and the cluster of a joined node, in one file with mode 0600.
struct IdentityFile: Sendable {
  var key: ProcessKey
  /// The certificate in DER. Empty: the master hasn't answered yet.
  var certificate: [UInt8] = []
  var authority: AuthorityKey
  var addresses: [Address]
  /// The ID of the invitation with which the node has joined.
  var invitation: UInt64
  /// The key for joining under another authority. The old key may have been stolen with the old token.
  var nextKey: ProcessKey?
  /// The fingerprints of the node's earlier authorities.
  var retired: [String] = []

  static func path(in directory: String) -> String { directory + "/identity" }

  init(key: ProcessKey, _ invitation: Invitation) {
    self.key = key
    authority = invitation.authority
    addresses = invitation.addresses
    self.invitation = invitation.id
  }

  /// Reads the file of a node's directory. `nil`: there is none.
  /// - Throws: if it is damaged, or if another user can read it or may have written it.
  init?(in directory: String) throws(Refusal) {
    let path = Self.path(in: directory)
    guard access(path, F_OK) == 0 else { return nil }
    try FileTrust.check(path)
    let lines = try Token.readSecret(path).split(separator: "\n")
    func value(_ name: String) -> Substring {
      lines.first { $0.hasPrefix("\(name)=") }?.dropFirst(name.count + 1) ?? ""
    }
    guard let key = [UInt8](base64URL: value("key")).flatMap({ ProcessKey(privateBytes: $0) }),
      let certificate = value("certificate").isEmpty ? [] : [UInt8](base64URL: value("certificate")),
      let authority = AuthorityKey(text: value("fingerprint")),
      let addresses = try? [Address](parsing: String(value("addresses")), field: "addresses"),
      let invitation = UInt64(value("invitation"), radix: 16)
    else {
      throw Refusal(
        .denied,
        field: "data",
        "\"\(path)\" is damaged",
        hint: "delete it, remove the node with `reeve nodes remove`, and join again"
      )
    }
    self.key = key
    self.certificate = certificate
    self.authority = authority
    self.addresses = addresses
    self.invitation = invitation
    nextKey =
      value("next-key").isEmpty
      ? nil : [UInt8](base64URL: value("next-key")).flatMap { ProcessKey(privateBytes: $0) }
    retired = value("retired").split(separator: ",").map(String.init)
  }

  func save(in directory: String) throws(Refusal) {
    try FileTrust.check(Self.path(in: directory))
    let text = """
      # The identity of this node in a Reeve cluster. Keep it secret.
      addresses=\(addresses.list)
      fingerprint=\(authority)
      invitation=\(CredentialRecord.text(ofID: invitation))
      retired=\(retired.joined(separator: ","))
      next-key=\(nextKey?.privateBytes.base64URL ?? "")
      key=\(key.privateBytes.base64URL)
      certificate=\(certificate.base64URL)

      """
    try writeWhole(text, to: Self.path(in: directory))
  }
}
