import Foundation
package import ReeveModel
package import ReeveRuntime
import Synchronization

/// The browsers that are logged in, and the links that can log one in.
///
/// A cookie or link is a random secret. Only its HMAC is kept, so the file of sessions contains no secret.
package final class WebSessions: Sendable {
  /// The longest time for which a browser stays logged in.
  private static let sessionSeconds: Int64 = 7 * 86_400
  private static let linkSeconds: Int64 = 600
  /// Further sessions or links of a user replace the ones that expire first.
  package static let perUserMax = 50

  private struct Grant {
    var token: UserToken
    /// Seconds since 1970.
    var end: Int64
  }

  private let token: Token
  let verifier: TokenVerifier
  private let links = Mutex<[String: Grant]>([:])
  private let sessions: Mutex<[String: Grant]>
  /// The file keeps the sessions for the next leader. Its lock keeps writes in order.
  private let file: Mutex<String>

  /// - Parameters:
  ///   - path: the file of sessions. It need not exist.
  ///   - token: the cluster's token. Another token makes all sessions invalid.
  ///   - verifier: tells whether the token of a session has expired or was revoked.
  package init(path: String, token: Token, verifier: TokenVerifier) {
    self.token = token
    self.verifier = verifier
    file = Mutex(path)
    let text = String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    sessions = Mutex(Dictionary(text.split(separator: "\n").compactMap(Self.parse)) { $1 })
  }

  var clusterDigest: String { token.digest }

  /// Returns a code that logs in one browser.
  package func makeLink(for user: UserToken, at now: WallTime = .machine) -> String {
    let code = Self.newSecret()
    let grant = Grant(token: user, end: now.wholeSeconds + Self.linkSeconds)
    links.withLock { Self.insert(grant, for: token.code(of: code, for: .login), into: &$0, at: now) }
    return code
  }

  /// Uses a link up. `nil`: it is unknown, used or expired, or its token is no longer valid.
  package func takeLink(_ code: String, at now: WallTime = .machine) -> UserToken? {
    validToken(of: links.withLock { $0.removeValue(forKey: token.code(of: code, for: .login)) }, at: now)
  }

  /// Begins a session. Waits for the disk.
  /// - Returns: the value of the cookie, and its lifetime in seconds.
  package func begin(for user: UserToken, at now: WallTime = .machine) -> (secret: String, seconds: Int64) {
    let secret = Self.newSecret()
    let grant = Grant(token: user, end: min(user.expires, now.wholeSeconds + Self.sessionSeconds))
    sessions.withLock { Self.insert(grant, for: token.code(of: secret, for: .session), into: &$0, at: now) }
    save()
    return (secret, grant.end - now.wholeSeconds)
  }

  /// Returns the token with which a browser has logged in. `nil`: the session has ended, or never existed.
  package func user(ofSession secret: String, at now: WallTime = .machine) -> UserToken? {
    let key = token.code(of: secret, for: .session)
    return validToken(of: sessions.withLock { $0[key] }, at: now)
  }

  /// The secret that a request needs besides the cookie of its session.
  package func pageKey(ofSession secret: String) -> String { token.code(of: "key \(secret)", for: .session) }

  func isPageKey(_ key: String, ofSession secret: String) -> Bool {
    Token(text: pageKey(ofSession: secret)).matches(key.utf8)
  }

  /// Ends a session. Waits for the disk.
  package func end(_ secret: String) {
    let key = token.code(of: secret, for: .session)
    if sessions.withLock({ $0.removeValue(forKey: key) }) != nil { save() }
  }

  private func validToken(of grant: Grant?, at now: WallTime) -> UserToken? {
    guard let grant, now.wholeSeconds < grant.end, (try? verifier.check(grant.token, at: now)) != nil else {
      return nil
    }
    return grant.token
  }

  private static func insert(
    _ grant: Grant,
    for key: String,
    into allGrants: inout [String: Grant],
    at now: WallTime
  ) {
    allGrants = allGrants.filter { now.wholeSeconds < $0.value.end }
    let userGrants = allGrants.filter { $0.value.token.caller.user == grant.token.caller.user }
    if userGrants.count >= perUserMax, let first = userGrants.min(by: { $0.value.end < $1.value.end }) {
      allGrants[first.key] = nil
    }
    allGrants[key] = grant
  }

  private static func newSecret() -> String { (0..<24).map { _ in UInt8.random(in: 0 ... .max) }.hexadecimal }

  private func save() {
    file.withLock { path in
      let lines = sessions.withLock { $0 }.map { key, grant in
        let user = Array(grant.token.caller.user.utf8).base64URL
        return "\(key) \(grant.token.id) \(grant.token.caller.access.rawValue) \(grant.end) \(user)\n"
      }
      // An old file could revive a session that has ended. Without a file, users only log in again.
      do { try writeWhole(lines.joined(), to: path) } catch { unlink(path) }
    }
  }

  private static func parse(_ line: Substring) -> (String, Grant)? {
    let words = line.split(separator: " ").map(String.init)
    guard words.count == 5, let id = UInt64(words[1]), let access = AccessLevel(rawValue: words[2]),
      let end = Int64(words[3]), let user = [UInt8](base64URL: words[4])
    else { return nil }
    let caller = Caller(user: String(decoding: user, as: UTF8.self), access: access)
    return (words[0], Grant(token: UserToken(id: id, caller: caller, expires: end), end: end))
  }
}
