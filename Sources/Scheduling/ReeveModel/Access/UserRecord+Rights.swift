// The one decision whether the rights of a user have ended.
extension UserRecord {
  /// The basis on which something acts in the name of a user.
  package enum Mandate: Sendable {
    /// A login that was verified for this request.
    case login
    /// A job, a schedule or the login of a task. These outlive the login that has caused them.
    case work(since: WallTime, now: WallTime)
  }

  /// Rejects an action in the name of a user who is disabled, or whose last token was revoked or has expired.
  package func checkRights(_ mandate: Mandate) throws(Refusal) {
    if case .work(let since, let now) = mandate {
      if isRevoked(forWorkSince: since) {
        throw Refusal(
          .denied,
          field: "user",
          "the last token of user \(name.quoted) was revoked",
          hint: "ask an operator for a new token, or to run \(enablingCommand)"
        )
      }
      if !isLocal, expires != .none, expires <= now {
        throw Refusal(
          .denied,
          field: "user",
          "the last token of user \(name.quoted) has expired",
          hint: "ask an operator for a new one from `reeve token create`"
        )
      }
    }
    if isDisabled {
      let hint = "ask an operator to run \(enablingCommand)"
      throw Refusal(.denied, field: "user", "user \(name.quoted) is disabled", hint: hint)
    }
  }

  /// A local user can begin new work. The margin excludes requests that were under way at the revocation.
  private func isRevoked(forWorkSince since: WallTime) -> Bool {
    guard revoked != .none else { return false }
    return !isLocal || since.microseconds - revoked.microseconds <= Self.taskLoginLifetime.microseconds
  }

  private var enablingCommand: String { "`reeve users set \(name.shellWord) --enable`" }
}
