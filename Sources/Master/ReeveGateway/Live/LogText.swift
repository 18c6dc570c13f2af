package import NIOCore
import ReeveModel
import ReeveOutput

/// Turns the output of a task into events.
///
/// Events contain only complete characters. Their IDs contain the position up to which the client then knows
/// the output.
package struct LogText: Sendable {
  private var position: LogPosition
  /// The incomplete character at the end of each stream.
  private var rest: [[UInt8]] = [[], []]

  package init(from position: LogPosition) { self.position = position }

  package mutating func events(of news: LogNews) -> [ByteBuffer] {
    switch news {
    case .pulse: return [ByteBuffer(string: ":\n\n")]
    case .output(let isStderr, let piece): return output(piece, isStderr: isStderr)
    case .ended(let view, let missing):
      let torn = [false, true].flatMap { flush(isStderr: $0) }
      let fields = TaskRow(view).fields + [Field("missing", .word(missing?.text ?? ""))]
      return torn + [.event("end", id: position.id, fields)]
    }
  }

  private mutating func output(_ piece: LogPiece, isStderr: Bool) -> [ByteBuffer] {
    let stream = isStderr ? 1 : 0
    if piece.attempt != position.attempt { (position, rest) = (LogPosition(in: piece.attempt), [[], []]) }
    // If bytes are missing in between, the incomplete character can't be continued.
    if piece.offset != position[isStderr] + UInt64(rest[stream].count) { rest[stream] = [] }
    let start = piece.offset - UInt64(rest[stream].count)
    let bytes = rest[stream] + piece.bytes
    let whole = bytes.wholeCharacters
    rest[stream] = Array(bytes[whole...])
    position[isStderr] = start + UInt64(whole)
    return whole == 0 ? [] : [event(bytes[..<whole], at: start, isStderr: isStderr)]
  }

  /// Sends incomplete characters as they are, because nothing follows.
  private mutating func flush(isStderr: Bool) -> [ByteBuffer] {
    let (stream, start) = (isStderr ? 1 : 0, position[isStderr])
    guard !rest[stream].isEmpty else { return [] }
    defer { rest[stream] = [] }
    position[isStderr] += UInt64(rest[stream].count)
    return [event(rest[stream][...], at: start, isStderr: isStderr)]
  }

  private func event(_ bytes: ArraySlice<UInt8>, at offset: UInt64, isStderr: Bool) -> ByteBuffer {
    let fields = [
      Field("attempt", .text("\(position.attempt)")), Field("offset", .integer(Int(clamping: offset))),
      Field("text", .text(String(decoding: bytes, as: UTF8.self))),
    ]
    return .event(isStderr ? "stderr" : "stdout", id: position.id, fields)
  }
}

extension [UInt8] {
  /// Number of bytes that form complete characters. The last character may lack up to three bytes.
  fileprivate var wholeCharacters: Int {
    for back in 1...4 where back <= count {
      let byte = self[count - back]
      // A continuation byte in UTF-8.
      if byte & 0xc0 == 0x80 { continue }
      let length = byte < 0xc0 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4
      return length > back ? count - back : count
    }
    return count
  }
}

extension LogPosition {
  fileprivate init(in attempt: AttemptID) {
    self.init()
    self.attempt = attempt
  }

  fileprivate subscript(isStderr: Bool) -> UInt64 {
    get { isStderr ? stderr : stdout }
    set { if isStderr { stderr = newValue } else { stdout = newValue } }
  }

  /// The ID of an event with this position.
  fileprivate var id: String { "\(attempt.rawValue)-\(stdout)-\(stderr)" }

  init?(id: String) {
    let parts = id.split(separator: "-").compactMap { UInt64($0) }
    guard parts.count == 3 else { return nil }
    self.init()
    (attempt, stdout, stderr) = (AttemptID(parts[0]), parts[1], parts[2])
  }
}
