import GRPCCore
import ReeveGateway
import ReeveRuntime
import ReeveWire

extension LeaderAPI {
  /// Creates the leader's gRPC server.
  func listener(at address: Address, _ feed: EventHub) -> Listener {
    let check = PeerCheck(
      tokens: TokenVerifier(runtime.token, active: runtime.activeCredentials),
      active: runtime.activeCredentials,
      log: runtime.log
    ) { Self.clients[$0.fullyQualifiedMethod] ?? [.user] }
    return makeListener(
      at: address,
      as: runtime.certificate,
      services: [
        RackSessionService(runtime: runtime), DirectoryService(runtime: runtime),
        SchedulerService(cluster: self, feed: feed), FrameworkSessionService(runtime: runtime), service,
      ],
      check: check
    )
  }

  /// The clients that may call each method. All other methods are for users.
  private static let clients: [String: Set<Peer.Category>] = {
    let rules: [([MethodDescriptor], Set<Peer.Category>)] = [
      (Reeve_V1_RackSession.Method.descriptors, [.process(.rack)]),
      (Reeve_V1_Directory.Method.descriptors, [.process(.node)]),
      // The service allows agents only one kind of query.
      ([Reeve_V1_Scheduler.Method.Ask.descriptor], [.user, .process(.node)]),
    ]
    let pairs = rules.flatMap { methods, clients in methods.map { ($0.fullyQualifiedMethod, clients) } }
    return Dictionary(uniqueKeysWithValues: pairs)
  }()
}
