import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveRuntime
import Synchronization

/// Accepts requests with the cluster's token or a login cookie, unless another site caused them.
///
/// Browsers send requests for any open page. A page can also give this machine a name of its own (DNS
/// rebinding). In that case, `Host` contains the foreign name. Otherwise `Origin` or `Sec-Fetch-Site`
/// identifies the page.
final class RequestAuthenticator: Sendable {
  private let token: Token
  /// Accepted host names of this machine, in addition to its addresses.
  private let names: Set<String>
  /// Login links that were used. They are kept until they expire.
  private let used = Mutex<Set<String>>([])

  /// How long a browser stays logged in, in seconds.
  private static let session: Int64 = 7 * 86_400

  init(token: Token, names: Set<String>) {
    self.token = token
    self.names = names
  }

  /// - Throws: if another site has caused the request.
  func checkSource(of request: Request) throws(Problem) {
    // Pages of other sites don't know the token, so the request can't come from them.
    if token.isBorne(by: request.headers[.authorization]) { return }
    let host = request.head.authority ?? ""
    guard isOurs(host) else {
      throw Refusal(
        .denied,
        field: "Host",
        "unknown host name \(host.quoted). Use the address of this machine, or add the name with --http-name."
      ).problem
    }
    if let origin = request.headers[.origin], origin != "http://\(host)", origin != "https://\(host)" {
      throw Refusal(.denied, field: "Origin", "Pages of \(origin) may ask nothing here.").problem
    }
    // Links on other sites may open a page, but do nothing else.
    if let site = request.headers[.secFetchSite], site == "cross-site" || site == "same-site",
      request.headers[.secFetchMode] != "navigate" || request.method != .get
    {
      throw Refusal(.denied, field: "Sec-Fetch-Site", "Pages of other sites may ask nothing here.").problem
    }
  }

  func isWelcome(_ request: Request) -> Bool {
    if token.isBorne(by: request.headers[.authorization]) { return true }
    return request.headers[values: .cookie].joined(separator: "; ").split(separator: ";").contains { cookie in
      let parts = cookie.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
      return parts.count == 2 && parts[0] == cookieName
        && token.accepts(String(parts[1]), for: .session, at: Self.now)
    }
  }

  /// - Returns: whether the link is valid and wasn't used before.
  func takeLink(_ pass: String) -> Bool {
    guard token.accepts(pass, for: .login, at: Self.now) else { return false }
    return used.withLock { used in
      used = used.filter { token.accepts($0, for: .login, at: Self.now) }
      return used.insert(pass).inserted
    }
  }

  func isRight(_ other: String) -> Bool { token.matches(other.utf8) }

  /// The cookie that keeps a browser logged in.
  var cookie: String {
    let pass = token.pass(for: .session, until: Self.now + Self.session, nonce: .random(in: 0 ... .max))
    return "\(cookieName)=\(pass); Max-Age=\(Self.session); \(Self.terms)"
  }

  var noCookie: String { "\(cookieName)=; Max-Age=0; \(Self.terms)" }

  private static let terms = "Path=/; HttpOnly; SameSite=Strict"

  /// Includes the cluster, because browsers ignore ports in cookies. Clusters on one machine would overwrite
  /// each other's cookie.
  private var cookieName: String { "reeve-\(token.digest.prefix(8))" }

  private static var now: Int64 { BootClock().now().wall.microseconds / 1_000_000 }

  /// Returns whether the host is an address or one of the accepted names. Addresses are safe, because DNS
  /// can't redefine them.
  private func isOurs(_ host: String) -> Bool {
    var name = host[...]
    if let colon = name.lastIndex(of: ":"), !name.hasSuffix("]") { name = name[..<colon] }
    if name.hasPrefix("["), name.hasSuffix("]") { return true }
    let isAddress = !name.isEmpty && name.allSatisfy { $0.isASCII && ($0.isNumber || $0 == ".") }
    return isAddress || names.contains(name.lowercased())
  }
}

/// Rejects requests without the token or a valid cookie.
struct AuthenticationMiddleware: RouterMiddleware {
  let authenticator: RequestAuthenticator

  @concurrent func handle(
    _ request: Request,
    context: BasicRequestContext,
    next: @concurrent (Request, BasicRequestContext) async throws -> Response
  ) async throws -> Response {
    guard authenticator.isWelcome(request) else {
      var response = Response.problem(
        .unauthorized,
        "This cluster wants its token: send what is in the file `token` of its data directory as "
          + "`Authorization: Bearer TOKEN`, or log in with the link of `reeve ui`.",
        code: Refusal.Code.denied.rawValue
      )
      response.headers[.wwwAuthenticate] = "Bearer"
      return response
    }
    return try await next(request, context)
  }
}
