import GRPCCore
package import ReeveModel
package import ReeveRuntime
import ReeveWire

// Tokens and invitations. Only operators may call these methods.
extension ReeveClient {
  @concurrent package func createToken(for caller: Caller, lifetime: TimeSpan) async throws
    -> (record: CredentialRecord, login: ClusterLogin)
  {
    var wire = Reeve_V1_CreateTokenRequest()
    (wire.user, wire.access, wire.lifetimeMicros) = (
      caller.user, caller.access.rawValue, lifetime.microseconds
    )
    let reply = try await callOnConnection(once: true) { [wire] in
      try await $0.access.createToken(wire, options: callOptions)
    }
    return (
      try CredentialRecord(wire: reply.record), try ClusterLogin(parsing: reply.login, from: "the answer")
    )
  }

  /// Creates an invitation for `count` machines.
  @concurrent package func invite(count: UInt32, lifetime: TimeSpan) async throws
    -> (record: CredentialRecord, invitation: Invitation)
  {
    var wire = Reeve_V1_InviteRequest()
    (wire.count, wire.lifetimeMicros) = (count, lifetime.microseconds)
    let reply = try await callOnConnection(once: true) { [wire] in
      try await $0.access.invite(wire, options: callOptions)
    }
    return (try CredentialRecord(wire: reply.record), try Invitation(parsing: reply.invitation))
  }

  /// Lists the tokens and invitations that haven't expired.
  @concurrent package func tokens() async throws -> [CredentialRecord] {
    let reply = try await callOnConnection {
      try await $0.access.listTokens(Reeve_V1_ListTokensRequest(), options: callOptions)
    }
    return try reply.records.map { try CredentialRecord(wire: $0) }
  }

  /// Revokes a token or an invitation.
  @concurrent package func revokeToken(_ id: UInt64) async throws -> CredentialRecord {
    var wire = Reeve_V1_RevokeTokenRequest()
    wire.id = id
    let reply = try await callOnConnection(once: true) { [wire] in
      try await $0.access.revokeToken(wire, options: callOptions)
    }
    return try CredentialRecord(wire: reply.record)
  }
}
