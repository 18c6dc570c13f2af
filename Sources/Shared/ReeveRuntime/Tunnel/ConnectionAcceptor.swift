import GRPCNIOTransportHTTP2
import NIOCore
import NIOPosix

/// Passes connections to a gRPC server after their TLS handshake, even if this process has opened them.
package final class ConnectionAcceptor: Sendable {
  typealias Connection = HTTP2ServerTransport.ConnectionConfigurator.ConnectionChannel

  struct Server: Sendable {
    let queue: NIOAsyncChannel<Connection, Never>
    let configurator: HTTP2ServerTransport.ConnectionConfigurator
    let table: ConnectionTable
    let secure: @Sendable (SocketChannel) -> EventLoopFuture<Void>
  }

  /// `nil`: the server doesn't listen.
  let server = LatestValue<Server>()

  package init() {}

  /// Sets up the listening socket. Call it on its event loop.
  ///
  /// The server reads its connections from this pipeline. NIO would pass each accepted socket to it before the handshake,
  /// when it is still unknown which end will make the calls.
  func attach(
    to listener: SocketChannel,
    _ configurator: HTTP2ServerTransport.ConnectionConfigurator,
    _ table: ConnectionTable,
    secure: @escaping @Sendable (SocketChannel) -> EventLoopFuture<Void>
  ) throws {
    let pipeline = listener.pipeline.syncOperations
    let entry = Bypass()
    let exit = Bypass()
    try pipeline.addHandlers(AcceptBackoffHandler(shouldForwardIOErrorCaught: false), entry)
    let queue = try NIOAsyncChannel<Connection, Never>(wrappingChannelSynchronously: listener)
    try pipeline.addHandler(exit)
    entry.exit = try pipeline.context(handler: exit)
    server.value = Server(queue: queue, configurator: configurator, table: table, secure: secure)
  }

  /// Accepts connections at a further address, until the process ends.
  package func listen(at address: Address) async throws {
    guard let server = server.value else { return }
    _ = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .childChannelInitializer(server.secure)
      .bind(host: address.host, port: address.port).get()
  }

  /// Starts HTTP/2 as the server. Call it on the socket's event loop.
  func serve(_ socket: SocketChannel) -> EventLoopFuture<Void> {
    guard let server = server.value else { return socket.close() }
    let listener = server.queue.channel
    return server.configurator.configure(channel: socket, tls: .configured(requireALPN: false)).map {
      connection in
      // NIO traps if an open connection is released, which a server does while it stops.
      socket.closeFuture.whenComplete { _ in withExtendedLifetime(connection) {} }
      listener.eventLoop.execute {
        guard listener.isActive,
          let entry = try? listener.pipeline.syncOperations.context(handlerType: Bypass.self)
        else { return ConnectionTable.abort(socket) }
        entry.fireChannelRead(NIOAny(connection))
        entry.fireChannelReadComplete()
      }
    }
  }

  /// Serves a tunnel whose other end has proved that it is a master.
  func serveMaster(on socket: SocketChannel) async throws {
    if let table = server.value?.table {
      table.record(.success(CertifiedProcess(.master, id: 0)), of: table.add(socket))
    }
    try await socket.eventLoop.flatSubmit { self.serve(socket) }.get()
  }

  /// Leads accepted sockets around the server's queue, to the handlers of NIO that activate them.
  private final class Bypass: ChannelInboundHandler {
    typealias InboundIn = SocketChannel

    var exit: ChannelHandlerContext?

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { exit?.fireChannelRead(data) }
  }
}
