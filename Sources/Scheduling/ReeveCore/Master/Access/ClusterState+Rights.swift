import ReeveModel

// The rights of work that continues without a request of its user.
extension ClusterState {
  /// Rejects logins and messages for a job whose owner has no rights any more.
  func checkRights(of job: JobNumber, at now: Now) throws(Refusal) {
    try limits[jobs[job].spec.user].checkRights(.work(since: jobs[job].submitted, now: now.machineWall))
  }

  /// Each revocation stops a schedule, because the thief of the token may have set it.
  func checkRights(of schedule: JobSchedule, at now: Now) throws(Refusal) {
    try limits[schedule.job.user].checkRights(.work(since: .none, now: now.machineWall))
  }

  /// The reason why a framework can't use its role any more. `nil`: it can.
  func roleRefusal(of framework: FrameworkNumber) -> Refusal? {
    let info = frameworks[framework].info
    return RoleAccess(of: info.user, in: self).refusal(of: info.role, isFramework: true)
  }

  /// The tasks of an operator log in at the level `user`. Therefore, a user with unfinished tasks stays an operator.
  func userRecord(afterSubmissionBy caller: Caller) -> UserRecord {
    var record = limits[caller.user]
    if caller.origin == .local { record.isLocal = true }
    if caller.access == .operator {
      // A request with a listed token may have been under way at its revocation.
      if caller.origin == .local { record.revoked = .none }
      if record.revoked == .none { record.isOrdinary = false }
    } else if !record.isOrdinary, !hasUnfinishedTasks(caller.user) {
      record.isOrdinary = true
    }
    return record
  }

  /// The record of a token's user, after the token was created or revoked. `nil`: it doesn't change.
  func userRecord(afterChangeOf token: CredentialRecord, by actor: String, at now: WallTime) -> UserRecord? {
    guard case .user(let owner) = token.purpose, owner.access >= .user else { return nil }
    var record = limits[owner.user]
    var validTokens: [(access: AccessLevel, expires: WallTime)] = []
    for other in credentials.records.values where !other.hasExpired(at: now) {
      guard case .user(let caller) = other.purpose, caller.user == owner.user, caller.access >= .user else {
        continue
      }
      validTokens.append((caller.access, other.expires))
    }
    let isRevocation = credentials.records[token.id] == nil
    // Work before a user's first token has come through a local login.
    if !isRevocation, record.expires == .none, hasWork(owner.user) { record.isLocal = true }
    if let latest = validTokens.map(\.expires).max() {
      record.expires = latest
      record.revoked = .none
    }
    // A local operator who tidies up their own tokens hasn't lost access.
    guard isRevocation, owner.user != actor || !record.isLocal else { return record }
    if validTokens.isEmpty { record.revoked = now }
    if owner.access == .operator, !validTokens.contains(where: { $0.access == .operator }) {
      record.isOrdinary = true
    }
    return record
  }

  func hasUnfinishedTasks(_ user: String) -> Bool {
    jobs.users[name: user].map { jobs.users[$0].unfinishedCount > 0 } ?? false
  }

  private func hasWork(_ user: String) -> Bool {
    hasUnfinishedTasks(user) || schedules.bytesByUser[user] != nil
  }
}
