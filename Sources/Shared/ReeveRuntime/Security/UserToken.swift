import Glibc
package import ReeveModel

/// The content of a user's token. The cluster's token signs it with HMAC, so every master can verify it.
package struct UserToken: Hashable, Sendable {
  /// The number by which the token is listed and revoked. 0 and `taskLoginID`: it is short-lived, and isn't listed.
  package let id: UInt64
  package let caller: Caller
  /// The end of its validity, in seconds since 1970.
  package var expires: Int64

  /// The ID of the logins of all tasks.
  package static let taskLoginID = UInt64.max - 1

  /// The ID decides the origin of the caller.
  package init(id: UInt64 = 0, caller: Caller, expires: Int64) {
    let origin: Caller.Origin =
      switch id {
      case 0: .local
      case Self.taskLoginID: .task
      default: .token
      }
    self.id = id
    self.caller = Caller(user: caller.user, access: caller.access, origin: origin)
    self.expires = expires
  }

  /// Creates an unlisted token that is valid from now on.
  package init(caller: Caller, for lifetime: TimeSpan) {
    self.init(caller: caller, expires: WallTime.machine.wholeSeconds + lifetime.microseconds / 1_000_000)
  }

  /// Creates the login for a task of a user.
  package init(forTaskOf user: String, at now: WallTime = .machine) {
    let expires = now.wholeSeconds + UserRecord.taskLoginLifetime.microseconds / 1_000_000
    self.init(id: Self.taskLoginID, caller: Caller(user: user, access: .user), expires: expires)
  }

  /// The number by which the token can be revoked. 0: it has none.
  var credential: UInt64 { caller.origin == .token ? id : 0 }

  static let prefix = "reeve1."

  /// Reads a token without checking its signature. `nil`: the text isn't a complete token.
  package init?(unverified text: String) {
    let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard parts.count == 6, text.hasPrefix(Self.prefix), parts[5].utf8.count == 64,
      let id = UInt64(parts[1], radix: 16), let access = AccessLevel(rawValue: parts[2]),
      let expires = Int64(parts[3]), let bytes = [UInt8](base64URL: parts[4]),
      let user = String(validating: bytes, as: UTF8.self)
    else { return nil }
    self.init(id: id, caller: Caller(user: user, access: access), expires: expires)
  }

  /// Returns `reeve1.ID.ACCESS.EXPIRES.USER.SIGNATURE`, with the user in Base64.
  package func signed(by token: Token) -> String {
    let user = Array(caller.user.utf8).base64URL
    let content = "\(Self.prefix)\(String(id, radix: 16)).\(caller.access.rawValue).\(expires).\(user)"
    return "\(content).\(token.code(of: content, for: .user))"
  }
}

/// Checks the tokens that users send to a master.
package struct TokenVerifier: Sendable {
  private let token: Token
  private let owner = Caller(user: userName(of: geteuid()), access: .operator)
  private let active: ActiveCredentials

  /// - Parameters:
  ///   - token: The cluster's token. It is valid itself, as an operator with the name of this process's user.
  ///   - active: The listed tokens that aren't revoked.
  package init(_ token: Token, active: ActiveCredentials) {
    self.token = token
    self.active = active
  }

  /// Verifies the value of an `Authorization` header.
  /// - Throws: `denied` with the reason and the next step.
  package func verify(header: String?) throws(Refusal) -> UserToken {
    guard let header, header.hasPrefix("Bearer ") else {
      throw Self.refusal(
        "the request has no token",
        hint: "set REEVE_TOKEN_FILE, or send `Authorization: Bearer TOKEN`"
      )
    }
    return try verify(String(header.dropFirst("Bearer ".count)))
  }

  /// Verifies the text of a token.
  /// - Throws: `denied` with the reason and the next step.
  package func verify(_ text: String, at now: WallTime = .machine) throws(Refusal) -> UserToken {
    if token.matches(text.utf8) { return UserToken(caller: owner, expires: .max) }
    guard let presentedToken = UserToken(unverified: text) else {
      throw Self.refusal(
        text.hasPrefix(UserToken.prefix)
          ? "the token is incomplete or damaged"
          : "the token doesn't belong to this cluster",
        hint: text.hasPrefix(UserToken.prefix) ? "copy the whole token again" : Self.advice
      )
    }
    guard Token(text: presentedToken.signed(by: token)).matches(text.utf8) else {
      throw Self.refusal("the token belongs to another cluster, or was changed", hint: Self.advice)
    }
    try check(presentedToken, at: now)
    return presentedToken
  }

  /// Checks that a token with a correct signature has neither expired nor lost its rights.
  package func check(_ presentedToken: UserToken, at now: WallTime = .machine) throws(Refusal) {
    guard now.wholeSeconds < presentedToken.expires else {
      throw Self.refusal(
        "the token of \(presentedToken.caller.user.quoted) expired at \(utcText(presentedToken.expires)), and the "
          + "master's clock shows \(utcText(now.wholeSeconds))",
        hint: Self.advice
      )
    }
    guard active.contains(presentedToken.credential) else {
      throw Self.refusal("the token of \(presentedToken.caller.user.quoted) was revoked", hint: Self.advice)
    }
    try active.checkOwner(of: presentedToken, at: now)
  }

  private static let advice = "ask an operator for a new one from `reeve token create`"

  private static func refusal(_ message: String, hint: String) -> Refusal {
    Refusal(.denied, field: "token", message, hint: hint)
  }
}

/// The name of a user of this machine. If the user has none, its number.
package func userName(of user: UInt32) -> String { accountName(of: user) ?? "\(user)" }

/// The name of the account with this user ID. `nil`: the ID has no account.
package func accountName(of user: UInt32) -> String? {
  var entry = passwd()
  var entryPointer = UnsafeMutablePointer<passwd>?.none
  return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 16_384) { buffer in
    guard let start = buffer.baseAddress, getpwuid_r(user, &entry, start, buffer.count, &entryPointer) == 0,
      entryPointer != nil
    else { return nil }
    return String(cString: entry.pw_name)
  }
}
