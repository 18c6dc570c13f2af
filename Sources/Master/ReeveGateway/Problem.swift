import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveOutput

/// A refusal as problem details (RFC 9457). The code and the field are those of `reeve --json`.
struct Problem: HTTPResponseError {
  let refusal: Refusal

  var status: HTTPResponse.Status {
    switch refusal.code {
    case .invalid, .unknownKey, .syntax, .cycle, .unknownDependency, .duplicate: .badRequest
    case .exceedsLargestNode, .noMatchingNode: .unprocessableContent
    case .conflict: .conflict
    case .notFound: .notFound
    case .tooLarge: .contentTooLarge
    case .denied: .forbidden
    case .unavailable: .serviceUnavailable
    }
  }

  var fields: [Field] {
    Self.fields(
      status,
      refusal.message,
      code: refusal.code.rawValue,
      field: refusal.field,
      hint: refusal.hint
    )
  }

  func response(from request: Request, context: some RequestContext) -> Response { .problem(status, fields) }

  /// - Parameters:
  ///   - status: the HTTP status. Its phrase becomes the title.
  ///   - detail: the problem with its value.
  ///   - code: a code for programs.
  ///   - field: the path of the invalid field. Empty: the whole request.
  ///   - hint: the next step. Empty: there is none.
  /// - Returns: the members of the JSON object.
  static func fields(
    _ status: HTTPResponse.Status,
    _ detail: String,
    code: String,
    field: String,
    hint: String
  ) -> [Field] {
    [
      Field("type", .text("about:blank")), Field("title", .text(status.reasonPhrase)),
      Field("status", .integer(status.code)), Field("detail", .text(detail)), Field("code", .text(code)),
      Field("field", .word(field)), Field("hint", .word(hint)),
    ]
  }
}

extension Refusal {
  var problem: Problem { Problem(refusal: self) }
}

extension Response {
  static func problem(
    _ status: HTTPResponse.Status,
    _ detail: String,
    code: String,
    field: String = "",
    hint: String = ""
  ) -> Response { problem(status, Problem.fields(status, detail, code: code, field: field, hint: hint)) }

  fileprivate static func problem(_ status: HTTPResponse.Status, _ fields: [Field]) -> Response {
    var bytes: [UInt8] = []
    JSON.write(.object(fields), into: &bytes)
    return Response(
      status: status,
      headers: [.contentType: "application/problem+json", .cacheControl: "no-store"],
      body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes))
    )
  }
}
