import FoundationEssentials
package import SwiftProtobuf

/// A message between a framework and its master. Several messages can be combined into one batch.
package protocol BatchedMessage: Message {
  /// The batch in this message. `nil`: it is a single message.
  var carried: Reeve_V1_Batch? { get }
  init(carrying batch: Reeve_V1_Batch)
}

extension BatchedMessage {
  /// Combines messages into as few batches as possible. Each message on a stream costs ten times its content.
  ///
  /// Messages that exceed the size of a batch stay separate.
  package static func gather(_ messages: [Self]) throws -> [Self] {
    guard messages.count > 1 else { return messages }
    var gathered: [Self] = []
    var batch = Reeve_V1_Batch()
    var size = 0
    func close() {
      if !batch.messages.isEmpty { gathered.append(Self(carrying: batch)) }
      (batch, size) = (Reeve_V1_Batch(), 0)
    }
    for message in messages {
      let bytes: Data = try message.serializedBytes()
      if size + bytes.count > batchBytesMax { close() }
      guard bytes.count <= batchBytesMax else {
        gathered.append(message)
        continue
      }
      batch.messages.append(bytes)
      size += bytes.count
    }
    close()
    return gathered
  }

  /// Returns the messages of a batch, or this message if it isn't a batch.
  package func separate() throws(WireError) -> [Self] {
    guard let carried else { return [self] }
    return try parts("batch.messages", carried.messages) { bytes throws(WireError) in
      guard let message = try? Self(serializedBytes: bytes) else {
        throw WireError("", "can't decode a message of \(bytes.count) bytes")
      }
      guard message.carried == nil else { throw WireError("", "nested batch") }
      return message
    }
  }
}

private let batchBytesMax = 256 << 10

extension Reeve_V1_FrameworkUp: BatchedMessage {
  package var carried: Reeve_V1_Batch? { if case .batch(let batch)? = message { batch } else { nil } }

  package init(carrying batch: Reeve_V1_Batch) {
    self.init()
    self.batch = batch
  }
}

extension Reeve_V1_FrameworkDown: BatchedMessage {
  package var carried: Reeve_V1_Batch? { if case .batch(let batch)? = message { batch } else { nil } }

  package init(carrying batch: Reeve_V1_Batch) {
    self.init()
    self.batch = batch
  }
}
