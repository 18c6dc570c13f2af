import Crypto
import Foundation

/// Signatures that only owners of the cluster's token can create, and that every master can verify.
extension Token {
  package enum Purpose: String, Sendable {
    /// Part of a link that opens the web page. It can be used once.
    case login
    /// A cookie in the browser.
    case session
    /// The signature of a `UserToken`.
    case user
    /// The secret of an `Invitation`.
    case invitation
    /// The signature of a `PlacementTicket`.
    case placement
    /// The fingerprint of a `CommandID`.
    case command
  }

  /// Signs a text with HMAC-SHA-256. Returns 64 hexadecimal digits.
  package func code(of signedText: String, for purpose: Purpose) -> String {
    let key = SymmetricKey(data: Data(text.utf8))
    let code = HMAC<SHA256>.authenticationCode(for: Data("reeve \(purpose) \(signedText)".utf8), using: key)
    return code.hexadecimal
  }
}
