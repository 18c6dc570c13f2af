package import GRPCCore
package import GRPCNIOTransportHTTP2
import NIOCore
import NIOSSL
package import ReeveModel

package typealias Channel = GRPCClient<HTTP2ClientTransport.Posix>

/// A channel with the task that runs its connections. Its owner must close it.
package struct OpenChannel: Sendable {
  package let channel: Channel
  private let transport: HTTP2ClientTransport.Posix
  private let connections: Task<Void, Never>

  fileprivate init(_ transport: HTTP2ClientTransport.Posix, interceptors: [any ClientInterceptor]) {
    let channel = GRPCClient(transport: transport, interceptors: interceptors)
    (self.channel, self.transport) = (channel, transport)
    // Errors of a connection also appear in the calls on it.
    connections = Task { @concurrent in try? await channel.runConnections() }
  }

  /// Closes the connection at once. All calls throw an error.
  package func close() {
    // After a mere cancellation, calls that wait for the connection would wait forever
    // (grpc-swift-nio-transport 2.9).
    closeAfterCalls()
    connections.cancel()
  }

  /// Closes the connection when the calls on it have ended. Calls that still wait for it throw an error.
  package func closeAfterCalls() {
    // The method of `Channel` wouldn't reach the transport if the task hasn't started yet.
    transport.beginGracefulShutdown()
  }
}

/// The maximum size of a message. The registration of a rack with 100,000 attempts fits.
package let messageBytesMax = 64 << 20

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
/// With `noticesSilence`, the connection ends if the server doesn't answer pings while calls are under way.
/// Use it if the caller could connect to another server.
///
/// If the server's certificate isn't a valid one of this `kind`, calls fail as if it couldn't be reached.
/// `distrust` then has the reason.
package func openChannel(
  to address: Address,
  _ kind: ProcessName.Kind,
  credentials: Credentials,
  noticesSilence: Bool = false,
  distrust: LatestValue<UntrustedServer> = LatestValue(),
  interceptors: [any ClientInterceptor] = []
) throws -> OpenChannel {
  var tls = HTTP2ClientTransport.Posix.TransportSecurity.TLS(
    certificateChain: try credentials.certificate.map { [.bytes(try $0.current(), format: .der)] } ?? [],
    privateKey: credentials.certificate.map { .bytes($0.key, format: .der) },
    serverCertificateVerification: .noHostnameVerification,
    trustRoots: .certificates([])
  )
  tls.customVerificationCallback = { [authority = credentials.authority] chain, promise in
    let problem = UntrustedServer(at: address, kind, (try? chain.first?.toDERBytes()) ?? [], authority)
    distrust.value = problem
    promise.succeed(problem == nil ? .certificateVerified(VerificationMetadata(nil)) : .failed)
  }
  return try openChannel(
    to: address,
    security: .tls(tls),
    authority: kind.host,
    keepalive: noticesSilence
      ? .init(time: .seconds(2), timeout: .seconds(5), allowWithoutCalls: false) : nil,
    interceptors: (credentials.bearer.map { [$0] } ?? []) + interceptors
  )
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
    } catch { (reason, hint) = (error.message, error.hint) }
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
    let isIPv4 = host.utf8.allSatisfy { $0 == UInt8(ascii: ".") || (0x30...0x39).contains($0) }
    return isIPv4 ? .ipv4(address: host, port: port) : .dns(host: host, port: port)
  }
}

/// Opens a channel with the same properties to a server outside of Reeve.
package func openChannel(
  to address: Address,
  security: HTTP2ClientTransport.Posix.TransportSecurity,
  authority: String? = nil,
  keepalive: HTTP2ClientTransport.Config.Keepalive? = nil,
  interceptors: [any ClientInterceptor] = []
) throws -> OpenChannel {
  let transport = try HTTP2ClientTransport.Posix(
    target: address.target,
    transportSecurity: security,
    config: .defaults { config in
      config.connection.flushCoalescing = nil
      config.connection.maxIdleTime = nil
      config.http2.authority = authority
      config.connection.keepalive = keepalive
      config.backoff = .init(initial: .milliseconds(50), max: .seconds(2), multiplier: 1.6, jitter: 0.2)
      config.http2.targetWindowSize = 8 << 20
      config.http2.maxFrameSize = 1 << 20
      config.channelDebuggingCallbacks.onCreateTCPConnection = { PlaintextCopier.add(toClient: $0) }
    }
  )
  return OpenChannel(transport, interceptors: interceptors)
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
