/// A part of the input, or the question how much the task has.
package struct InputPiece: Equatable, Sendable {
  /// The attempt that has read everything before. `.none`: no attempt has read anything.
  package var attempt: AttemptID
  package var offset: UInt64
  package var bytes: [UInt8]
  /// Whether nothing follows.
  package var isLast: Bool

  package init(attempt: AttemptID, offset: UInt64, bytes: [UInt8], isLast: Bool) {
    self.attempt = attempt
    self.offset = offset
    self.bytes = bytes
    self.isLast = isLast
  }
}

/// Standard input on its way from a client to a task.
///
/// It keeps the beginning, so that another attempt can read everything again.
package struct InputBuffer: Sendable {
  /// The answer of the node.
  package struct Receipt: Equatable, Sendable {
    /// The current attempt. `.none`: the task isn't running.
    package var attempt: AttemptID
    /// Number of bytes that it has got.
    package var taken: UInt64
    /// Whether it takes no more.
    package var isClosed: Bool

    package init(attempt: AttemptID, taken: UInt64, isClosed: Bool) {
      self.attempt = attempt
      self.taken = taken
      self.isClosed = isClosed
    }
  }

  private let keptMax: Int
  /// The bytes from `start` on.
  private var bytes: [UInt8] = []
  private var start: UInt64 = 0
  private var isWhole = false
  private var progress = Receipt(attempt: .none, taken: 0, isClosed: false)

  /// - Parameter keptMax: the number of bytes that are kept for another attempt.
  package init(keptMax: Int = Limits.inputBytes) { self.keptMax = keptMax }

  private var end: UInt64 { start + UInt64(bytes.count) }

  /// Whether the task takes no more.
  package var isClosed: Bool { progress.isClosed }

  package mutating func append(_ extraBytes: [UInt8]) { bytes += extraBytes }

  /// Nothing follows.
  package mutating func finish() { isWhole = true }

  /// The next piece for the task. `nil`: it has everything.
  package func next(atMost count: Int) -> InputPiece? {
    guard !progress.isClosed, progress.taken < end || isWhole else { return nil }
    // A client that was started again may have less than the task.
    let first = min(Int(progress.taken - start), bytes.count)
    let piece = bytes[first...].prefix(count)
    return InputPiece(
      attempt: progress.attempt,
      offset: progress.taken,
      bytes: Array(piece),
      isLast: isWhole && first + piece.count == bytes.count
    )
  }

  /// The question whether another attempt runs by now. `nil`: none needs anything.
  package var question: InputPiece? {
    guard end > 0 || isWhole else { return nil }
    return InputPiece(attempt: progress.attempt, offset: progress.taken, bytes: [], isLast: false)
  }

  /// Takes over the answer of the node.
  /// - Throws: if another attempt needs input that isn't kept any more.
  package mutating func recordReceipt(_ newReceipt: Receipt) throws(Refusal) {
    guard newReceipt.attempt != .none else { return }
    guard newReceipt.taken >= start else {
      throw Refusal(
        .unavailable,
        "the task was restarted, and the start of its standard input is no longer available",
        hint: "run the command again"
      )
    }
    progress = newReceipt
    guard end > UInt64(keptMax) else { return }
    let read = min(Int(newReceipt.taken - start), bytes.count)
    bytes.removeFirst(read)
    start += UInt64(read)
  }
}
