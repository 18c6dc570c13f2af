import Foundation
package import ReeveAPI
import ReeveModel

/// Turns the messages of `StreamLogs` into plain text. Lines in brackets say where output is missing.
package struct PlainOutput: Sendable {
  private var attempt = ""
  /// The number of bytes of each stream of the attempt that were written or skipped.
  private var offsetsByStream: [Reeve_Api_V1_LogStream: Int64] = [:]

  package init() {}

  package mutating func text(of message: Reeve_Api_V1_StreamLogsResponse) -> [UInt8] {
    guard message.warning.isEmpty else { return Self.remark(message.warning) }
    guard !message.data.isEmpty else { return [] }
    if message.attemptID != attempt {
      attempt = message.attemptID
      offsetsByStream = [:]
    }
    let gap = message.offset - offsetsByStream[message.stream, default: 0]
    offsetsByStream[message.stream] = message.offset + Int64(message.data.count)
    return (gap > 0 ? Self.remark("\(Amounts.size(gap)) of output omitted") : []) + Array(message.data)
  }

  static func remark(_ text: String) -> [UInt8] { Array("\n[\(text)]\n".utf8) }
}
