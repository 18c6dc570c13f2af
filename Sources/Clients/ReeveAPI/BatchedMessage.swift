package import SwiftProtobuf

/// A message of a framework's session. Its field `batch` can hold several others.
package protocol BatchedMessage: Message {
  /// The number of the field `batch`, at most 15.
  static var batchField: UInt8 { get }
}

extension Reeve_Api_V1_OpenSessionRequest: BatchedMessage {
  package static var batchField: UInt8 { 12 }
}

extension Reeve_Api_V1_OpenSessionResponse: BatchedMessage {
  package static var batchField: UInt8 { 7 }
}

/// Far below the 4 MiB that gRPC clients accept by default.
private let batchBytesMax = 256 << 10

extension BatchedMessage {
  /// Combines messages into few batches, because each message on a stream costs ten times its content.
  ///
  /// A message above the size limit gets a batch of its own.
  /// - Returns: Messages that are only good for sending. They hold their content in encoded form, so that measuring
  ///   and sending don't encode it twice.
  package static func batches(of messages: [Self]) throws -> [Self] {
    guard messages.count > 1 else { return messages }
    var batches = [Self]()
    var content = [UInt8]()
    for message in messages {
      let bytes: [UInt8] = try message.serializedBytes()
      if !content.isEmpty, content.count + bytes.count > batchBytesMax {
        batches.append(try Self(encodedBatch: content))
        content = []
      }
      content.appendField(1, bytes)
    }
    return batches + [try Self(encodedBatch: content)]
  }

  private init(encodedBatch: [UInt8]) throws {
    var bytes: [UInt8] = []
    bytes.appendField(Self.batchField, encodedBatch)
    self.init()
    // Protobuf writes unknown fields as they are.
    unknownFields = try Google_Protobuf_Empty(serializedBytes: bytes).unknownFields
  }
}

extension [UInt8] {
  /// Appends a length-delimited field in protobuf's encoding.
  fileprivate mutating func appendField(_ number: UInt8, _ value: [UInt8]) {
    append(number << 3 | 2)
    var length = value.count
    while length >= 0x80 {
      append(UInt8(length & 0x7f) | 0x80)
      length >>= 7
    }
    append(UInt8(length))
    self += value
  }
}
