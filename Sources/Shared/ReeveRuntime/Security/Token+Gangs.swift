import Crypto
import Foundation
package import ReeveModel

extension Token {
  /// The key for the connections between the members of an attempt. Each master derives the same, so it isn't stored.
  package func gangKey(of task: TaskNumber, first: AttemptID) -> String {
    HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: Data(text.utf8)),
      info: Data("reeve gang \(task.rawValue) \(first.rawValue)".utf8),
      outputByteCount: 32
    )
    .withUnsafeBytes { Data($0).base64EncodedString() }
  }
}
