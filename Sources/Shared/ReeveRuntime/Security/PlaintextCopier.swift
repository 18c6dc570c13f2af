import NIOCore
import NIOSSL

/// Copies small reads out of the TLS handler's buffer.
///
/// That buffer has 32 KiB, and the HTTP/2 parser adopts it. Messages are slices of the parser's buffer.
/// While a slice exists, the next read copies the whole capacity, even for a message of 100 bytes.
final class PlaintextCopier: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  /// Larger reads fill enough of the buffer.
  private static let smallBytes = 8 << 10

  /// Adds the handler after the TLS handler of a client's connection, if it has one.
  static func add(toClient channel: any NIOCore.Channel) -> EventLoopFuture<Void> {
    channel.eventLoop.makeCompletedFuture {
      let pipeline = channel.pipeline.syncOperations
      guard let tls = try? pipeline.handler(type: NIOSSLClientHandler.self) else { return }
      try pipeline.addHandler(PlaintextCopier(), position: .after(tls))
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    guard bytes.readableBytes <= Self.smallBytes else { return context.fireChannelRead(data) }
    let copy = bytes.withUnsafeReadableBytes { context.channel.allocator.buffer(bytes: $0) }
    context.fireChannelRead(wrapInboundOut(copy))
  }
}
