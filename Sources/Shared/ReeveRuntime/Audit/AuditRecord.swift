import Foundation
package import ReeveModel

/// One line of the audit file.
package struct AuditRecord: Hashable, Sendable {
  package var time = WallTime.none
  /// The name of the user. Empty: the peer isn't authenticated.
  package var actor: String
  /// The network address of the peer.
  package var peer: String
  package var action: String
  package var object: String
  /// `ok`, `unauthenticated`, or the code of a refusal.
  package var result: String
  /// The number of rejections that this line stands for.
  package var count = 1
  /// The lines of operators have no quota.
  var isOfOperator = false

  package static let success = "ok"
  package static let unauthenticated = "unauthenticated"
  /// Rejected requests aren't validated, so their objects can have any length.
  private static let objectBytesMax = 1_000

  package init(actor: String, peer: String, action: String, object: String, result: String) {
    self.actor = actor
    self.peer = peer
    self.action = action
    self.result = result
    let isShort = object.utf8.count <= Self.objectBytesMax
    self.object = isShort ? object : String(decoding: object.utf8.prefix(Self.objectBytesMax), as: UTF8.self)
  }

  /// Appends the record as a line of JSON.
  func write(into bytes: inout [UInt8]) {
    let date = Date(timeIntervalSince1970: Double(time.microseconds) / 1e6)
    bytes += "{\"time\":".utf8
    bytes.appendJSON(date.formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true)))
    for (name, text) in [
      (",\"actor\":", actor), (",\"peer\":", peer), (",\"action\":", action), (",\"object\":", object),
      (",\"result\":", result),
    ] {
      bytes += name.utf8
      bytes.appendJSON(text)
    }
    bytes += ",\"count\":\(count)}\n".utf8
  }
}
