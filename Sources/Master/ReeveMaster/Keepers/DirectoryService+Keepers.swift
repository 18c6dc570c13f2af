import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension DirectoryService {
  private static let shortestKeeperPause = TimeSpan.seconds(10)
  /// Nodes of a large cluster ask less often, so that the leader gets at most 25 questions a second.
  private static let keeperPausePerNode = TimeSpan.milliseconds(40)

  @concurrent func findKeepers(request: Reeve_V1_FindKeepersRequest, context: ServerContext) async throws
    -> Reeve_V1_FindKeepersReply
  {
    try context.peer.check(isNode: request.node)
    try check(request.cluster, of: request.node)
    guard case .nodes(let nodes) = await runtime.answer(.nodes) else { throw Refusal.unexpectedAnswer }
    guard let source = nodes.first(where: { $0.status.name == request.node }) else {
      throw RPCError(code: .notFound, message: "node \(request.node.quoted) isn't in the cluster")
    }
    let disks = await runtime.nodeDisks()
    let sameDisk = Set(request.sameDisk)
    // The shuffle spreads the copies of many nodes over all keepers.
    let candidates = nodes.filter { !sameDisk.contains($0.status.name) }.shuffled()
    var reply = Reeve_V1_FindKeepersReply()
    reply.keepers = candidates.keepers(for: source, partners: Set(request.partners), on: disks).map {
      status in
      var keeper = Reeve_V1_Keeper()
      keeper.address = status.address
      keeper.disk = status.incarnation
      return keeper
    }
    reply.lost = request.partners.filter { !disks.contains($0) }
    reply.pauseMicros = max(
      Self.shortestKeeperPause.microseconds,
      Self.keeperPausePerNode.microseconds * Int64(disks.count)
    )
    return reply
  }
}
