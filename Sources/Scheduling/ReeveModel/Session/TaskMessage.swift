/// A message from a framework to one of its tasks, which reads it as a line.
package struct TaskMessage: Hashable, Sendable {
  package var attempt: AttemptID
  /// The line without its newline.
  package var line: [UInt8]

  /// Maximum length in bytes.
  package static let lengthMax = 64 << 10

  package init(to attempt: AttemptID, _ line: [UInt8]) {
    self.attempt = attempt
    self.line = line
  }

  /// Checks that the bytes form one line of valid length.
  package static func validate(_ data: [UInt8]) throws(Refusal) {
    guard data.count <= lengthMax else {
      throw Refusal(
        .tooLarge,
        field: "data",
        "the message has \(data.count) bytes, but the limit is \(lengthMax)",
        hint: "send it in parts, or send the path of a file"
      )
    }
    if let newline = data.firstIndex(of: UInt8(ascii: "\n")) {
      throw Refusal(
        .invalid,
        field: "data",
        "the message has a newline at byte \(newline), but must be one line",
        hint: "send several messages, or encode the data with base64"
      )
    }
  }
}

/// Messages that travel together, in order. Their size is limited because no sender waits for them.
package struct TaskMessages: Hashable, Sendable {
  package private(set) var all: [TaskMessage] = []
  private var bytes = 0

  package static let bytesMax = 1 << 20
  /// Bytes per message besides its line.
  private static let overheadBytes = 16

  package init() {}

  package var isEmpty: Bool { all.isEmpty }

  /// - Returns: `false` if the message doesn't fit.
  package mutating func add(_ message: TaskMessage) -> Bool {
    let size = message.line.count + Self.overheadBytes
    guard bytes + size <= Self.bytesMax else { return false }
    bytes += size
    all.append(message)
    return true
  }
}
