import GRPCCore
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import ReeveModel

typealias SocketChannel = any NIOCore.Channel

/// The protocols that agents name in a TLS handshake (ALPN). Both are gRPC with a `SilenceDetector`.
enum AgentProtocol: String {
  /// The agent makes calls.
  case transfer = "reeve-transfer"
  /// The roles are swapped after the handshake, so that the master makes calls.
  case tunnel = "reeve-tunnel"
}

/// Connects to the first of several servers that proves its name, as in Happy Eyeballs (RFC 8305).
///
/// The other handshakes are never completed. Otherwise the leader could get several tunnels through its standbys.
struct ConnectionRace: Sendable {
  struct Route: Sendable {
    let address: Address
    let server: ProcessName
    /// The time after which the next route starts, unless this one has failed before.
    let headStart: TimeSpan
  }

  private enum Event: Sendable {
    case connected(SocketChannel, Route)
    case failed(route: Int, reason: String)
    case headStartEnded(route: Int)
  }

  /// TCP_NOTSENT_LOWAT. With this limit, a small message doesn't wait in the kernel behind megabytes of a file.
  private static let unsentBytesOption = NIOBSDSocket.Option(rawValue: 25)

  private let purpose: AgentProtocol
  private let context: NIOSSLContext
  private let authority: AuthorityKey
  /// All sockets use this loop, so that only one of them finds the race undecided.
  private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
  private let isDecided = LatestValue<Bool>()
  private let sockets = LockedDictionary<ObjectIdentifier, SocketChannel>()
  private let events = Outbox<Event>()
  private let setUp: EventLoopPromise<Void>

  /// The caller must call `close`.
  init(for purpose: AgentProtocol, as certificate: ProcessCertificate) throws {
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.certificateChain = [.certificate(try NIOSSLCertificate(bytes: certificate.current(), format: .der))]
    tls.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: certificate.key, format: .der))
    tls.minimumTLSVersion = .tlsv13
    tls.applicationProtocols = [purpose.rawValue]
    tls.certificateVerification = .noHostnameVerification
    tls.trustRoots = .certificates([])
    context = try NIOSSLContext(configuration: tls)
    self.purpose = purpose
    authority = certificate.authority
    setUp = loop.makePromise(of: Void.self)
  }

  /// - Returns: The winner after its handshake. Its bytes are buffered until `startReading`.
  /// - Throws: `unavailable` with the reasons of all routes.
  func connect(_ routes: [Route]) async throws -> (socket: SocketChannel, route: Route) {
    var last = 0
    var reasons = [String]()
    start(routes[0], 0)
    while let batch = await events.next() {
      for event in batch {
        if case .failed(let index, let reason) = event {
          reasons.append("\(routes[index].address): \(reason)")
        }
        switch event {
        case .connected(let socket, let route): return (socket, route)
        case .failed(let index, _), .headStartEnded(let index):
          guard index == last, last + 1 < routes.count else { continue }
          last += 1
          start(routes[last], last)
        }
      }
      guard reasons.count < routes.count else {
        throw RPCError(code: .unavailable, message: "can't connect to \(reasons.joined(separator: "; "))")
      }
    }
    throw CancellationError()
  }

  func startReading() { setUp.succeed(()) }

  /// Closes all sockets, including that of the winner.
  func close() {
    loop.execute {
      isDecided.value = true
      for socket in sockets.removeAll() { ConnectionTable.abort(socket) }
      setUp.succeed(())
    }
  }

  private func start(_ route: Route, _ index: Int) {
    loop.scheduleTask(in: .microseconds(route.headStart.microseconds)) { [events] in
      events.post(.headStartEnded(route: index))
    }
    ClientBootstrap(group: loop)
      .channelInitializer { socket in loop.makeCompletedFuture { try secure(socket, route) } }
      .connect(host: route.address.host, port: route.address.port)
      .flatMap { $0.closeFuture }
      .whenComplete { result in
        var reason = "it didn't prove that it is the \(route.server)"
        if case .failure = result { reason = "no answer" }
        events.post(.failed(route: index, reason: reason))
      }
  }

  private func secure(_ socket: SocketChannel, _ route: Route) throws {
    sockets.insert(socket, for: ObjectIdentifier(socket))
    try? socket.syncOptions?.setOption(.tcpOption(Self.unsentBytesOption), value: 256 << 10)
    let tls = try NIOSSLClientHandler(
      context: context,
      serverHostname: route.server.kind.host,
      customVerificationCallback: { chain, promise in
        let bytes = (try? chain.first?.toDERBytes()) ?? []
        let hasWon = isDecided.value == nil && (try? authority.verify(bytes))?.name == route.server
        if hasWon { isDecided.value = true }
        promise.succeed(hasWon ? .certificateVerified : .failed)
      }
    )
    let negotiation = ApplicationProtocolNegotiationHandler { (result: ALPNResult) in
      guard result == .negotiated(purpose.rawValue) else {
        // The server is a standby without a leader. The remaining routes may still win.
        isDecided.value = nil
        return socket.close()
      }
      events.post(.connected(socket, route))
      return setUp.futureResult
    }
    let pipeline = socket.pipeline.syncOperations
    try pipeline.addHandler(SilenceDetector())
    try pipeline.addHandler(tls)
    try pipeline.addHandlers(FrameAligner(), negotiation)
  }
}
