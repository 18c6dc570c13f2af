import Foundation
import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveRuntime

/// Accepts requests with a token or a login cookie, unless another site caused them.
///
/// Browsers send requests for any open page. A page can also give this machine a name of its own (DNS
/// rebinding). In that case, `Host` contains the foreign name. Otherwise `Origin` or `Sec-Fetch-Site`
/// identifies the page.
struct RequestAuthenticator: Sendable {
  let verifier: TokenVerifier
  let sessions: WebSessions
  /// Accepted host names of this machine, in addition to its addresses.
  private let acceptedHostNames: Set<String>
  /// Includes the cluster, because browsers ignore ports in cookies. Clusters on one machine would overwrite
  /// each other's cookie.
  private let cookieName: String
  private let usesHTTPS: Bool

  init(_ sessions: WebSessions, settings: WebSettings) {
    self.sessions = sessions
    verifier = sessions.verifier
    usesHTTPS = settings.usesHTTPS
    cookieName = "reeve-\(sessions.clusterDigest.prefix(8))"
    acceptedHostNames = Set(
      (settings.names + ["localhost", ProcessInfo.processInfo.hostName]).map { $0.lowercased() }
    )
  }

  /// - Throws: if another site has caused the request.
  func checkSource(of request: Request) throws(Refusal) {
    // Pages of other sites don't know a token, so the request can't come from them.
    if let header = request.headers[.authorization], (try? verifier.verify(header: header)) != nil { return }
    let host = request.head.authority ?? ""
    guard isOurs(host) else {
      throw Refusal(
        .denied,
        field: "Host",
        "unknown host name \(host.quoted)",
        hint: "use the address of this machine, or add the name with --http-name"
      )
    }
    if let origin = request.headers[.origin], origin != "http://\(host)", origin != "https://\(host)" {
      throw Refusal(.denied, field: "Origin", "cross-site requests from \(origin) aren't allowed")
    }
    // Links on other sites may open a page, but do nothing else.
    if let site = request.headers[.secFetchSite], site == "cross-site" || site == "same-site",
      request.headers[.secFetchMode] != "navigate" || request.method != .get
    {
      throw Refusal(.denied, field: "Sec-Fetch-Site", "cross-site requests aren't allowed")
    }
  }

  /// Finds the user of a request. An `Authorization` header with a token takes precedence over the cookie.
  /// - Throws: `denied` with the reason and the next step.
  func user(of headers: HTTPFields, key: String?) throws(Refusal) -> UserToken {
    if let header = Self.bearer(in: headers) { return try verifier.verify(header: header) }
    let sessionSecret = secrets(in: headers).first { sessions.isPageKey(key ?? "", ofSession: $0) }
    if let user = sessionSecret.flatMap({ sessions.user(ofSession: $0) }) { return user }
    throw Refusal(
      .denied,
      "you aren't logged in",
      hint: "send your token as `Authorization: Bearer TOKEN`, or open the link from `reeve ui`"
    )
  }

  /// The header with a token. A proxy may add a header of another scheme for its own login.
  static func bearer(in headers: HTTPFields) -> String? {
    headers[.authorization].flatMap { $0.hasPrefix("Bearer ") ? $0 : nil }
  }

  /// The query parameter for the key of the page. Links and event streams can't send a header.
  static let keyParameter = "pageKey"

  /// The second secret of a session, which only the page itself can read.
  ///
  /// Browsers send the cookie to all ports of a host, and so to the servers of its other users.
  static func pageKey(in request: Request) -> String? {
    request.headers[.pageKey] ?? request.uri.queryParameters.get(keyParameter)
  }

  /// The values of this cluster's cookies.
  func secrets(in headers: HTTPFields) -> [String] {
    headers[values: .cookie].joined(separator: "; ").split(separator: ";").compactMap { cookie in
      let parts = cookie.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
      return parts.count == 2 && parts[0] == cookieName ? String(parts[1]) : nil
    }
  }

  /// The header that keeps a browser logged in. Zero seconds remove the cookie.
  func cookie(_ secret: String, seconds: Int64) -> String {
    "\(cookieName)=\(secret); Max-Age=\(seconds); Path=/; HttpOnly; SameSite=Strict\(usesHTTPS ? "; Secure" : "")"
  }

  /// Returns whether the host is an address or one of the accepted names. Addresses are safe, because DNS
  /// can't redefine them.
  private func isOurs(_ host: String) -> Bool {
    var name = host[...]
    if let colon = name.lastIndex(of: ":"), !name.hasSuffix("]") { name = name[..<colon] }
    if name.hasPrefix("["), name.hasSuffix("]") { return true }
    let isAddress = !name.isEmpty && name.allSatisfy { $0.isASCII && ($0.isNumber || $0 == ".") }
    return isAddress || acceptedHostNames.contains(name.lowercased())
  }
}
