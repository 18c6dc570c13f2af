package import ReeveModel

/// The journal entries that replace the cluster's token, and their consequences.
package struct TokenChange: Sendable {
  /// They must become durable together.
  package let entries: [JournalEntry]
  /// The joined nodes. They keep their names, tasks and files, but need a new invitation.
  package let nodes: [String]
  /// The number of secrets that are encrypted with the new token.
  package private(set) var secrets = 0
  package private(set) var unreadableSecrets = 0
  /// The jobs with active gangs, whose keys follow from the old token.
  package let jobsWithGangs: [String]
  /// Their settings decide which machines get new invitations.
  package let pools: [String]
  /// The number of schedules that are paused, because their next jobs would get logins.
  package let pausedSchedules: Int

  /// - Parameters:
  ///   - state: The state at the end of the journal.
  ///   - old: The hash of the old token. `nil`: it is lost.
  ///   - new: The hash of the new token.
  ///   - trustsJobs: Whether the existing tasks still get logins.
  ///   - encrypt: Returns the new ciphertext of a secret. `nil`: the secret is unreadable.
  /// - Throws: The error of `encrypt`.
  package init(
    of state: ClusterState,
    from old: String?,
    to new: String,
    trustsJobs: Bool,
    encrypt: (EncryptedSecret) throws -> [UInt8]?
  ) rethrows {
    var history = state.credentials.tokenHistory
    history.retired = Set(history.retired + [history.current, old ?? ""]).subtracting(["", new]).sorted()
    history.current = new
    if !trustsJobs { history.firstTrustedTask = state.jobs.nextTask }
    let records = state.credentials.sorted()
    var changes: [AccessChange] = [
      .recorded(CredentialRecord(id: TokenHistory.recordID, .tokenHistory(history))),
      .dropped(records.filter(\.isTokenOrInvitation).map(\.id)),
    ]
    for record in records {
      if let name = record.nodeName {
        changes.append(.recorded(CredentialRecord(id: record.id, .node(name: name, keyDigest: ""))))
      } else if var secret = record.secret, let ciphertext = try encrypt(secret) {
        secret.ciphertext = ciphertext
        changes.append(.recorded(CredentialRecord(id: record.id, .secret(secret))))
        secrets += 1
      } else if record.secret != nil {
        unreadableSecrets += 1
      }
    }
    var entries: [JournalEntry] = changes.map { .accessChanged($0) }
    for var channel in state.messages.channels where !channel.isMail {
      guard let ciphertext = try encrypt(channel.url) else { continue }
      channel.ciphertext = ciphertext
      entries.append(.messagesChanged(.channelSet(channel)))
    }
    let pauses: [JournalEntry] =
      trustsJobs ? [] : state.schedules.keys.map { .scheduleChanged(.paused($0, true)) }
    self.entries = entries + pauses
    pausedSchedules = pauses.count
    nodes = records.compactMap(\.nodeName).sorted()
    let jobs = state.active.filter { state.isActiveGang($0.key) }.map { state.jobs[$0.value.job].head }
    jobsWithGangs = Set(jobs).sorted().map { state.jobs[$0].spec }.map { $0.id.qualified(by: $0.user).text }
    pools = state.pools.table.records.map(\.pool.name)
  }
}
