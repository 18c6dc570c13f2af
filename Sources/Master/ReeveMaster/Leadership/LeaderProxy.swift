import NIOCore
import NIOPosix
import ReeveEtcd
import ReeveGateway
import ReeveModel
import ReeveReplication
import ReeveRuntime
import Synchronization

/// Forwards connections to the leader, so that clients can use the address of any master.
///
/// If there is no leader, a connection waits. It ends when its leader dies, and the client connects again.
final class LeaderProxy: Sendable {
  let address: Address
  private let listener: any NIOCore.Channel
  private let connections: Connections
  private let leaderPolling: RepeatedTask

  /// The destination of new connections.
  enum Upstream: Equatable, Sendable {
    case leader(Address)
    /// The server of this process that reports a fault of etcd.
    case fault(Address)
    /// The leader's web page can't be reached from this machine. Clients get this text as an HTTP error.
    case unreachable(String)
  }

  /// How often the proxy looks for the leader.
  private static let pollInterval = TimeAmount.milliseconds(20)

  /// - Parameters:
  ///   - address: The address to listen on. Port 0: any free port.
  ///   - findLeader: Returns the leader, if there is one. It is called often, so it must be
  ///     fast.
  /// - Throws: An error of NIO if the address can't be used.
  init(at address: Address, findLeader: @escaping @Sendable () -> Upstream?) async throws {
    let connections = Connections()
    let leader = LatestValue<LeaderProxy.Upstream>()
    listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      // Reading starts once the connection to the leader is open.
      .childChannelOption(.autoRead, value: false)
      .childChannelInitializer { client in
        connections.register(client)
        ProxiedConnection(client: client, leader: leader, connections: connections).join()
        return client.eventLoop.makeSucceededVoidFuture()
      }
      .bind(host: address.host, port: address.port).get()
    let ownAddress = Address(host: address.host, port: listener.localAddress?.port ?? address.port)
    leaderPolling = listener.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.pollInterval) {
      _ in
      let currentLeader = findLeader()
      // Otherwise clients that keep their connection would never reach the leader.
      if case .fault? = leader.value, currentLeader != leader.value { connections.close(forGood: false) }
      if case .leader(ownAddress)? = currentLeader {
        leader.value = nil
      } else {
        leader.value = currentLeader
      }
    }
    self.address = ownAddress
    self.connections = connections
  }

  /// Ends all connections, and frees the port.
  func close() async {
    leaderPolling.cancel()
    try? await listener.close()
    connections.close()
  }
}

/// The proxies of a standby, one for gRPC and one for HTTP.
struct LeaderProxies: Sendable {
  private let calls: LeaderProxy
  private let web: LeaderProxy

  /// - Parameters:
  ///   - options: The options of the master.
  ///   - faultServer: Answers gRPC calls during a fault of etcd.
  ///   - etcd: The store. `nil`: the masters share files.
  ///   - findLeader: Returns the leader, if there is one. It is called often, so it must be fast.
  /// - Throws: An error of NIO if an address can't be used.
  init(
    _ options: MasterOptions,
    faultServer: Address? = nil,
    etcd: EtcdStore? = nil,
    findLeader: @escaping @Sendable () -> MasterRecord?
  ) async throws {
    calls = try await LeaderProxy(at: options.address) {
      if let faultServer, etcd?.fault != nil { return .fault(faultServer) }
      return findLeader().flatMap { try? .leader(Address(parsing: $0.address)) }
    }
    let ownAddress = calls.address
    web = try await firstFree(of: options.httpAddresses(beside: ownAddress)) { address in
      try await LeaderProxy(at: address) {
        if !options.web.usesHTTPS, let fault = etcd?.fault { return .unreachable(fault.text + "\n") }
        return findLeader().flatMap { Self.webPage(of: $0, from: ownAddress, options) }
      }
    }
  }

  /// Finds the leader's web page. A loopback address of another machine would lead to a wrong local port.
  private static func webPage(of leader: MasterRecord, from ownAddress: Address, _ options: MasterOptions)
    -> LeaderProxy.Upstream?
  {
    guard let http = try? Address(parsing: leader.http), let calls = try? Address(parsing: leader.address)
    else {
      return nil
    }
    // Masters without a store share their machine.
    let isLocal = options.store == nil || calls.isLoopback || calls.host == ownAddress.host
    if isLocal || !http.isLoopback { return .leader(http) }
    return .unreachable(
      "This master is a standby. The leader on \(calls.host) serves the web page only at \(http) of its own "
        + "machine. Connect there, or give all masters --http-cert and --http-key.\n"
    )
  }

  var address: Address { calls.address }
  var http: Address { web.address }

  /// Ends all connections, and frees the ports.
  func close() async {
    await calls.close()
    await web.close()
  }
}

/// Tries addresses in order until `body` succeeds.
/// - Throws: The error of `body` for the last address.
func firstFree<R: Sendable>(
  of addresses: [Address],
  _ body: (Address) async throws -> R
) async throws -> R {
  for address in addresses.dropLast() { if let result = try? await body(address) { return result } }
  return try await body(addresses[addresses.count - 1])
}

/// The open connections, both from clients and to the leader.
private final class Connections: Sendable {
  private struct State {
    var open: [ObjectIdentifier: any NIOCore.Channel] = [:]
    var isClosed = false
  }

  private let state = Mutex(State())

  /// Registers a connection, or closes it if `close` was called before. Otherwise its client would wait
  /// forever.
  func register(_ channel: any NIOCore.Channel) {
    let name = ObjectIdentifier(channel)
    let isLate = state.withLock { state in
      if !state.isClosed { state.open[name] = channel }
      return state.isClosed
    }
    if isLate { channel.close(promise: nil) }
    channel.closeFuture.whenComplete { _ in self.state.withLock { $0.open[name] = nil } }
  }

  func close(forGood: Bool = true) {
    let open = state.withLock { state in
      if forGood { state.isClosed = true }
      return Array(state.open.values)
    }
    for channel in open { channel.close(promise: nil) }
  }
}

/// Connects one client to the leader.
private struct ProxiedConnection: Sendable {
  let client: any NIOCore.Channel
  let leader: LatestValue<LeaderProxy.Upstream>
  let connections: Connections
  private let end = NIODeadline.now() + Self.timeout

  private static let pollInterval = TimeAmount.milliseconds(10)
  /// The time after which the client should try another master.
  private static let timeout = TimeAmount.seconds(10)

  init(client: any NIOCore.Channel, leader: LatestValue<LeaderProxy.Upstream>, connections: Connections) {
    self.client = client
    self.leader = leader
    self.connections = connections
  }

  /// Connects the client to the leader, and waits for one if necessary.
  func join() {
    switch leader.value {
    case .leader(let address)?, .fault(let address)?: connect(to: address)
    case .unreachable(let text)?: reject(with: text)
    case nil: joinLater()
    }
  }

  private func reject(with text: String) {
    let head = "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain\r\nConnection: close\r\n"
    // The request is read and dropped. Closing with unread data would reset the connection.
    client.setOption(.autoRead, value: true).whenFailure { _ in }
    client.eventLoop.scheduleTask(in: Self.pollInterval) {
      client.writeAndFlush(
        ByteBuffer(string: "\(head)Content-Length: \(text.utf8.count)\r\n\r\n\(text)"),
        promise: nil
      )
    }
    client.eventLoop.scheduleTask(in: .seconds(1)) { client.close(promise: nil) }
  }

  private func connect(to leader: Address) {
    ClientBootstrap(group: client.eventLoop)
      .channelOption(.autoRead, value: false)
      .channelInitializer { [destination = self.leader.value] upstream in
        abandon(upstream, unlessStill: destination)
        return upstream.eventLoop.makeSucceededVoidFuture()
      }
      .connect(host: leader.host, port: leader.port)
      .whenComplete { result in
        switch result {
        case .success(let upstream): pass(to: upstream)
        case .failure: joinLater()
        }
      }
  }

  /// Closes a pending connection when the leader changes. The former one's machine may never answer.
  private func abandon(_ upstream: any NIOCore.Channel, unlessStill destination: LeaderProxy.Upstream?) {
    let check = upstream.eventLoop.scheduleRepeatedTask(
      initialDelay: Self.pollInterval,
      delay: Self.pollInterval
    ) { task in
      if upstream.isActive {
        task.cancel()
      } else if leader.value != destination {
        upstream.close(promise: nil)
      }
    }
    upstream.closeFuture.whenComplete { _ in check.cancel() }
  }

  private func joinLater() {
    guard NIODeadline.now() < end else { return client.close(promise: nil) }
    client.eventLoop.scheduleTask(in: Self.pollInterval) { join() }
  }

  private func pass(to upstream: any NIOCore.Channel) {
    connections.register(upstream)
    do {
      // Both channels belong to this event loop.
      try client.pipeline.syncOperations.addHandler(Passage(to: upstream))
      try upstream.pipeline.syncOperations.addHandler(Passage(to: client))
    } catch {
      client.close(promise: nil)
      return upstream.close(promise: nil)
    }
    for channel in [client, upstream] { channel.setOption(.autoRead, value: true).whenFailure { _ in } }
  }
}

/// Writes the bytes from one connection to another, at the speed of the slower one.
private final class Passage: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  private let peerChannel: any NIOCore.Channel

  init(to other: any NIOCore.Channel) { self.peerChannel = other }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    peerChannel.write(unwrapInboundIn(data), promise: nil)
  }

  func channelReadComplete(context: ChannelHandlerContext) { peerChannel.flush() }

  /// Stops or continues reading from the other connection, depending on whether this one can be written to.
  func channelWritabilityChanged(context: ChannelHandlerContext) {
    peerChannel.setOption(.autoRead, value: context.channel.isWritable).whenFailure { _ in }
  }

  func channelInactive(context: ChannelHandlerContext) { peerChannel.close(promise: nil) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
