package import GRPCCore
package import Logging
import NIOCore
package import ReeveModel
import Synchronization

/// Authenticates each call by the connection's certificate or the call's token, and checks its kind and version.
package final class PeerCheck: ServerInterceptor {
  /// A call that was rejected before it reached its service.
  package struct Rejection: Sendable {
    package var peer: Peer
    package var method: String
    package var refusal: Refusal
  }

  let connections = ConnectionTable()
  private let tokens: TokenVerifier?
  private let active: ActiveCredentials?
  private let budgets: UserBudgets?
  private let allowed: @Sendable (MethodDescriptor) -> Set<Peer.Category>
  private let onRejection: @Sendable (Rejection) -> Void
  private let log: Logger
  private let masters: LatestValue<String>?
  /// The number of rejected calls, and the time of the last log line about one.
  private let rejections = Mutex<(count: Int, logged: Instant?)>((0, nil))

  /// Otherwise a client without a token could fill the disk.
  private static let logInterval = TimeSpan.seconds(10)

  /// - Parameters:
  ///   - tokens: Verifies the tokens of users. `nil`: the server has no methods for users.
  ///   - active: The valid tokens and certificates. `nil`: the server doesn't know of revocations.
  ///   - budgets: Limits the calls of users.
  ///   - masters: The addresses of the current masters, for a header of each answer to a known client.
  ///   - log: Gets a line about rejected calls, at most every ten seconds.
  ///   - onRejection: Gets each rejected call.
  ///   - allowed: Returns the clients that may call a method.
  package init(
    tokens: TokenVerifier? = nil,
    active: ActiveCredentials? = nil,
    budgets: UserBudgets? = nil,
    masters: LatestValue<String>? = nil,
    log: Logger,
    onRejection: @escaping @Sendable (Rejection) -> Void = { _ in },
    allowed: @escaping @Sendable (MethodDescriptor) -> Set<Peer.Category>
  ) {
    self.tokens = tokens
    self.active = active
    self.budgets = budgets
    self.log = log
    self.masters = masters
    self.onRejection = onRejection
    self.allowed = allowed
    active?.observeRemovals { [connections] in connections.close(using: $0) }
  }

  @concurrent package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>,
    context: ServerContext,
    next:
      @concurrent @Sendable (StreamingServerRequest<Input>, ServerContext) async throws
      -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    var peer = Peer(.anonymous, address: String(context.remotePeer.drop { $0 != ":" }.dropFirst()))
    let call: ConnectionTable.LimitTicket
    let socket: SocketChannel
    var budget: ConnectionBudget?
    do throws(Refusal) {
      let connection = try connections.number(in: request.metadata)
      let allowed = allowed(context.descriptor)
      peer.identity = try identify(connection, request.metadata, mayBeAnonymous: allowed.contains(.anonymous))
      guard allowed.contains(peer.category) else { throw Self.refusal(of: peer, context.descriptor) }
      call = try connections.begin(on: connection, by: peer)
      // A revocation during `identify` hasn't found this connection yet.
      try checkIsActive(peer)
      if case .user(let token) = peer.identity, let active {
        connections.watchOwner(of: token, on: connection, in: active)
      }
      if context.descriptor.isInternal { peer.version = request.metadata.version }
      try peer.version?.checkIsKnown(of: peer.process?.name)
      socket = try connections.channel(of: connection)
      if let caller = peer.caller { budget = budgets?.budget(of: caller, on: socket) }
      if request.metadata.contains(where: { $0.key == SilenceDetector.header }) {
        connections.startHeartbeats(on: connection)
      }
    } catch {
      if let connection = try? connections.number(in: request.metadata) {
        connections.countAsStranger(connection)
      }
      reject(Rejection(peer: peer, method: "\(context.descriptor)", refusal: error))
      let isUnknown = error.code == .denied && peer.identity == .anonymous
      return StreamingServerResponse(
        error: isUnknown ? RPCError(error, as: .unauthenticated) : RPCError(error)
      )
    }
    var context = context
    context.transportSpecific = ServerContext.Admission(
      peer: peer,
      metadata: request.metadata,
      socket: socket
    )
    var response =
      if let budget { try await budget.serve(request, context, handler: next) } else {
        try await next(request, context)
      }
    response.accepted = response.accepted.map { contents in
      var contents = contents
      if peer.identity != .anonymous, let list = masters?.value {
        contents.metadata.addString(list, forKey: MasterEndpoints.header)
      }
      contents.producer = { [produce = contents.producer] writer in
        defer { withExtendedLifetime(call) {} }
        return try await produce(writer)
      }
      return contents
    }
    return response
  }

  /// Authenticates the agent that has opened a tunnel. If its node is removed later, the tunnel is closed.
  /// - Returns: The name of the node.
  func identifyNode(on connection: UInt64) throws(Refusal) -> String {
    guard let process = try connections.certificate(of: connection), process.name.kind == .node else {
      throw Refusal(.denied, field: "certificate", "only agents can open a tunnel")
    }
    let peer = Peer(.process(process), address: "")
    _ = try connections.begin(on: connection, by: peer)
    try checkIsActive(peer)
    return process.name.name
  }

  private func identify(
    _ connection: UInt64,
    _ metadata: Metadata,
    mayBeAnonymous: Bool
  ) throws(Refusal) -> Peer.Identity {
    if let process = try connections.certificate(of: connection) { return .process(process) }
    let header = metadata[stringValues: "authorization"].first { _ in true }
    if header == nil, mayBeAnonymous { return .anonymous }
    guard let tokens else {
      throw Refusal(
        .denied,
        "this port is only for processes of the cluster",
        hint: "use the address of a master"
      )
    }
    if let token = connections.verifiedToken(of: connection, in: header) {
      try tokens.check(token)
      return .user(token)
    }
    let token = try tokens.verify(header: header)
    connections.record(token, in: header, of: connection)
    return .user(token)
  }

  private func checkIsActive(_ peer: Peer) throws(Refusal) {
    guard let active, !active.contains(peer.credential) else { return }
    guard let process = peer.process else {
      throw Refusal(
        .denied,
        field: "token",
        "the token was revoked",
        hint: "ask an operator for a new one from `reeve token create`"
      )
    }
    throw Refusal(
      .denied,
      field: "certificate",
      "the \(process.name) was removed from the cluster",
      hint: "to add it again, run `reeve nodes invite`"
    )
  }

  private static func refusal(of peer: Peer, _ method: MethodDescriptor) -> Refusal {
    guard let process = peer.process else {
      return Refusal(
        .denied,
        field: "token",
        "users can't call \(method), because it is only for processes of the cluster"
      )
    }
    return Refusal(
      .denied,
      field: "certificate",
      "the certificate is for \(process.name.kind.noun), which can't call \(method)",
      hint: "check the address"
    )
  }

  private func reject(_ rejection: Rejection) {
    onRejection(rejection)
    let now = BootClock.boot()
    let count = rejections.withLock { state -> Int? in
      state.count += 1
      if let logged = state.logged, now - logged < Self.logInterval { return nil }
      state.logged = now
      return state.count
    }
    guard let count else { return }
    log.warning(
      "call rejected",
      metadata: [
        "method": "\(rejection.method)", "peer": "\(rejection.peer.address)",
        "reason": "\(rejection.refusal.text)", "total": "\(count)",
      ]
    )
  }
}
