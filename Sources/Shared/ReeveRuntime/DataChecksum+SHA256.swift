import Crypto
package import ReeveModel

extension DataChecksum {
  /// Computes the checksum of some bytes.
  package static func sha256(of bytes: [UInt8]) -> DataChecksum {
    guard let checksum = DataChecksum(bytes: Array(SHA256.hash(data: bytes))) else {
      fatalError("a SHA-256 has another length than \(byteCount) bytes")
    }
    return checksum
  }
}
