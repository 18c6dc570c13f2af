import SwiftProtobuf

// Tasks and their nodes exchange messages over a plain socket. Therefore, these messages need their own
// frames.

extension Reeve_V1_TaskRequest {
  /// Encodes the message after its length.
  package func frame() throws -> [UInt8] { try framed(self) }
  package init(bytes: [UInt8]) throws { try self.init(serializedBytes: bytes) }
}

extension Reeve_V1_TaskReply {
  /// Encodes the message after its length.
  package func frame() throws -> [UInt8] { try framed(self) }
  package init(bytes: [UInt8]) throws { try self.init(serializedBytes: bytes) }
}

private func framed(_ message: some Message) throws -> [UInt8] {
  let bytes: [UInt8] = try message.serializedBytes()
  return withUnsafeBytes(of: UInt32(bytes.count).littleEndian) { [UInt8]($0) } + bytes
}
