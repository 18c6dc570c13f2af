import NIOCore
import ReeveGateway
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Output as events") struct LogTextTests {
  private var text = LogText(from: LogPosition())
  private let attempt = AttemptID(5)

  private mutating func told(_ bytes: [UInt8], at offset: UInt64, of attempt: AttemptID? = nil) -> [String] {
    let piece = LogPiece(of: attempt ?? self.attempt, offset: offset, bytes: bytes, size: 100)
    return text.events(of: .output(isStderr: false, piece)).map { String(buffer: $0) }
  }

  @Test mutating func `split characters are sent whole, and the event ID holds the offset so far`() {
    let euro = Array("€".utf8)
    let first = told([0x61] + euro[..<2], at: 0)
    #expect(first.count == 1 && first[0].contains("\"text\":\"a\"") && first[0].hasPrefix("id: 5-1-0\n"))
    let next = told([euro[2], 0x62], at: 3)
    #expect(next[0].contains("\"offset\":1,\"text\":\"€b\"") && next[0].hasPrefix("id: 5-5-0\n"))
    #expect(told([euro[0]], at: 5).isEmpty)
    // The output has a gap here. The line after it belongs to another attempt.
    #expect(told([0x63], at: 50)[0].contains("\"offset\":50,\"text\":\"c\""))
    #expect(told([0x64], at: 0, of: AttemptID(6))[0].hasPrefix("id: 6-1-0\n"))
  }

  @Test mutating func `invalid UTF-8 is still shown`() {
    #expect(told([0xff, 0x80, 0x80, 0x80, 0x80], at: 0).count == 1)
    #expect(told([0xe2], at: 5).isEmpty)
    let end = text.events(
      of: .ended(TaskView(number: TaskNumber(1), name: "t", job: JobID("j"), state: .succeeded), missing: nil)
    )
    #expect(end.map { String(buffer: $0) }.first?.contains("\u{fffd}") == true && end.count == 2)
  }
}
