import HTTPTypes
import Hummingbird

/// The encoding of the messages in an HTTP body.
enum BodyFormat: String {
  case json = "application/json"
  case protobuf = "application/x-protobuf"

  /// The format of a request's body. `nil`: its type isn't supported.
  init?(of request: Request) { self.init(type: request.headers[.contentType] ?? Self.json.rawValue) }

  /// The format that `Accept` prefers. If it names none, the response has the format of the request.
  init(answering request: Request) {
    var best = (format: BodyFormat(of: request) ?? .json, quality: 0.0)
    for item in (request.headers[.accept] ?? "").filter({ $0 != " " }).split(separator: ",") {
      let quality = item.split(separator: ";q=").dropFirst().first.flatMap { Double($0) } ?? 1
      if let format = BodyFormat(type: String(item)), quality > best.quality { best = (format, quality) }
    }
    self = best.format
  }

  private init?(type: String) {
    switch type.prefix(while: { $0 != ";" && $0 != " " }).lowercased() {
    // The second type is the default of curl.
    case Self.json.rawValue, "application/x-www-form-urlencoded": self = .json
    case Self.protobuf.rawValue, "application/protobuf": self = .protobuf
    default: return nil
    }
  }
}
