package import GRPCCore
package import GRPCNIOTransportHTTP2
import NIOCore
import NIOPosix
import NIOSSL
package import ReeveModel

package typealias Channel = GRPCClient<HTTP2ClientTransport.Posix>

/// A channel with the task that runs its connections. Its owner must close it.
package struct OpenChannel: Sendable {
  package let channel: Channel
  private let transport: HTTP2ClientTransport.Posix
  private let connections: Task<Void, Never>
  private let socket: SocketState
  /// The time at which the server's certificate arrived.
  fileprivate var certifiedAt = LatestValue<Instant>()

  fileprivate init(
    _ transport: HTTP2ClientTransport.Posix,
    _ socket: SocketState,
    interceptors: [any ClientInterceptor],
    on executor: (any TaskExecutor)?
  ) {
    let channel = GRPCClient(transport: transport, interceptors: interceptors)
    self.channel = channel
    self.transport = transport
    self.socket = socket
    // Errors of a connection also appear in the calls on it.
    connections = Task(executorPreference: executor) { @concurrent in try? await channel.runConnections() }
  }

  /// Whether the TCP connection is established.
  package var isConnected: Bool { socket.channel.value?.isActive ?? false }

  /// Closes the connection if no bytes arrive for this long. Calls must have `SilenceDetector.header`.
  func close(afterSilenceOf limit: TimeSpan, if mayClose: @escaping @Sendable () -> Bool) {
    guard let channel = socket.channel.value else { return }
    SilenceDetector.start(on: channel, limit: .microseconds(limit.microseconds), mayClose: mayClose)
  }

  /// Waits until the server is ready. No call may be made before.
  ///
  /// The channel then keeps to this connection, because gRPC's own reconnects have no time limit.
  /// - Returns: The round trip, from the server's certificate to its HTTP/2 settings. It includes all proxies.
  func awaitHandshake() async throws -> TimeSpan {
    // The transport shows its state only by creating a stream. This one never reaches the network.
    socket.isProbing.value = true
    defer { socket.isProbing.value = false }
    let method = MethodDescriptor(fullyQualifiedService: "", method: "")
    try await transport.withStream(descriptor: method, options: callOptions) { _, _ in }
    socket.isFinal.value = true
    return certifiedAt.value.map { BootClock.boot() - $0 } ?? .zero
  }

  /// Closes the connection at once. All calls throw an error.
  package func close() {
    // After a mere cancellation, calls that wait for the connection would wait forever
    // (grpc-swift-nio-transport 2.9).
    // The method of `Channel` wouldn't reach the transport if the task hasn't started yet.
    transport.beginGracefulShutdown()
    connections.cancel()
  }
}

/// The values that a channel shares with the callbacks of its transport.
private struct SocketState: Sendable {
  let channel = LatestValue<any NIOCore.Channel>()
  let isProbing = LatestValue<Bool>()
  /// Whether further connections are forbidden.
  let isFinal = LatestValue<Bool>()
}

/// Drops all frames of a stream.
private final class FrameDiscarder: ChannelOutboundHandler {
  typealias OutboundIn = NIOAny
  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    promise?.succeed()
  }
}

/// The maximum size of a message. The registration of a rack with 100,000 attempts fits.
package let messageBytesMax = 64 << 20

/// The bytes of a file in one message. With the other fields, they fit into four frames and a buffer of 256 KiB.
package let chunkBytesMax = 252 << 10

/// The options for all calls between processes of Reeve.
package var callOptions: CallOptions {
  var options = CallOptions.defaults
  options.maxResponseMessageBytes = messageBytesMax
  // The transport limits responses by the client's limit on requests, which is 4 MiB by default.
  options.maxRequestMessageBytes = messageBytesMax
  options.waitForReady = false
  return options
}

/// Opens a channel with TLS to a process of the cluster.
///
/// NIO sets TCP_NODELAY on both ends. The transport's own coalescing of flushes is off, because it delays
/// each single message. Reeve batches messages before they get here.
///
/// If the server's certificate isn't a valid one of this `kind`, calls fail as if it couldn't be reached.
/// `distrust` then has the reason.
package func openChannel(
  to address: Address,
  _ kind: ProcessName.Kind,
  credentials: Credentials,
  distrust: LatestValue<UntrustedServer> = LatestValue(),
  interceptors: [any ClientInterceptor] = []
) throws -> OpenChannel {
  var tls = HTTP2ClientTransport.Posix.TransportSecurity.TLS(
    certificateChain: try credentials.certificate.map { [.bytes(try $0.current(), format: .der)] } ?? [],
    privateKey: credentials.certificate.map { .bytes($0.key, format: .der) },
    serverCertificateVerification: .noHostnameVerification,
    trustRoots: .certificates([])
  )
  let certifiedAt = LatestValue<Instant>()
  tls.customVerificationCallback = { [authority = credentials.authority] chain, promise in
    let problem = UntrustedServer(at: address, kind, (try? chain.first?.toDERBytes()) ?? [], authority)
    distrust.value = problem
    certifiedAt.value = BootClock.boot()
    promise.succeed(problem == nil ? .certificateVerified(VerificationMetadata(nil)) : .failed)
  }
  var opened = try openChannel(
    to: address,
    security: .tls(tls),
    authority: kind.host,
    interceptors: (credentials.bearer.map { [$0] } ?? []) + interceptors + [VersionHeader()]
  )
  opened.certifiedAt = certifiedAt
  return opened
}

/// A server didn't prove that it is the expected process. The client has sent it nothing.
package struct UntrustedServer: Error, CustomStringConvertible {
  package let refusal: Refusal
  package var description: String { refusal.text }

  /// `nil`: the certificate is valid.
  fileprivate init?(
    at address: Address,
    _ kind: ProcessName.Kind,
    _ certificate: [UInt8],
    _ authority: AuthorityKey
  ) {
    let reason: String
    var hint = "correct the address"
    do {
      let certifiedKind = try authority.verify(certificate).name.kind
      guard certifiedKind != kind else { return nil }
      reason = "it is \(certifiedKind.noun), not \(kind.noun)"
    } catch {
      reason = error.message
      hint = error.hint
    }
    refusal = Refusal(
      .denied,
      field: "certificate",
      "the server at \(address) isn't trusted: \(reason)",
      hint: hint
    )
  }
}

extension Address {
  /// The target for the transport. A host name is resolved, and a server's certificate must match it.
  fileprivate var target: any ResolvableTarget {
    if isIPv6 { return .ipv6(address: host, port: port) }
    return isNumeric ? .ipv4(address: host, port: port) : .dns(host: host, port: port)
  }
}

/// Opens a channel with the same properties to a server outside of Reeve.
///
/// With `usesReservedThreads`, the other connections of this process can't delay it.
package func openChannel(
  to address: Address,
  security: HTTP2ClientTransport.Posix.TransportSecurity,
  authority: String? = nil,
  interceptors: [any ClientInterceptor] = [],
  usesReservedThreads: Bool = false
) throws -> OpenChannel {
  let socket = SocketState()
  let transport = try HTTP2ClientTransport.Posix(
    target: address.target,
    transportSecurity: security,
    config: .defaults { config in
      config.connection.flushCoalescing = nil
      config.connection.maxIdleTime = nil
      config.http2.authority = authority
      config.backoff = .init(initial: .milliseconds(50), max: .seconds(2), multiplier: 1.6, jitter: 0.2)
      config.http2.targetWindowSize = 8 << 20
      config.http2.maxFrameSize = FrameAligner.payloadBytesMax
      config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
        if socket.isFinal.value == true {
          return channel.eventLoop.makeFailedFuture(ChannelError.alreadyClosed)
        }
        socket.channel.value = channel
        return FrameAligner.add(toClient: channel)
      }
      config.channelDebuggingCallbacks.onCreateHTTP2Stream = { stream in
        stream.eventLoop.makeCompletedFuture {
          let handler: any ChannelHandler = socket.isProbing.value == true ? FrameDiscarder() : StreamTap()
          try stream.pipeline.syncOperations.addHandler(handler, position: .first)
          try PauseDetector.add(to: stream)
        }
      }
    },
    eventLoopGroup: usesReservedThreads ? ReservedThreads.eventLoop : MultiThreadedEventLoopGroup.singleton
  )
  let executor = usesReservedThreads ? ReservedThreads.shared : nil
  return OpenChannel(transport, socket, interceptors: interceptors, on: executor)
}

/// Runs `body` with a channel, and closes the channel afterwards.
@concurrent package func withChannel<Result: Sendable>(
  to address: Address,
  _ kind: ProcessName.Kind,
  credentials: Credentials,
  body: @escaping @concurrent @Sendable (Channel) async throws -> Result
) async throws -> Result {
  let distrust = LatestValue<UntrustedServer>()
  let opened = try openChannel(to: address, kind, credentials: credentials, distrust: distrust)
  defer { opened.close() }
  do { return try await body(opened.channel) } catch { throw distrust.value ?? error }
}
