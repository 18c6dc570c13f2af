import Foundation
import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Logs browsers in and out. They can't send a token in a header by themselves.
struct Login: Sendable {
  let authenticator: RequestAuthenticator
  let gate: Gate
  let connections: WebConnections

  private static let bodyMax = 4_096
  private static let bodyTime = Duration.seconds(10)

  func add(to router: Router<WebContext>) {
    // The link of `reeve ui` works once. After that, it only opens the page, which asks for a token.
    router.get("login") { request, context in
      var response = Response(status: .seeOther, headers: [.location: "/", .cacheControl: "no-store"])
      guard let code = request.uri.queryParameters.get("code") else { return response }
      if let user = authenticator.sessions.takeLink(code) {
        let (cookie, key) = try await logIn(user, context)
        // Browsers send a fragment to no server.
        response.headers[.setCookie] = cookie
        response.headers[.location] = "/#key=\(key)"
      } else {
        gate.recordRejection(of: request.uri.path, from: context.peer)
      }
      return response
    }
    router.post("login") { request, context in
      let body = try await readBody(of: request, upTo: Self.bodyMax, within: Self.bodyTime)
      guard let loginBody = try? JSONDecoder().decode(Body.self, from: Data(body)) else {
        throw Refusal(.invalid, field: "token", "the request has no token", hint: "send {\"token\": \"…\"}")
      }
      let user: UserToken
      do throws(Refusal) { user = try authenticator.verifier.verify(loginBody.token) } catch {
        gate.recordRejection(of: request.uri.path, from: context.peer)
        throw APIFailure.loginRequired(error)
      }
      let (cookie, key) = try await logIn(user, context)
      return Response(status: .noContent, headers: [.setCookie: cookie, .pageKey: key])
    }
    router.post("logout") { request, context in
      for secret in authenticator.secrets(in: request.headers) {
        if let user = authenticator.sessions.user(ofSession: secret) { try record("logout", user, context) }
        await onThread { authenticator.sessions.end(secret) }
      }
      return Response(status: .noContent, headers: [.setCookie: authenticator.cookie("", seconds: 0)])
    }
  }

  /// - Returns: the cookie of the new session, and the key for its page.
  private func logIn(_ user: UserToken, _ context: WebContext) async throws -> (cookie: String, key: String) {
    let budget = connections.budget(of: user.caller, on: context.channel)
    try await budget?.admitCall(waits: true)
    try record("login", user, context)
    let session = try await withBudget(budget) { await onThread { authenticator.sessions.begin(for: user) } }
    let key = authenticator.sessions.pageKey(ofSession: session.secret)
    return (authenticator.cookie(session.secret, seconds: session.seconds), key)
  }

  private func record(_ verb: String, _ user: UserToken, _ context: WebContext) throws {
    try gate.authorize(user.caller, at: context.peer, .view, object: "web page").record(
      verb,
      object: "web page"
    )
  }

  private struct Body: Decodable {
    var token: String
  }
}
