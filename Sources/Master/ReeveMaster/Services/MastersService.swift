import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Lists the masters, and transfers the leadership to another one.
struct MastersService: Reeve_V1_Masters.SimpleServiceProtocol {
  let gate: LeaderGate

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
