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
    guard let access = AccessLevel(rawValue: request.access) else {
      let problem = "invalid access level \(request.access.quoted)"
      throw Refusal(.invalid, field: "access", problem, hint: "use viewer, user or operator")
    }
    let (record, login) = try await call.createToken(
      for: Caller(user: request.user, access: access),
      lifetime: .microseconds(request.lifetimeMicros),
      field: "expires"
    )
    var reply = Reeve_V1_CreateTokenReply()
    reply.record = Reeve_V1_CredentialRecord(record)
    reply.login = login.text
    return reply
  }

  @concurrent func invite(request: Reeve_V1_InviteRequest, context: ServerContext) async throws
    -> Reeve_V1_InviteReply
  {
    let call = try gate.enter(context, for: .manageAccess)
    guard request.count > 0 else {
      throw Refusal(.invalid, field: "count", "invalid number of machines 0", hint: "use 1 or more")
    }
    let (record, invitation) = try await call.invite(
      count: request.count,
      lifetime: .microseconds(request.lifetimeMicros),
      field: "for"
    )
    var reply = Reeve_V1_InviteReply()
    reply.record = Reeve_V1_CredentialRecord(record)
    reply.invitation = invitation.text
    return reply
  }

  @concurrent func listTokens(request: Reeve_V1_ListTokensRequest, context: ServerContext) async throws
    -> Reeve_V1_ListTokensReply
  {
    var reply = Reeve_V1_ListTokensReply()
    reply.records = try await gate.enter(context, for: .manageAccess).tokens().map {
      Reeve_V1_CredentialRecord($0)
    }
    return reply
  }

  @concurrent func revokeToken(request: Reeve_V1_RevokeTokenRequest, context: ServerContext) async throws
    -> Reeve_V1_RevokeTokenReply
  {
    let revoked = try await gate.enter(context, for: .manageAccess).revokeToken(request.id)
    var reply = Reeve_V1_RevokeTokenReply()
    if let revoked { reply.record = Reeve_V1_CredentialRecord(revoked) }
    return reply
  }
}
