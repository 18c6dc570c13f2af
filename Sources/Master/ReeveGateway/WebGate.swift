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
    (self.cluster, self.feed, self.gate, self.authenticator) = (cluster, feed, gate, authenticator)
  }

  /// Admits a request if its user is logged in, and the user's level allows the action.
  /// - Throws: `APIFailure.loginRequired`, or a `Refusal` if the level is too low.
  func admit(_ request: Request, _ context: WebContext, for action: AccessAction) throws -> Admission {
    let (headers, key) = (request.headers, RequestAuthenticator.pageKey(in: request))
    let user: UserToken
    do { user = try authenticator.user(of: headers, key: key) } catch {
      gate.recordRejection(of: request.uri.path, from: context.peer)
      throw APIFailure.loginRequired(error)
    }
    try connections.logIn(context.connection, as: user.caller)
    let permit = try gate.authorize(user.caller, at: context.peer, action, object: request.uri.path)
    let token = RequestAuthenticator.bearer(in: headers) == nil ? nil : user
    return Admission(cluster: GuardedCluster(cluster, feed: feed, permit: permit, token: token)) {
      _ = try authenticator.user(of: headers, key: key)
    }
  }
}

/// An HTTP request that has passed the gate.
struct Admission: Sendable {
  let cluster: GuardedCluster
  /// Throws if the user has logged out, or the token has expired or was revoked. Streams call it before each
  /// write.
  let checkLogin: @Sendable () throws -> Void
}

/// The context of a request, with the client's address for the audit file.
struct WebContext: RequestContext {
  var coreContext: CoreRequestContextStorage
  let peer: String
  let connection: ObjectIdentifier

  init(source: ApplicationRequestContextSource) {
    coreContext = CoreRequestContextStorage(source: source)
    connection = ObjectIdentifier(source.channel)
    let remote = source.channel.remoteAddress
    peer = Address(host: remote?.ipAddress ?? "", port: remote?.port ?? 0).description
  }
}
