import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

// The caller, tokens and invitations.
extension ClusterMethods {
  static let access: [PublicMethod] = [
    .unary(Method.GetCaller.descriptor, .view) { (_: Reeve_Api_V1_GetCallerRequest, call) in
      Reeve_Api_V1_Caller.with {
        $0.user = call.caller.user
        $0.accessLevel = Reeve_Api_V1_AccessLevel(call.caller.access)
      }
    },
    .unary(Method.CreateToken.descriptor, .manageAccess) { try await createToken($0, $1) },
    .unary(Method.CreateInvitation.descriptor, .manageAccess) { try await createInvitation($0, $1) },
    .unary(Method.ListTokens.descriptor, .manageAccess) { try await listTokens($0, $1) },
    .unary(Method.RevokeToken.descriptor, .manageAccess) { try await revokeToken($0, $1) },
  ]

  private static let defaultTokenLifetime = TimeSpan.seconds(30 * 86_400)
  private static let defaultInvitationLifetime = TimeSpan.seconds(3_600)

  static func loginLink(_ sessions: WebSessions, _ web: WebSettings) -> PublicMethod {
    .unary(Method.CreateLoginLink.descriptor, .view) { (_: Reeve_Api_V1_CreateLoginLinkRequest, call) in
      // Otherwise a browser could renew its own session, and outlive its logout.
      guard let token = call.cluster.token else {
        throw Refusal(.denied, "a browser's session can't create a login link", hint: "send your token")
      }
      // A master that has just started answers calls before it serves the page.
      guard var address = try? Address(parsing: await call.masters.masters.first?.http ?? "") else {
        throw Refusal(
          .unavailable,
          "the master hasn't opened its web page yet",
          hint: "try again in a moment"
        )
      }
      // Browsers accept a certificate only for its name.
      if web.usesHTTPS, let name = web.names.first { address.host = name }
      var link = Reeve_Api_V1_LoginLink()
      link.address = address.description
      link.https = web.usesHTTPS
      link.code = sessions.makeLink(for: token)
      return link
    }
  }

  private static func createToken(_ request: Reeve_Api_V1_CreateTokenRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_CreateTokenResponse
  {
    let level = AccessLevel.allCases.first { Reeve_Api_V1_AccessLevel($0) == request.accessLevel } ?? .user
    let (record, login) = try await call.createToken(
      for: Caller(user: request.user, access: level),
      lifetime: request.hasLifetime
        ? try TimeSpan(request.lifetime, field: "lifetime") : defaultTokenLifetime,
      field: "lifetime"
    )
    return .with {
      $0.token = Reeve_Api_V1_Token(record)
      $0.secret = login.token
      $0.login = login.text
    }
  }

  private static func createInvitation(_ request: Reeve_Api_V1_CreateInvitationRequest, _ call: UserCall)
    async throws -> Reeve_Api_V1_CreateInvitationResponse
  {
    let count = try Refusal.check(request.machineCount, in: 0 ... .max, field: "machine_count")
    let (record, invitation) = try await call.invite(
      count: UInt32(max(1, count)),
      lifetime: request.hasLifetime
        ? try TimeSpan(request.lifetime, field: "lifetime") : defaultInvitationLifetime,
      field: "lifetime"
    )
    return .with {
      $0.token = Reeve_Api_V1_Token(record)
      $0.invitation = invitation.text
    }
  }

  private static func listTokens(_ request: Reeve_Api_V1_ListTokensRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListTokensResponse
  {
    let pager = try NamePager("tokens", size: request.pageSize, token: request.pageToken, for: call)
    let page = pager.page(of: try await call.tokens()) { String($0.id) }
    return .with {
      $0.tokens = page.items.map { Reeve_Api_V1_Token($0) }
      $0.nextPageToken = page.next
    }
  }

  private static func revokeToken(_ request: Reeve_Api_V1_RevokeTokenRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Token
  {
    guard let id = UInt64(request.tokenID, radix: 16) else {
      let problem = "invalid token ID \(request.tokenID.quoted)"
      throw Refusal(.invalid, field: "token_id", problem, hint: "use an ID from ListTokens")
    }
    do throws(Refusal) {
      return try await call.revokeToken(id).map { Reeve_Api_V1_Token($0) } ?? Reeve_Api_V1_Token()
    } catch { throw error.code == .notFound ? error.at("token_id") : error }
  }
}

extension Reeve_Api_V1_AccessLevel {
  fileprivate init(_ level: AccessLevel) {
    switch level {
    case .viewer: self = .viewer
    case .user: self = .user
    case .operator: self = .operator
    }
  }
}

extension Reeve_Api_V1_Token {
  fileprivate init(_ record: CredentialRecord) {
    self.init()
    tokenID = CredentialRecord.text(ofID: record.id)
    if record.expires != .none { expireTime = Google_Protobuf_Timestamp(record.expires) }
    switch record.purpose {
    case .user(let caller):
      kind = .user
      user = caller.user
      accessLevel = Reeve_Api_V1_AccessLevel(caller.access)
    case .invitation(let usesLeft):
      kind = .invitation
      remainingUses = Int64(usesLeft)
    // The core neither lists nor revokes the records of nodes and secrets as tokens.
    case .node, .secret, .tokenHistory: break
    }
  }
}
