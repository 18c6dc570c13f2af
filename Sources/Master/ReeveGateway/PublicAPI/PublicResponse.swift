package import SwiftProtobuf
import Synchronization

/// A response of the public API. It is encoded once per format, even if a thousand streams send it.
package final class PublicResponse: Sendable {
  package let message: any Message
  private let encodings = Mutex<[BodyFormat: [UInt8]]>([:])

  package init(_ message: any Message) { self.message = message }

  /// Keys of maps are sorted, so that an unchanged resource keeps its ETag.
  func encoded(as format: BodyFormat) throws -> [UInt8] {
    if let bytes = encodings.withLock({ $0[format] }) { return bytes }
    var json = JSONEncodingOptions()
    var binary = BinaryEncodingOptions()
    json.useDeterministicOrdering = true
    binary.useDeterministicOrdering = true
    let bytes: [UInt8] =
      try format == .json ? message.jsonUTF8Bytes(options: json) : message.serializedBytes(options: binary)
    encodings.withLock { $0[format] = bytes }
    return bytes
  }
}
