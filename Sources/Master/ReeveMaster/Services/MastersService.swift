import GRPCCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Lists the masters, transfers the leadership to another one, and makes links to the web page.
struct MastersService: Reeve_V1_Masters.SimpleServiceProtocol {
  let gate: LeaderGate
  let sessions: WebSessions
  let web: WebSettings

  @concurrent func list(request: Reeve_V1_ListMastersRequest, context: ServerContext) async throws
    -> Reeve_V1_ListMastersReply
  {
    var answer = Reeve_V1_ListMastersReply()
    answer.masters = await (try gate.enter(context, for: .view)).masters.masters.map {
      Reeve_V1_MasterStatus($0)
    }
    return answer
  }

  @concurrent func promote(request: Reeve_V1_PromoteRequest, context: ServerContext) async throws
    -> Reeve_V1_PromoteReply
  {
    var answer = Reeve_V1_PromoteReply()
    do throws(Refusal) {
      answer.address = try await gate.enter(context, for: .manageCluster).promote(request.address)
    } catch { answer.problem = Reeve_V1_Problem(error) }
    return answer
  }

  @concurrent func webLink(request: Reeve_V1_WebLinkRequest, context: ServerContext) async throws
    -> Reeve_V1_WebLinkReply
  {
    let call = try gate.enter(context, for: .view)
    guard case .user(let token) = context.peer.identity else {
      throw Refusal(.denied, "only users can log in", hint: "send a user's token")
    }
    var answer = Reeve_V1_WebLinkReply()
    answer.address = await call.masters.masters.first?.http ?? ""
    answer.https = web.usesHTTPS
    // Browsers accept a certificate only for its name.
    if web.usesHTTPS, let name = web.names.first, let own = try? Address(parsing: answer.address) {
      answer.address = "\(name):\(own.port)"
    }
    answer.code = sessions.makeLink(for: token)
    return answer
  }
}

extension Reeve_V1_MasterStatus {
  fileprivate init(_ master: MasterView) {
    self.init()
    address = master.address
    leads = master.isLeading
    behind = UInt64(clamping: master.behind)
    pid = UInt32(clamping: master.pid)
    http = master.http
  }
}
