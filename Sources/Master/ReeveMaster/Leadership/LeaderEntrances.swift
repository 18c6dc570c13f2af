import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveRuntime
import ReeveWire

/// Creates the leader's servers for gRPC and HTTP, which share one gate.
struct LeaderEntrances: Sendable {
  let gate: Gate
  let health = HealthService()
  let history = ClusterUsageHistory()
  private let leader: LeaderAPI
  private let feed: EventHub
  private let tokens: TokenVerifier
  private let sessions: WebSessions
  private let web: WebSettings

  private var runtime: MasterRuntime { leader.runtime }

  init(_ leader: LeaderAPI, _ options: MasterOptions) {
    let runtime = leader.runtime
    self.leader = leader
    web = options.web
    feed = EventHub(leader) { Reeve_Api_V1_WatchTopicsResponse($0, about: $1, at: $2) }
    tokens = TokenVerifier(runtime.token, active: runtime.activeCredentials)
    sessions = WebSessions(path: options.data + "/web-sessions", token: runtime.token, verifier: tokens)
    gate = Gate(audit: AuditLog(directory: options.data + "/log", log: runtime.log))
    gate.audit.start()
  }

  var gateway: Gateway {
    Gateway(
      cluster: leader,
      feed: feed,
      gate: gate,
      budgets: runtime.budgets,
      sessions: sessions,
      settings: web,
      publicAPI: publicServices.httpHandlers,
      log: runtime.log
    )
  }

  private var publicServices: PublicServices {
    var methods: [PublicMethod] = []
    // JobService, TaskService and FileService.
    methods +=
      PublicMethod.jobService + PublicMethod.taskService + PublicMethod.fileService + ChannelMethods.all

    // NodeService, ClusterService and FrameworkService.
    methods += NodeMethods.all + ClusterMethods.all + PublicFrameworkSession.methods
    methods += ClusterMethods.monitoring(history) + [ClusterMethods.loginLink(sessions, web)]

    return PublicServices(methods: methods, gate: LeaderGate(leader, feed: feed, gate: gate))
  }

  func messageSender(page: Address) -> MessageSender {
    let address = Address(host: web.names.first ?? page.reachable.host, port: page.port)
    let url = "\(web.usesHTTPS ? "https" : "http")://\(address)"
    return MessageSender(runtime: runtime, gate: LeaderGate(leader, feed: feed, gate: gate), page: url)
  }

  /// Creates the leader's gRPC server.
  func listener(at address: Address) -> Listener {
    let check = PeerCheck(
      tokens: tokens,
      active: runtime.activeCredentials,
      budgets: runtime.budgets,
      masters: runtime.masterList,
      log: runtime.log,
      onRejection: { [gate, runtime] in
        gate.record($0)
        guard $0.refusal.isAboutVersions, let node = $0.peer.process?.name, node.kind == .node else { return }
        runtime.incompatibleNodes.insert($0, for: node.name)
      },
      allowed: { Self.allowedClientsByMethod[$0.fullyQualifiedMethod] ?? [.user] }
    )
    let users = LeaderGate(leader, feed: feed, gate: gate)
    return makeListener(
      at: address,
      as: runtime.certificate,
      services: [
        RackSessionService(runtime: runtime), DirectoryService(runtime: runtime),
        SchedulerService(gate: users), SchedulerService(gate: users).foreground,
        HistoryService(runtime: runtime),
        AccessService(runtime: runtime, audit: gate.audit),
        publicServices, health, PeerRelay(tunnels: runtime.nodes),
        ReflectionService(gate: users),
      ],
      check: check,
      onTunnel: { [tunnels = runtime.nodes] in tunnels.accept($0, from: $1) }
    )
  }

  /// The clients that may call each method. All other methods are for users.
  private static let allowedClientsByMethod: [String: Set<Peer.Category>] = {
    let rules: [([MethodDescriptor], Set<Peer.Category>)] = [
      (Reeve_V1_RackSession.Method.descriptors, [.process(.rack)]),
      (Reeve_V1_Directory.Method.descriptors, [.process(.node)]),
      (Reeve_V1_History.Method.descriptors, [.process(.master)]),
      (MethodDescriptor.peerMethods, [.process(.node)]),
      ([Reeve_V1_Access.Method.Join.descriptor], [.anonymous]),
      ([Reeve_V1_Access.Method.Renew.descriptor], [.process(.node)]),
      ([HealthService.check, HealthService.watch], [.anonymous, .user]),
    ]
    let pairs = rules.flatMap { methods, clients in methods.map { ($0.fullyQualifiedMethod, clients) } }
    return Dictionary(uniqueKeysWithValues: pairs)
  }()
}
