import HTTPTypes
import Hummingbird
import NIOCore
import ReeveModel
import ReeveRuntime

/// The only way from HTTP handlers to the cluster. A handler must name its action to get through.
struct WebGate: Sendable {
  private let cluster: any ClusterAPI
  private let feed: EventHub
  private let gate: Gate
  private let authenticator: RequestAuthenticator
  private let connections: WebConnections

  init(
    _ cluster: any ClusterAPI,
    feed: EventHub,
    gate: Gate,
    authenticator: RequestAuthenticator,
    connections: WebConnections
  ) {
    self.connections = connections
    self.cluster = cluster
    self.feed = feed
    self.gate = gate
    self.authenticator = authenticator
  }

  /// Admits a request if its user is logged in, and the user's level allows the action.
  /// - Throws: `APIFailure.loginRequired`, or a `Refusal` if the level is too low or the rate too high.
  func admit(_ request: Request, _ context: WebContext, for action: AccessAction) async throws -> Admission {
    let headers = request.headers
    let key = RequestAuthenticator.pageKey(in: request)
    let user: UserToken
    do { user = try authenticator.user(of: headers, key: key) } catch {
      gate.recordRejection(of: request.uri.path, from: context.peer)
      throw APIFailure.loginRequired(error)
    }
    try connections.logIn(ObjectIdentifier(context.channel), as: user.caller)
    let budget = connections.budget(of: user.caller, on: context.channel)
    // Browsers don't tell a page the status of an event stream.
    try await budget?.admitCall(waits: headers[.accept] == ResponseStream.Framing.events.rawValue)
    let permit = try gate.authorize(user.caller, at: context.peer, action, object: request.uri.path)
    let token = RequestAuthenticator.bearer(in: headers) == nil ? nil : user
    return Admission(
      cluster: GuardedCluster(cluster, feed: feed, permit: permit, token: token),
      budget: budget
    ) {
      _ = try authenticator.user(of: headers, key: key)
    }
  }
}

/// An HTTP request that has passed the gate.
struct Admission: Sendable {
  let cluster: GuardedCluster
  let budget: ConnectionBudget?
  /// Throws if the user has logged out, or the token has expired or was revoked. Streams call it before each
  /// write.
  let checkLogin: @Sendable () throws -> Void

  /// Runs a handler within the budget, when it is the request's turn.
  func run<Result: Sendable>(_ handler: @Sendable () async throws -> Result) async throws -> Result {
    try await withBudget(budget) {
      try await budget?.admitMessage()
      return try await handler()
    }
  }

  /// Like `run`. The body counts while it waits behind an unread response.
  func respond(_ handler: @Sendable () async throws -> Response) async throws -> Response {
    var response = try await run(handler)
    guard let length = response.body.contentLength, length > 0, let held = budget?.holdAnswer(length) else {
      return response
    }
    response.body = ResponseBody(contentLength: length) { [body = response.body] writer in
      defer { withExtendedLifetime(held) {} }
      try await body.write(writer)
    }
    return response
  }
}

/// The context of a request, with the client's address for the audit file.
struct WebContext: RequestContext {
  var coreContext: CoreRequestContextStorage
  let peer: String
  let channel: any NIOCore.Channel

  init(source: ApplicationRequestContextSource) {
    coreContext = CoreRequestContextStorage(source: source)
    channel = source.channel
    let remote = source.channel.remoteAddress
    peer = Address(host: remote?.ipAddress ?? "", port: remote?.port ?? 0).description
  }
}
