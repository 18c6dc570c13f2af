import NIOCore
import Synchronization

/// Limits the HTTP connections without a successful login, so that they can't keep users out.
final class AnonymousConnections: Sendable {
  private static let countMax = 200
  /// HTTP clients don't connect again by themselves. If thousands connect at once, each needs time to log in.
  private static let gracePeriod = TimeAmount.seconds(2)

  private let channels = Mutex<Set<ObjectIdentifier>>([])

  /// Ends the limit for a connection, because it has logged in or is closed.
  func remove(_ channel: ObjectIdentifier) { channels.withLock { _ = $0.remove(channel) } }

  /// Closes the connection after its grace period if there are too many.
  private func add(_ channel: any NIOCore.Channel) {
    let key = ObjectIdentifier(channel)
    channels.withLock { _ = $0.insert(key) }
    let timer = channel.eventLoop.scheduleTask(in: Self.gracePeriod) { [self] in
      let isExcess = channels.withLock { $0.count > Self.countMax && $0.remove(key) != nil }
      if isExcess { channel.close(promise: nil) }
    }
    channel.closeFuture.whenComplete { [self] _ in
      timer.cancel()
      remove(key)
    }
  }

  /// Registers the connection to which it is added.
  final class Registrar: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny
    private let connections: AnonymousConnections

    init(_ connections: AnonymousConnections) { self.connections = connections }

    func handlerAdded(context: ChannelHandlerContext) { connections.add(context.channel) }
  }
}
