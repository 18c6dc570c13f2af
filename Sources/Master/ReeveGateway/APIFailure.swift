import HTTPTypes
import Hummingbird
import NIOCore
package import ReeveAPI
package import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// A failed HTTP request. Its body is the message `ApiError`.
struct APIFailure: Error {
  let refusal: Refusal
  private let status: HTTPResponse.Status
  private var headers = HTTPFields()

  init(_ refusal: Refusal, status: HTTPResponse.Status, headers: HTTPFields = [:]) {
    self.refusal = refusal
    self.status = status
    self.headers = headers
  }

  init(_ error: any Error) {
    switch error {
    case let failure as APIFailure: self = failure
    case is CancellationError: self.init(Refusal(.unavailable, "the master is stopping", hint: "try again"))
    default:
      guard let refusal = Refusal(error) else {
        self.init(Refusal(.unavailable, "internal error: \(error)"), status: .internalServerError)
        return
      }
      self.init(refusal, status: refusal.code.httpStatus)
      if refusal.retryMillis > 0 { headers[.retryAfter] = "\((refusal.retryMillis + 999) / 1_000)" }
    }
  }

  /// A request has neither a valid token nor a valid cookie.
  static func loginRequired(_ refusal: Refusal) -> APIFailure {
    APIFailure(refusal, status: .unauthorized, headers: [.wwwAuthenticate: "Bearer"])
  }

  static func unknownPath(of request: Request) -> APIFailure {
    APIFailure(
      Refusal(.notFound, "path \(request.uri.path.quoted) not found", hint: APISchema.seeDescription)
    )
  }

  var json: [UInt8] {
    let texts = [
      ("code", refusal.code.rawValue), ("field", refusal.field), ("message", refusal.message),
      ("hint", refusal.hint),
    ]
    var bytes: [UInt8] = []
    JSON.write(.object(texts.map { Field($0, .text($1)) }), into: &bytes)
    return bytes
  }

  /// Encoding fails only beyond 2 GiB.
  var protobuf: [UInt8] { (try? Reeve_Api_V1_ApiError(refusal).serializedBytes()) ?? [] }

  func response(to request: Request) -> Response {
    let format = BodyFormat(answering: request)
    return Response(
      status: status,
      headers: headers + [.contentType: format.rawValue, .cacheControl: "no-store"],
      body: ResponseBody(
        byteBuffer: ByteBuffer(bytes: format == .protobuf ? protobuf : json + [UInt8(ascii: "\n")])
      )
    )
  }
}

extension Reeve_Api_V1_ApiError {
  package init(_ refusal: Refusal) {
    self.init()
    code = refusal.code.rawValue
    field = refusal.field
    message = refusal.message
    hint = refusal.hint
  }
}

extension Refusal.Code {
  fileprivate var httpStatus: HTTPResponse.Status {
    switch self {
    case .invalid, .unknownKey, .syntax, .cycle, .unknownDependency, .duplicate: .badRequest
    case .exceedsLargestNode, .noMatchingNode: .unprocessableContent
    case .conflict: .conflict
    case .notFound: .notFound
    case .tooLarge: .contentTooLarge
    case .denied: .forbidden
    case .rateLimited: .tooManyRequests
    case .unavailable: .serviceUnavailable
    }
  }
}
