import ReeveCore
import ReeveModel
import ReeveRuntime

// Tokens and invitations. The call must have passed the gate for `manageAccess`.
extension UserCall {
  /// Creates a user's token. `field` is the name of the lifetime in errors.
  func createToken(for user: Caller, lifetime: TimeSpan, field: String) async throws(Refusal)
    -> (CredentialRecord, ClusterLogin)
  {
    try TaskName.validate(user.user, of: "user", field: "user")
    guard user.user != UserRecord.defaultName else {
      throw Refusal(.invalid, field: "user", "invalid user name \"*\"", hint: "name one user")
    }
    var record = try await newRecord(.user(user), lifetime: lifetime, field: field)
    let addresses = try await masters.reachableAddresses()
    let object = "\(CredentialRecord.text(ofID: record.id)) user=\(user.user) access=\(user.access.rawValue)"
    record = try await change(.create(record), "create-token", object: object).first ?? record
    let token = UserToken(id: record.id, caller: user, expires: record.expires.wholeSeconds)
    return (record, runtime.logins.login(token, at: addresses))
  }

  /// Creates an invitation for `count` machines. `field` is the name of the lifetime in errors.
  func invite(count: UInt32, lifetime: TimeSpan, field: String) async throws(Refusal)
    -> (CredentialRecord, Invitation)
  {
    var record = try await newRecord(.invitation(usesLeft: count), lifetime: lifetime, field: field)
    let addresses = try await masters.reachableAddresses()
    let object = "\(CredentialRecord.text(ofID: record.id)) count=\(count)"
    record = try await change(.create(record), "invite", object: object).first ?? record
    return (record, Invitation(id: record.id, at: addresses, signedBy: runtime.token))
  }

  func tokens() async throws(Refusal) -> [CredentialRecord] { try await runtime.access(.list) }

  func revokeToken(_ id: UInt64) async throws(Refusal) -> CredentialRecord? {
    // The core must know whether an operator who revokes their own token has a local login.
    runtime.post(.callerSeen(caller))
    return try await change(.revoke(id), "revoke-token", object: CredentialRecord.text(ofID: id)).first
  }

  /// A repeat returns the record of the first call.
  func change(_ request: AccessRequest, _ verb: String, object: String) async throws(Refusal)
    -> [CredentialRecord]
  {
    try await permit.audited(verb, object: object) { () async throws(Refusal) in
      try await runtime.access(request, by: caller.user, as: commandID())
    }
  }

  private func newRecord(_ purpose: CredentialRecord.Subject, lifetime: TimeSpan, field: String)
    async throws(Refusal) -> CredentialRecord
  {
    try CredentialRecord.validate(lifetime: lifetime, field: field)
    // Otherwise the audit file would show an unused ID for a repeat.
    if case .credential(let first)? = try await receipt(for: commandID())?.outcome { return first }
    let expires = WallTime(microseconds: WallTime.machine.microseconds + lifetime.microseconds)
    return CredentialRecord(id: CredentialRecord.randomID(), purpose, expires: expires)
  }
}

extension MasterRuntime {
  /// Sends a request to the core. The answer comes when its changes are durable.
  func access(_ request: AccessRequest, by user: String = "", as id: CommandID? = nil) async throws(Refusal)
    -> [CredentialRecord]
  {
    try await ask(accessRequests) { MasterEvent.accessRequested($0, request, by: user).identified(by: id) }
      .value.get()
  }
}

extension CredentialRecord {
  static func randomID() -> UInt64 { .random(in: 1..<UserToken.taskLoginID) }
}
