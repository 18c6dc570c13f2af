import HTTPTypes
import Hummingbird
import ReeveModel

// Header names that HTTPTypes lacks.
extension HTTPField.Name {
  static let secFetchSite = literal("Sec-Fetch-Site")
  static let secFetchMode = literal("Sec-Fetch-Mode")
  static let accelBuffering = literal("X-Accel-Buffering")
  static let referrerPolicy = literal("Referrer-Policy")
  static let idempotencyKey = literal(CommandID.header)
  static let pageKey = literal("Reeve-Page-Key")

  private static func literal(_ name: String) -> HTTPField.Name {
    guard let name = HTTPField.Name(name) else { preconditionFailure("\(name) is no name of a header") }
    return name
  }
}
