package import GRPCCore
import GRPCNIOTransportHTTP2
package import Logging
import NIOCore
import ReeveModel

/// Opens the connections of an agent that carry output and files.
package struct AgentDialer: Sendable {
  /// A handshake takes two round trips, and another second if a packet is lost.
  private static let directHeadStart = TimeSpan.seconds(3)
  private static let masterHeadStart = TimeSpan.milliseconds(300)
  /// The time after which a silent address is tried first again.
  private static let relayTime = TimeSpan.seconds(300)

  private let masters: MasterEndpoints
  private let certificate: ProcessCertificate
  private let log: Logger
  /// The time until which the relay comes first, for each address that was silent.
  private let relayDeadlines = LockedDictionary<NodeAddress, Instant>()

  package init(_ masters: MasterEndpoints, as certificate: ProcessCertificate, log: Logger) {
    self.masters = masters
    self.certificate = certificate
    self.log = log
  }

  private var masterRoutes: [ConnectionRace.Route] {
    masters.addresses.map {
      ConnectionRace.Route(address: $0, server: .master, headStart: Self.masterHeadStart)
    }
  }

  /// Runs `body` with a channel to another agent. If that can't be reached directly, the master relays the calls.
  ///
  /// Without a peer, the calls are for the master itself. They need no deadline, because a silent connection ends.
  @concurrent package func withChannel<Result: Sendable>(
    to peer: NodeAddress?,
    body: @concurrent @Sendable (GRPCClient<NodeTransport>) async throws -> Result
  ) async throws -> Result {
    let race = try ConnectionRace(for: .transfer, as: certificate)
    defer { race.close() }
    let connection = try await NodeConnection.open(on: connect(to: peer, race), to: peer?.node ?? "")
    race.startReading()
    return try await body(connection.channel)
  }

  private func connect(to peer: NodeAddress?, _ race: ConnectionRace) async throws -> SocketChannel {
    guard let peer else { return try await race.connect(masterRoutes).socket }
    let server = ProcessName(.node, peer.node)
    let direct = [ConnectionRace.Route(address: peer.direct, server: server, headStart: Self.directHeadStart)]
    let start = BootClock.boot()
    let wasSilent = relayDeadlines[peer].map { start < $0 } ?? false
    let (socket, route) = try await race.connect(wasSilent ? masterRoutes + direct : direct + masterRoutes)
    if route.server == server {
      relayDeadlines.remove(peer)
    } else if !wasSilent, BootClock.boot() - start >= Self.directHeadStart {
      relayDeadlines.insert(start + Self.relayTime, for: peer)
      log.notice("node not reachable, master relays its files", metadata: ["address": "\(peer)"])
    }
    return socket
  }

  /// Opens a tunnel, and lets a server answer the master's calls. Returns when the tunnel ends or the task is cancelled.
  @concurrent package func serveTunnel(with acceptor: ConnectionAcceptor) async throws {
    let race = try ConnectionRace(for: .tunnel, as: certificate)
    defer { race.close() }
    let socket = try await race.connect(masterRoutes).socket
    try await acceptor.serveMaster(on: socket)
    race.startReading()
    let end = Outbox<Void>()
    socket.closeFuture.whenComplete { _ in end.close() }
    _ = await end.next()
  }
}
