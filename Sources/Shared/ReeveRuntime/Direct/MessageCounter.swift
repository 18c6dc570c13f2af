import NIOCore

/// Follows the boundaries of gRPC messages in the frames of a stream.
struct MessageCounter {
  /// Each message begins with a flag and four bytes for its length.
  static let prefixBytes = 5

  /// The number of complete messages.
  private(set) var count = 0
  /// The size of all frames.
  private(set) var bytes = 0
  /// The length of the current message.
  private(set) var length = 0
  /// The missing bytes of the current message, once its prefix is complete.
  private(set) var missingBytes = 0
  private var receivedPrefixBytes = 0

  var isAtBoundary: Bool { missingBytes == 0 && receivedPrefixBytes == 0 }

  mutating func add(_ frame: ByteBuffer) {
    bytes += frame.readableBytes
    var rest = frame
    while rest.readableBytes > 0 {
      if missingBytes > 0 {
        let skipped = min(missingBytes, rest.readableBytes)
        rest.moveReaderIndex(forwardBy: skipped)
        missingBytes -= skipped
      } else if let byte: UInt8 = rest.readInteger() {
        length = receivedPrefixBytes == 0 ? 0 : length << 8 | Int(byte)
        receivedPrefixBytes = (receivedPrefixBytes + 1) % Self.prefixBytes
        if receivedPrefixBytes == 0 { missingBytes = length }
      }
      if isAtBoundary { count += 1 }
    }
  }
}
