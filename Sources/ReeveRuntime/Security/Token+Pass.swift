import Crypto
import Foundation

/// Signed passes for the web page. Only owners of the cluster's token can create them, and every master can
/// verify them.
extension Token {
  package enum Purpose: String, Sendable {
    /// Part of a link that opens the web page. It can be used once.
    case login
    /// A cookie in the browser.
    case session
    /// The signature of a `UserToken`.
    case user
  }

  /// Creates a pass.
  /// - Parameters:
  ///   - purpose: The only purpose for which the pass is valid.
  ///   - end: When it expires, in seconds since 1970.
  ///   - nonce: A number that makes the pass unique.
  /// - Returns: Letters, digits and dots.
  package func pass(for purpose: Purpose, until end: Int64, nonce: UInt64) -> String {
    let said = "\(end).\(String(nonce, radix: 36))"
    return "\(said).\(code(of: said, for: purpose))"
  }

  /// Whether a pass was made for this purpose and hasn't expired. `now` is in seconds since 1970.
  package func accepts(_ pass: String, for purpose: Purpose, at now: Int64) -> Bool {
    guard let dot = pass.lastIndex(of: "."),
      let end = pass.split(separator: ".").first.flatMap({ Int64($0) }),
      now < end
    else { return false }
    let code = Token(text: code(of: String(pass[..<dot]), for: purpose))
    return code.matches(pass[pass.index(after: dot)...].utf8)
  }

  /// Signs a text with HMAC-SHA-256. Returns 64 hexadecimal digits.
  package func code(of said: String, for purpose: Purpose) -> String {
    let key = SymmetricKey(data: Data(text.utf8))
    let code = HMAC<SHA256>.authenticationCode(for: Data("reeve \(purpose) \(said)".utf8), using: key)
    return code.hexadecimal
  }
}
