import Glibc
import NIOCore
import NIOHTTP2

/// Sends heartbeats on a connection, and closes it if no bytes arrive.
///
/// The keepalive of gRPC waits for the answer to a ping. On a slow link, that answer is minutes behind the data.
final class SilenceDetector: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private static let interval = TimeAmount.seconds(2)
  /// Counting intervals ignores the time in which this process was suspended.
  private let silentIntervalsMax: Int64
  /// Whether the peer must answer each heartbeat, because it has no detector of its own.
  private let needsAnswers: Bool
  private let mayClose: @Sendable () -> Bool

  private var silentIntervals: Int64 = 0
  private var timer: Scheduled<Void>?

  /// The header with which a client requests heartbeats on its connection.
  static let header = "reeve-heartbeats"

  /// `limit` is the tolerated silence. `nil`: unlimited.
  init(
    limit: TimeAmount? = .seconds(14),
    needsAnswers: Bool = false,
    mayClose: @escaping @Sendable () -> Bool = { true }
  ) {
    self.needsAnswers = needsAnswers
    self.mayClose = mayClose
    silentIntervalsMax = limit.map { $0.nanoseconds / Self.interval.nanoseconds } ?? .max
  }

  /// Adds a detector to an open connection that has none. One that needs answers replaces one that doesn't.
  static func start(
    on socket: SocketChannel,
    limit: TimeAmount?,
    needsAnswers: Bool = false,
    mayClose: @escaping @Sendable () -> Bool = { true }
  ) {
    socket.eventLoop.execute {
      let pipeline = socket.pipeline.syncOperations
      if let existing = try? pipeline.handler(type: SilenceDetector.self) {
        guard needsAnswers, !existing.needsAnswers else { return }
        pipeline.removeHandler(existing, promise: nil)
      }
      let detector = SilenceDetector(limit: limit, needsAnswers: needsAnswers, mayClose: mayClose)
      try? pipeline.addHandler(detector, position: .first)
    }
  }

  func handlerAdded(context: ChannelHandlerContext) { scheduleCheck(of: context.channel) }
  func handlerRemoved(context: ChannelHandlerContext) { timer.take()?.cancel() }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    silentIntervals = 0
    context.fireChannelRead(data)
  }

  private func scheduleCheck(of socket: SocketChannel) {
    timer = socket.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { self.check(socket) }
  }

  private func check(_ socket: SocketChannel) {
    guard timer != nil else { return }
    silentIntervals += 1
    if silentIntervals > silentIntervalsMax, mayClose() { abortIfSilent(socket) }
    scheduleCheck(of: socket)
    guard (try? socket.pipeline.syncOperations.handler(type: NIOHTTP2Handler.self)) != nil else { return }
    // An acknowledgement gets no answer, and doesn't count against gRPC's limit on pings.
    let heartbeat = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: !needsAnswers))
    socket.writeAndFlush(heartbeat, promise: nil)
  }

  private func abortIfSilent(_ socket: SocketChannel) {
    socket.hasReceivedBytes(within: Self.interval * silentIntervalsMax).whenSuccess { hasReceived in
      if !hasReceived { ConnectionTable.abort(socket) }
    }
  }
}

extension NIOCore.Channel {
  /// Asks the kernel, because an event loop with many writes runs its timers without reading its sockets.
  func hasReceivedBytes(within span: TimeAmount) -> EventLoopFuture<Bool> {
    guard let socket = self as? any SocketOptionProvider else { return eventLoop.makeSucceededFuture(false) }
    return socket.getTCPInfo().map { TimeAmount.milliseconds(Int64($0.tcpi_last_data_recv)) < span }.recover {
      _ in false
    }
  }
}
