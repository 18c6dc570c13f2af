import HTTPTypes
import Hummingbird
import HummingbirdCore
import HummingbirdTLS
package import Logging
import NIOCore
import NIOPosix
import NIOSSL
import ReeveModel
package import ReeveRuntime

/// Serves the HTTP API and the web page of a cluster.
package struct Gateway: Sendable {
  private let cluster: any ClusterAPI
  private let feed: EventHub
  private let gate: Gate
  private let settings: WebSettings
  private let publicAPI: [String: PublicHandler]
  private let authenticator: RequestAuthenticator
  private let connections: WebConnections
  private let log: Logger

  /// Idle and very slow connections are closed after this time. Browsers keep theirs open for a while.
  private static let idleTime = TimeAmount.seconds(10)
  /// Separate from the event loops of the cluster's own streams, which may be busy.
  private static let eventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1)

  /// - Parameters:
  ///   - cluster: the master that runs this gateway.
  ///   - feed: publishes that master's events.
  ///   - gate: authorizes requests, and records them.
  ///   - budgets: limits the requests of users.
  ///   - sessions: the browsers that are logged in.
  ///   - settings: host names and certificate.
  ///   - publicAPI: the methods under `/v1/`, by their names in gRPC.
  ///   - log: the master's logger.
  package init(
    cluster: any ClusterAPI,
    feed: EventHub,
    gate: Gate,
    budgets: UserBudgets,
    sessions: WebSessions,
    settings: WebSettings,
    publicAPI: [String: PublicHandler],
    log: Logger
  ) {
    self.publicAPI = publicAPI
    connections = WebConnections(budgets)
    self.cluster = cluster
    self.feed = feed
    self.gate = gate
    self.settings = settings
    self.log = log
    authenticator = RequestAuthenticator(sessions, settings: settings)
  }

  package var metrics: ClusterMetrics { ClusterMetrics(cluster: cluster, feed: feed) }

  /// Serves until the task is cancelled.
  /// - Parameters:
  ///   - address: the address to listen on. Port 0: any free port.
  ///   - listening: receives the actual address.
  /// - Throws: if the address can't be used.
  @concurrent package func serve(
    at address: Address,
    listening: @escaping @Sendable (Address) -> Void
  ) async throws {
    let httpServer = HTTPServerBuilder.http1(
      configuration: HTTP1Channel.Configuration(
        additionalChannelHandlers: [WebConnections.Registrar(connections)],
        idleTimeout: Self.idleTime
      )
    )
    let application = Application(
      router: router(),
      server: try settings.tls.map { try .tls(httpServer, tlsConfiguration: $0) } ?? httpServer,
      configuration: ApplicationConfiguration(
        address: .hostname(address.host, port: address.port),
        availableConnectionsDelegate: MaximumAvailableConnections(WebConnections.countMax)
      ),
      onServerRunning: { channel in
        listening(Address(host: address.host, port: channel.localAddress?.port ?? address.port))
      },
      eventLoopGroupProvider: .shared(Self.eventLoop),
      logger: log
    )
    try await application.run()
  }

  private func router() -> Router<WebContext> {
    let router = Router(context: WebContext.self)
    let webGate = WebGate(
      cluster,
      feed: feed,
      gate: gate,
      authenticator: authenticator,
      connections: connections
    )
    router.add(middleware: OriginMiddleware(authenticator: authenticator))
    router.add(middleware: PublicRoutes(handlers: publicAPI, gate: webGate))
    Login(authenticator: authenticator, gate: gate, connections: connections).add(to: router)
    Pages().add(to: router)
    router.get("metrics") { request, context in
      let admission = try await webGate.admit(request, context, for: .view)
      return try await admission.respond { await metrics.text().response }
    }
    return router
  }
}

/// Checks the origin of requests, and turns errors into responses.
private struct OriginMiddleware: RouterMiddleware {
  let authenticator: RequestAuthenticator

  @concurrent func handle(
    _ request: Request,
    context: WebContext,
    next: @concurrent (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    var response: Response
    do {
      try authenticator.checkSource(of: request)
      response = try await next(request, context)
    } catch let error as HTTPError where error.status == .notFound {
      response = APIFailure.unknownPath(of: request).response(to: request)
    } catch { response = APIFailure(error).response(to: request) }
    response.headers[.xContentTypeOptions] = "nosniff"
    return response
  }
}
