import NIOCore
import NIOHTTP2

/// Sends heartbeats on a connection, and closes it if no bytes arrive. Both ends have one.
///
/// The keepalive of gRPC waits for the answer to a ping. On a slow link, that answer is minutes behind the data.
final class SilenceDetector: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private static let interval = TimeAmount.seconds(2)
  /// Counting intervals ignores the time in which this process was suspended.
  private let silentIntervalsMax: Int64

  private var silentIntervals: Int64 = 0
  private var timer: Scheduled<Void>?

  /// The header with which a client requests heartbeats on its connection.
  static let header = "reeve-heartbeats"

  /// - Parameter limit: The tolerated silence. `nil`: unlimited.
  init(limit: TimeAmount? = .seconds(14)) {
    silentIntervalsMax = limit.map { $0.nanoseconds / Self.interval.nanoseconds } ?? .max
  }

  /// Adds a detector to an open connection that has none.
  static func start(on socket: SocketChannel, limit: TimeAmount?) {
    socket.eventLoop.execute {
      let pipeline = socket.pipeline.syncOperations
      guard (try? pipeline.handler(type: SilenceDetector.self)) == nil else { return }
      try? pipeline.addHandler(SilenceDetector(limit: limit), position: .first)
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
    guard silentIntervals <= silentIntervalsMax else { return ConnectionTable.abort(socket) }
    scheduleCheck(of: socket)
    guard (try? socket.pipeline.syncOperations.handler(type: NIOHTTP2Handler.self)) != nil else { return }
    // An acknowledgement gets no answer, and doesn't count against gRPC's limit on pings.
    let heartbeat = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: true))
    socket.writeAndFlush(heartbeat, promise: nil)
  }
}
