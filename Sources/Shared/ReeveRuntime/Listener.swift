package import GRPCCore
package import GRPCNIOTransportHTTP2
import Glibc
package import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ReeveModel

package typealias Listener = GRPCServer<HTTP2ServerTransport.Custom<TLSListenerFactory>>

/// Creates a server that speaks only TLS, and authenticates every call.
///
/// `onTunnel` gets the tunnels that agents open, with the names in their certificates.
package func makeListener(
  at address: Address,
  as certificate: ProcessCertificate,
  services: [any RegistrableRPCService],
  check: PeerCheck,
  acceptor: ConnectionAcceptor = ConnectionAcceptor(),
  onTunnel: (@Sendable (NodeConnection, String) -> Void)? = nil
) -> Listener {
  var config = HTTP2ServerTransport.Custom<TLSListenerFactory>.Config.defaults
  config.connection.flushCoalescing = nil
  config.http2.targetWindowSize = 8 << 20
  config.http2.maxFrameSize = FrameAligner.payloadBytesMax
  // Without this setting, NIO announces no limit, but closes the connection after 100 open calls.
  // Nodes allow more, because all calls that follow output share one tunnel.
  config.http2.maxConcurrentStreams = certificate.name.kind == .node ? ConnectionTable.callsMax : 100
  config.rpc.maxRequestPayloadSize = messageBytesMax
  // Otherwise the server closes connections of clients that send keepalive pings.
  config.connection.keepalive.clientBehavior.minPingIntervalWithoutCalls = .seconds(1)
  config.channelDebuggingCallbacks.onAcceptHTTP2Stream = { [connections = check.connections] stream in
    stream.eventLoop.makeCompletedFuture {
      try connections.mark(stream)
      try PauseDetector.add(to: stream)
    }
  }
  let factory = TLSListenerFactory(
    address: address,
    certificate: certificate,
    check: check,
    acceptor: acceptor,
    onTunnel: onTunnel
  )
  return GRPCServer(
    transport: HTTP2ServerTransport.Custom(listenerFactory: factory, config: config),
    services: services,
    interceptors: [StatusDetails(), check]
  )
}

/// Runs a server in an empty group, and waits until it listens.
/// - Returns: Its port.
/// - Throws: The reason why it can't listen.
package func start(_ listener: Listener, in group: inout ThrowingTaskGroup<Void, any Error>) async throws
  -> Int
{
  group.addTask {
    do { try await listener.serve() } catch let error as RuntimeError {
      throw error.cause as? Refusal ?? error
    }
  }
  let address = await listener.transport.listeningAddress
  if let port = address?.ipv4?.port ?? address?.ipv6?.port { return port }
  try await group.next()
  throw CancellationError()
}

/// Accepts TLS connections with or without a client certificate.
///
/// The transport's own listener either requires certificates or ignores them. Users have none, but share a
/// port with racks and agents.
package struct TLSListenerFactory: HTTP2ServerTransport.ListenerFactory {
  let address: Address
  let certificate: ProcessCertificate
  let check: PeerCheck
  let acceptor: ConnectionAcceptor
  let onTunnel: (@Sendable (NodeConnection, String) -> Void)?

  private var connections: ConnectionTable { check.connections }

  /// The length of the kernel's queue. All nodes of a cluster can connect at the same moment.
  private static let backlog: Int32 = 4_096

  package var eventLoopGroup: any EventLoopGroup { .singletonMultiThreadedEventLoopGroup }

  @concurrent package func makeListeningChannel(
    listenerConfigurator: HTTP2ServerTransport.ListenerConfigurator,
    connectionConfigurator: HTTP2ServerTransport.ConnectionConfigurator
  ) async throws -> NIOAsyncChannel<HTTP2ServerTransport.ConnectionConfigurator.ConnectionChannel, Never> {
    let context = try NIOSSLContext(configuration: configuration())
    let initializer: @Sendable (SocketChannel) -> EventLoopFuture<Void> = { socket in
      socket.eventLoop.makeCompletedFuture { try secure(socket, context) }
    }
    do {
      _ = try await ServerBootstrap(group: eventLoopGroup)
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .serverChannelOption(.backlog, value: Self.backlog)
        .serverChannelInitializer { listener in
          listenerConfigurator.configure(channel: listener).flatMapThrowing {
            try acceptor.attach(to: listener, connectionConfigurator, connections, secure: initializer)
          }
        }
        .childChannelInitializer(initializer)
        .bind(host: address.host, port: address.port).get()
    } catch {
      let reason = (error as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "unknown host name"
      throw Refusal(
        .unavailable,
        field: "--address",
        "can't listen on \(address): \(reason)",
        hint: "use an address of this machine with a free port"
      )
    }
    guard let server = acceptor.server.value else { throw CancellationError() }
    return server.queue
  }

  private func configuration() throws -> TLSConfiguration {
    let chain: @Sendable () throws -> [NIOSSLCertificateSource] = { [certificate] in
      [.certificate(try NIOSSLCertificate(bytes: certificate.current(), format: .der))]
    }
    let key = NIOSSLPrivateKeySource.privateKey(try NIOSSLPrivateKey(bytes: certificate.key, format: .der))
    var tls = TLSConfiguration.makeServerConfiguration(certificateChain: try chain(), privateKey: key)
    tls.minimumTLSVersion = .tlsv13
    // A standby that only reports a fault offers neither protocol, so that agents try the next master.
    let agentProtocols: [AgentProtocol] =
      onTunnel != nil ? [.transfer, .tunnel] : certificate.name.kind == .node ? [.transfer] : []
    tls.applicationProtocols = ["h2"] + agentProtocols.map(\.rawValue)
    tls.certificateVerification = .optionalVerification
    tls.trustRoots = .certificates([])
    // Each handshake uses the latest certificate.
    tls.sslContextCallback = { _, promise in
      promise.completeWith(
        Result {
          var renewed = NIOSSLContextConfigurationOverride()
          renewed.certificateChain = try chain()
          renewed.privateKey = key
          return renewed
        }
      )
    }
    return tls
  }

  /// The handshake also succeeds with an invalid certificate. All calls then fail, and tell the client why.
  private func secure(_ channel: any NIOCore.Channel, _ context: NIOSSLContext) throws {
    let number = connections.add(channel)
    let handler = NIOSSLServerHandler(
      context: context,
      customVerificationCallback: { [connections, authority = certificate.authority] chain, promise in
        let bytes = (try? chain.first?.toDERBytes()) ?? []
        connections.record(Result { () throws(Refusal) in try authority.verify(bytes) }, of: number)
        promise.succeed(.certificateVerified)
      }
    )
    try channel.pipeline.syncOperations.addHandler(handler)
    let negotiation = ApplicationProtocolNegotiationHandler { (result: ALPNResult) in
      begin(result, on: channel, number).recover { _ in ConnectionTable.abort(channel) }
    }
    try channel.pipeline.syncOperations.addHandlers(FrameAligner(), negotiation)
  }

  /// Starts the protocol that the client has named in the handshake.
  private func begin(_ result: ALPNResult, on socket: SocketChannel, _ number: UInt64) -> EventLoopFuture<
    Void
  > {
    connections.recordHandshake(of: number)
    guard case .negotiated(let name) = result, let purpose = AgentProtocol(rawValue: name) else {
      return acceptor.serve(socket)
    }
    try? socket.pipeline.syncOperations.addHandler(SilenceDetector(), position: .first)
    guard purpose == .tunnel, let onTunnel else { return acceptor.serve(socket) }
    return socket.eventLoop.makeFutureWithTask {
      let node = try check.identifyNode(on: number)
      onTunnel(try await NodeConnection.open(on: socket, to: node), node)
    }
  }
}
