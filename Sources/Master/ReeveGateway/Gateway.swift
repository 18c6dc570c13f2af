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
  private let connections = WebConnections()
  private let log: Logger

  /// Idle and very slow connections are closed after this time. Browsers keep theirs open for a while.
  private static let idleTime = TimeAmount.seconds(10)
  /// Separate from the event loops of the cluster's own streams, which may be busy.
  private static let eventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1)

  /// - Parameters:
  ///   - cluster: the master that runs this gateway.
  ///   - feed: publishes that master's events.
  ///   - gate: authorizes requests, and records them.
  ///   - sessions: the browsers that are logged in.
  ///   - settings: host names and certificate.
  ///   - publicAPI: the methods under `/v1/`, by their names in gRPC.
  ///   - log: the master's logger.
  package init(
    cluster: any ClusterAPI,
    feed: EventHub,
    gate: Gate,
    sessions: WebSessions,
    settings: WebSettings,
    publicAPI: [String: PublicHandler],
    log: Logger
  ) {
    self.publicAPI = publicAPI
    (self.cluster, self.feed, self.gate, self.settings, self.log) = (cluster, feed, gate, settings, log)
    authenticator = RequestAuthenticator(sessions, settings: settings)
  }

  /// Serves until the task is cancelled.
  /// - Parameters:
  ///   - address: the address to listen on. Port 0: any free port.
  ///   - listening: receives the actual address.
  /// - Throws: if the address can't be used.
  @concurrent package func serve(
    at address: Address,
    listening: @escaping @Sendable (Address) -> Void
  ) async throws {
    let history = ClusterUsageHistory()
    let plain = HTTPServerBuilder.http1(
      configuration: HTTP1Channel.Configuration(
        additionalChannelHandlers: [WebConnections.Registrar(connections)],
        idleTimeout: Self.idleTime
      )
    )
    let application = Application(
      router: router(history),
      server: try settings.tls.map { try .tls(plain, tlsConfiguration: $0) } ?? plain,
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
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await feed.keepAwake() }
      group.addTask { await keep(history) }
      group.addTask { try await application.run() }
      try await group.next()
      group.cancelAll()
    }
  }

  private func router(_ history: ClusterUsageHistory) -> Router<WebContext> {
    let router = Router(context: WebContext.self)
    let routes = Routes(history: history)
    let webGate = WebGate(
      cluster,
      feed: feed,
      gate: gate,
      authenticator: authenticator,
      connections: connections
    )
    router.add(middleware: PublicRoutes(handlers: publicAPI, gate: webGate, authenticator: authenticator))
    router.add(middleware: OriginMiddleware(authenticator: authenticator, routes: routes))
    Login(authenticator: authenticator, gate: gate).add(to: router)
    Pages().add(to: router)
    ClusterMetrics(gate: webGate).add(to: router.group("metrics"))
    routes.add(to: router.group("api/v1"), behind: webGate)
    return router
  }

  private func keep(_ history: ClusterUsageHistory) async {
    repeat {
      if case .overview(let overview) = await cluster.answer(.overview) { history.note(overview) }
    } while (try? await Task.sleep(for: .seconds(ClusterUsageHistory.step))) != nil
  }
}

/// Checks the origin of requests, and turns errors into problem details.
private struct OriginMiddleware: RouterMiddleware {
  let authenticator: RequestAuthenticator
  let routes: Routes

  @concurrent func handle(
    _ request: Request,
    context: WebContext,
    next: @concurrent (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    do {
      try authenticator.checkSource(of: request)
      var response = try await next(request, context)
      response.headers[.xContentTypeOptions] = "nosniff"
      return response
    } catch let error as Refusal {
      return error.problem.response(from: request, context: context)
    } catch let error as LoginRequired {
      return error.response(from: request, context: context)
    } catch let error as Problem {
      return error.response(from: request, context: context)
    } catch let error as HTTPError where error.status == .notFound {
      return notFound(request)
    } catch let error as HTTPError {
      return .problem(error.status, error.body ?? "", code: Refusal.Code.invalid.rawValue)
    }
  }

  private func notFound(_ request: Request) -> Response {
    let path = request.uri.path
    let methods = routes.methods(at: path)
    guard methods.isEmpty else {
      let list = methods.joined(separator: ", ")
      let detail = "method \(request.method) isn't allowed for \(path.quoted)"
      var response = Response.problem(
        .methodNotAllowed,
        detail,
        code: Refusal.Code.invalid.rawValue,
        hint: "use \(list)"
      )
      response.headers[.allow] = list
      return response
    }
    return .problem(
      .notFound,
      "path \(path.quoted) not found",
      code: Refusal.Code.notFound.rawValue,
      hint: "/api/v1/openapi.json lists all paths"
    )
  }
}
