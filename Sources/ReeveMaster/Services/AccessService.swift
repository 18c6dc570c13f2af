import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Creates, lists and revokes the tokens of users and the invitations of machines.
struct AccessService: Reeve_V1_Access.SimpleServiceProtocol {
  let gate: LeaderGate
  let runtime: MasterRuntime
  /// Gets the requests to join, which have no user.
  let audit: AuditLog

  @concurrent func createToken(request: Reeve_V1_CreateTokenRequest, context: ServerContext) async throws
    -> Reeve_V1_CreateTokenReply
  {
    let call = try gate.enter(context, for: .manageAccess)
    try TaskName.validate(request.user, of: "user", field: "user")
    guard let access = AccessLevel(rawValue: request.access) else {
      let problem = "Invalid access level \(request.access.quoted). Use viewer, user or operator."
      throw Refusal(.invalid, field: "access", problem)
    }
    let caller = Caller(user: request.user, access: access)
    let record = try Self.record(.user(caller), for: request.lifetimeMicros, field: "expires")
    let addresses = try await Self.addresses(of: call.masters)
    let object = "\(CredentialRecord.text(ofID: record.id)) user=\(caller.user) access=\(access.rawValue)"
    try await change(.create(record), "create-token", object: object, call)
    let token = UserToken(id: record.id, caller: caller, expires: record.expires.wholeSeconds)
    var reply = Reeve_V1_CreateTokenReply()
    reply.record = Reeve_V1_CredentialRecord(record)
    reply.login = runtime.logins.login(token, at: addresses).text
    return reply
  }

  @concurrent func invite(request: Reeve_V1_InviteRequest, context: ServerContext) async throws
    -> Reeve_V1_InviteReply
  {
    let call = try gate.enter(context, for: .manageAccess)
    guard request.count > 0 else {
      throw Refusal(.invalid, field: "count", "An invitation for 0 machines is useless. Use 1 or more.")
    }
    let record = try Self.record(
      .invitation(usesLeft: request.count),
      for: request.lifetimeMicros,
      field: "for"
    )
    let addresses = try await Self.addresses(of: call.masters)
    let object = "\(CredentialRecord.text(ofID: record.id)) count=\(request.count)"
    try await change(.create(record), "invite", object: object, call)
    var reply = Reeve_V1_InviteReply()
    reply.record = Reeve_V1_CredentialRecord(record)
    reply.invitation = Invitation(id: record.id, at: addresses, signedBy: runtime.token).text
    return reply
  }

  @concurrent func listTokens(request: Reeve_V1_ListTokensRequest, context: ServerContext) async throws
    -> Reeve_V1_ListTokensReply
  {
    _ = try gate.enter(context, for: .manageAccess)
    var reply = Reeve_V1_ListTokensReply()
    reply.records = try await ask(.list).map { Reeve_V1_CredentialRecord($0) }
    return reply
  }

  @concurrent func revokeToken(request: Reeve_V1_RevokeTokenRequest, context: ServerContext) async throws
    -> Reeve_V1_RevokeTokenReply
  {
    let call = try gate.enter(context, for: .manageAccess)
    let object = CredentialRecord.text(ofID: request.id)
    let revoked = try await change(.revoke(request.id), "revoke-token", object: object, call)
    var reply = Reeve_V1_RevokeTokenReply()
    if let record = revoked.first { reply.record = Reeve_V1_CredentialRecord(record) }
    return reply
  }

  /// Sends a request to the core. The answer comes when its changes are durable.
  func ask(_ request: AccessRequest, by user: String = "") async throws(Refusal) -> [CredentialRecord] {
    try await runtime.ask(runtime.accessRequests) { .accessRequested($0, request, by: user) }.value.get()
  }

  @discardableResult
  private func change(_ request: AccessRequest, _ verb: String, object: String, _ call: UserCall)
    async throws(Refusal) -> [CredentialRecord]
  {
    try await call.permit.audited(verb, object: object) { () async throws(Refusal) in
      try await ask(request, by: call.caller.user)
    }
  }

  static func randomID() -> UInt64 { .random(in: 1 ... .max) }

  private static func record(_ purpose: CredentialRecord.Subject, for micros: Int64, field: String)
    throws(Refusal) -> CredentialRecord
  {
    try CredentialRecord.validate(lifetime: .microseconds(micros), field: field)
    let expires = WallTime(microseconds: WallTime.machine.microseconds + micros)
    return CredentialRecord(id: randomID(), purpose, expires: expires)
  }

  /// The addresses at which other machines reach the masters, the leader first.
  private static func addresses(of group: MasterGroup) async throws(Refusal) -> [Address] {
    let known = await group.masters.compactMap { try? Address(parsing: $0.address) }.filter { $0.port != 0 }
    guard !known.isEmpty else {
      throw Refusal(.unavailable, "The master hasn't published its address yet. Try again.")
    }
    return known.map(\.reachable)
  }
}
