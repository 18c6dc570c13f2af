import Foundation
import ReeveAPI
import ReeveGateway
import Testing

@Suite("Output as plain text") struct PlainOutputTests {
  private var output = PlainOutput()

  private mutating func text(
    at offset: Int64,
    of stream: Reeve_Api_V1_LogStream = .stdout,
    attempt: String = "1.1"
  ) -> String {
    var message = Reeve_Api_V1_StreamLogsResponse()
    message.data = Data("ab".utf8)
    message.offset = offset
    message.stream = stream
    message.attemptID = attempt
    return String(decoding: output.text(of: message), as: UTF8.self)
  }

  @Test mutating func `a gap is marked in each stream and attempt`() {
    let afterGap = "\n[1KiB of output omitted]\nab"
    let texts = [
      text(at: 0), text(at: 2), text(at: 1_028), text(at: 1_024, of: .stderr), text(at: 1_030),
      text(at: 1_024, attempt: "1.2"),
    ]
    #expect(texts == ["ab", "ab", afterGap, afterGap, "ab", afterGap])
  }

  @Test mutating func `the reason for missing output is the last line`() {
    var message = Reeve_Api_V1_StreamLogsResponse()
    message.warning = "the node is unreachable"
    let text = output.text(of: message)
    #expect(text == Array("\n[the node is unreachable]\n".utf8))
  }
}
