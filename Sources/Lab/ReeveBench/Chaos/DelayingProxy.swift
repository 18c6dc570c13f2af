import NIOCore
import NIOPosix
import Synchronization

/// Passes connections on to another port of this machine, with a delay.
///
/// The data keeps its order in both directions.
final class DelayingProxy: Sendable {
  let port: Int
  private let listener: any Channel
  private let line: Line

  /// - Parameters:
  ///   - target: the port to connect to.
  ///   - group: the threads that do the work.
  /// - Throws: an error if no port is free.
  init(to target: Int, on group: MultiThreadedEventLoopGroup) async throws {
    let line = Line()
    self.line = line
    listener = try await ServerBootstrap(group: group)
      .childChannelOption(.autoRead, value: false)
      .childChannelInitializer { lower in
        ClientBootstrap(group: lower.eventLoop)
          .channelOption(.autoRead, value: false)
          .connect(host: "127.0.0.1", port: target)
          .flatMapThrowing { upper in
            try lower.pipeline.syncOperations.addHandler(Pump(to: upper, line))
            try upper.pipeline.syncOperations.addHandler(Pump(to: lower, line))
            // Reading starts when both ends are connected.
            for end in [lower, upper] { try end.syncOptions?.setOption(.autoRead, value: true) }
          }
      }
      .bind(host: "127.0.0.1", port: 0).get()
    port = listener.localAddress?.port ?? 0
  }

  /// Sets the delay for all data that arrives from now on.
  func hold(milliseconds: Int) { line.delay.store(milliseconds * 1_000_000, ordering: .relaxed) }

  /// The number of bytes that have arrived.
  var bytes: Int { line.bytes.load(ordering: .relaxed) }
}

/// The state that all connections of a proxy share.
private final class Line: Sendable {
  /// The delay in nanoseconds.
  let delay = Atomic<Int>(0)
  let bytes = Atomic<Int>(0)
}

/// A direction of a connection.
private final class Pump: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let target: any Channel
  private let line: Line
  /// Delayed data with the times at which it may leave, the oldest first.
  private var delayedChunks = CircularBuffer<(due: NIODeadline, bytes: ByteBuffer)>()
  private var hasEnded = false

  init(to target: any Channel, _ line: Line) {
    self.target = target
    self.line = line
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    line.bytes.add(bytes.readableBytes, ordering: .relaxed)
    let dueAt = NIODeadline.now() + .nanoseconds(Int64(line.delay.load(ordering: .relaxed)))
    // Data never overtakes earlier data, even if that has a longer delay.
    delayedChunks.append((max(dueAt, delayedChunks.last?.due ?? dueAt), bytes))
    if delayedChunks.count == 1 { pass(on: context.eventLoop) }
  }

  func channelInactive(context: ChannelHandlerContext) {
    hasEnded = true
    pass(on: context.eventLoop)
  }

  private func pass(on loop: any EventLoop) {
    let now = NIODeadline.now()
    while let first = delayedChunks.first, first.due <= now {
      target.write(delayedChunks.removeFirst().bytes, promise: nil)
    }
    target.flush()
    if let next = delayedChunks.first {
      loop.assumeIsolated().scheduleTask(deadline: next.due) { self.pass(on: loop) }
    } else if hasEnded {
      target.close(promise: nil)
    }
  }
}
