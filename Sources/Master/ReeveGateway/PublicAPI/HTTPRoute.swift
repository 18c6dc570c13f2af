import HTTPTypes
import ReeveAPI

/// The HTTP request that calls a method of the public API.
struct HTTPRoute: Sendable {
  let method: HTTPRequest.Method
  /// The template, such as `/v1/jobs/{job_id}:cancel`.
  let path: String
  /// `*`: the body is the whole request. Empty: the request has no body.
  let body: String
  /// The parts between the slashes, without the verb.
  private let pathSegments: [Substring]
  /// The end of the path, such as `:cancel`. Empty: there is none.
  let verb: Substring

  /// `nil`: the rule is empty.
  init?(_ rule: Reeve_Api_V1_HttpRule) {
    switch rule.pattern {
    case .get(let template):
      method = .get
      path = template
    case .post(let template):
      method = .post
      path = template
    case .patch(let template):
      method = .patch
      path = template
    case .delete(let template):
      method = .delete
      path = template
    case nil: return nil
    }
    body = rule.body
    verb = path.drop { $0 != ":" }
    pathSegments = path.dropLast(verb.count).split(separator: "/", omittingEmptySubsequences: false)
  }

  /// The fields that the path sets.
  var variables: [String] {
    pathSegments.filter { $0.hasPrefix("{") }.map { String($0.dropFirst().dropLast()) }
  }

  /// Compares a request's path with the template.
  /// - Returns: The values of `variables`, still percent-encoded. `nil`: the path doesn't match.
  func match(_ requested: String) -> [Substring]? {
    guard requested.hasSuffix(verb) else { return nil }
    let parts = requested.dropLast(verb.count).split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == pathSegments.count,
      zip(pathSegments, parts).allSatisfy({ $0.hasPrefix("{") ? !$1.isEmpty : $0 == $1 })
    else { return nil }
    return zip(pathSegments, parts).filter { $0.0.hasPrefix("{") }.map(\.1)
  }
}
