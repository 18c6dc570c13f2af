import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Standard input on its way to a task") struct InputBufferTests {
  private let first: AttemptID = 1
  private let second: AttemptID = 2
  private var buffer = InputBuffer(keptMax: 8)

  private mutating func recordReceipt(_ attempt: AttemptID, _ taken: UInt64, isClosed: Bool = false) throws {
    try buffer.recordReceipt(InputBuffer.Receipt(attempt: attempt, taken: taken, isClosed: isClosed))
  }

  private func piece(_ attempt: AttemptID, _ offset: UInt64, _ text: String, isLast: Bool = false)
    -> InputPiece
  {
    InputPiece(attempt: attempt, offset: offset, bytes: Array(text.utf8), isLast: isLast)
  }

  @Test mutating func `a task gets each byte once, and then the end`() throws {
    #expect(buffer.next(atMost: 4) == nil && buffer.question == nil)
    buffer.append(Array("abcdef".utf8))
    #expect(buffer.next(atMost: 4) == piece(.none, 0, "abcd"))
    // The task isn't running yet.
    try recordReceipt(.none, 0)
    #expect(buffer.next(atMost: 4) == piece(.none, 0, "abcd"))
    try recordReceipt(first, 3)
    #expect(buffer.next(atMost: 4) == piece(first, 3, "def"))
    try recordReceipt(first, 6)
    #expect(buffer.next(atMost: 4) == nil)
    buffer.finish()
    #expect(buffer.next(atMost: 4) == piece(first, 6, "", isLast: true))
    try recordReceipt(first, 6, isClosed: true)
    #expect(buffer.next(atMost: 4) == nil && buffer.question == piece(first, 6, ""))
  }

  @Test mutating func `another attempt gets everything again`() throws {
    buffer.append(Array("abcd".utf8))
    buffer.finish()
    try recordReceipt(first, 4, isClosed: true)
    try recordReceipt(second, 0)
    #expect(buffer.next(atMost: 9) == piece(second, 0, "abcd", isLast: true))
  }

  @Test mutating func `a client that was started again sends only what the task lacks`() throws {
    buffer.append(Array("ab".utf8))
    try recordReceipt(first, 3)
    #expect(buffer.next(atMost: 4) == nil)
    buffer.append(Array("cd".utf8))
    #expect(buffer.next(atMost: 4) == piece(first, 3, "d"))
    buffer.finish()
    try recordReceipt(first, 6)
    #expect(buffer.next(atMost: 4) == piece(first, 6, "", isLast: true))
  }

  @Test mutating func `if the beginning isn't kept any more, another attempt is refused`() throws {
    buffer.append(Array("abcdefghi".utf8))
    try recordReceipt(first, 9)
    buffer.append(Array("j".utf8))
    #expect(buffer.next(atMost: 4) == piece(first, 9, "j"))
    #expect(throws: Refusal.self) { try recordReceipt(second, 0) }
  }
}
