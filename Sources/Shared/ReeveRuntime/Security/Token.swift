package import ReeveModel
import Crypto
import Foundation

/// The root secret of a cluster. It signs all certificates and all tokens of users.
package struct Token: Sendable {
  package let text: String

  package init(text: String) { self.text = text }

  /// Makes a token with 256 random bits. It inherits the `poolTag` of the token that it replaces.
  package static func random(replacing old: Token? = nil) -> Token {
    let secret = (0..<32).map { _ in UInt8.random(in: .min ... .max) }.hexadecimal
    return Token(text: secret + (old.map { tagPrefix + $0.poolTag } ?? ""))
  }

  /// The public mark on the machines of pools. It is in the token, so that they are found after a lost journal.
  package var poolTag: String {
    text.dropLast(8).hasSuffix(Self.tagPrefix) ? String(text.suffix(8)) : Authority(self).fingerprint.cluster
  }

  private static let tagPrefix = "-pools-"

  /// Reads a token file. Throws if other users can read the file.
  package static func read(_ path: String) throws(Refusal) -> Token {
    let text = try readSecret(path)
    guard !ClusterLogin.isLogin(text), !text.hasPrefix(UserToken.prefix) else {
      throw Refusal(
        .denied,
        field: "token",
        "\"\(path)\" contains a user's token",
        hint: "use the file `token` from the master's data directory"
      )
    }
    return Token(text: text)
  }

  /// Reads a file with the cluster's token or a login. Throws if other users can read the file.
  package static func readSecret(_ path: String) throws(Refusal) -> String {
    // The mode of the file itself, because a link always has mode 0777.
    let file = URL(filePath: path).resolvingSymlinksInPath().path
    let attributes = try? FileManager.default.attributesOfItem(atPath: file)
    guard let mode = attributes?[.posixPermissions] as? Int,
      let bytes = FileManager.default.contents(atPath: path)
    else {
      throw Refusal(
        .denied,
        field: "token",
        "can't read the token file \"\(path)\": \(String(cString: strerror(errno)))",
        hint: "set REEVE_TOKEN_FILE to the file `token` in the cluster's data directory"
      )
    }
    // The content is checked before the mode. Otherwise a user might be told to change the mode of /dev/null.
    let text = String(decoding: bytes, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
    guard text.utf8.count >= 16 else {
      throw Refusal(
        .denied,
        field: "token",
        "the token file \"\(path)\" contains no token",
        hint: "copy the file `token` from the cluster's data directory"
      )
    }
    guard mode & 0o077 == 0 else {
      throw Refusal(
        .denied,
        field: "token",
        "other users can read the token file \"\(path)\"",
        hint: "run `chmod 600 \(path)`"
      )
    }
    return text
  }

  /// Reads the token for a process that accepts calls. Also throws if another user can have written the file.
  package static func readTrusted(_ path: String) throws(Refusal) -> Token {
    let token = try read(path)
    try FileTrust.check(path)
    return token
  }

  /// Reads the token of a data directory. The first call creates the file with mode 0600.
  ///
  /// The file `ca.pem` next to it gets the authority's certificate.
  package static func readOrCreate(_ path: String) throws(Refusal) -> Token {
    try FileTrust.check(path)
    if access(path, F_OK) != 0 { try create(path) }
    let token = try read(path)
    try Authority(token).saveCertificate(to: URL(filePath: path).deletingLastPathComponent().path + "/ca.pem")
    return token
  }

  /// Writes a random token, unless another master does that first. The file is never seen incomplete.
  private static func create(_ path: String) throws(Refusal) {
    let temporary = "\(path).\(getpid())"
    try writeWhole(random().text + "\n", to: temporary)
    defer { unlink(temporary) }
    if link(temporary, path) != 0, errno != EEXIST {
      throw Refusal(
        .unavailable,
        field: "token",
        "can't create \"\(path)\": \(String(cString: strerror(errno)))"
      )
    }
  }

  /// A hash that shows whether two tokens are equal, without revealing them.
  package var digest: String { SHA256.hash(data: Data(text.utf8)).prefix(16).hexadecimal }

  /// Compares in constant time, so that the duration reveals nothing about the token.
  package func matches(_ other: some Collection<UInt8>) -> Bool {
    let ownBytes = Array(text.utf8)
    guard ownBytes.count == other.count else { return false }
    return zip(ownBytes, other).reduce(0 as UInt8) { $0 | ($1.0 ^ $1.1) } == 0
  }
}
