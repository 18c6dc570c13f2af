import Crypto
import Foundation
package import ReeveModel

// Encrypts the secrets of users with AES-256-GCM.
extension Token {
  package func encrypt(_ value: String, as name: String, of user: String) throws -> EncryptedSecret {
    let box = try AES.GCM.seal(Data(value.utf8), using: key(ofSecret: name, user: user))
    let ciphertext = [Array(box.nonce), Array(box.ciphertext), Array(box.tag)].flatMap(\.self)
    return EncryptedSecret(user: user, name: name, ciphertext: ciphertext, updated: .machine)
  }

  /// The value of a secret. `nil`: another token has encrypted it, or its record was changed.
  package func decrypt(_ secret: EncryptedSecret) -> String? {
    guard let box = try? AES.GCM.SealedBox(combined: secret.ciphertext),
      let value = try? AES.GCM.open(box, using: key(ofSecret: secret.name, user: secret.user))
    else { return nil }
    return String(decoding: value, as: UTF8.self)
  }

  /// The key depends on user and name. Otherwise a writer of the store could give the value to another user.
  private func key(ofSecret name: String, user: String) -> SymmetricKey {
    HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: Data(text.utf8)),
      info: Data("reeve secret \(name) \(user)".utf8),
      outputByteCount: 32
    )
  }
}
