import NIOCore
import NIOSSL

/// Passes only whole frames to the HTTP/2 parser, in small pieces.
///
/// The parser's buffer grows until a read ends with a frame (swift-nio-http2 1.46). Messages are slices of it. While a
/// slice exists, each read copies the whole buffer. Without this handler, a download copies megabytes per packet.
final class FrameAligner: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  /// The size of the parser's buffer. NIO would round any larger one up to the next power of two.
  private static let pieceBytesMax = 64 << 10
  /// The frame size that each connection must announce. Calls take turns frame by frame.
  static let payloadBytesMax = pieceBytesMax - headerBytes
  static let headerBytes = 9
  /// A client begins with 24 bytes that aren't a frame. Their start, "PRI ", looks like this header.
  private static let preface: (start: UInt32, bytes: Int) = (0x5052_4920, 24)

  let collector = FrameCollector()
  /// The beginning of a frame.
  private var pending: ByteBuffer?

  /// Adds the handler after the TLS handler of a client's connection, if it has one.
  static func add(toClient channel: any NIOCore.Channel) -> EventLoopFuture<Void> {
    channel.eventLoop.makeCompletedFuture {
      let pipeline = channel.pipeline.syncOperations
      guard let tls = try? pipeline.handler(type: NIOSSLClientHandler.self) else { return }
      try pipeline.addHandler(FrameAligner(), position: .after(tls))
    }
  }

  func handlerAdded(context: ChannelHandlerContext) { collector.context = context }
  func handlerRemoved(context: ChannelHandlerContext) { collector.context = nil }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var input = unwrapInboundIn(data)
    while let piece = takePiece(from: &input) {
      collector.receive(piece)
      // The streams now take their slices, so that the parser can use its buffer again.
      if input.readableBytes > 0 { context.fireChannelReadComplete() }
    }
  }

  /// Takes whole frames, and copies only those that span several reads. `nil`: the input is used up.
  private func takePiece(from input: inout ByteBuffer) -> ByteBuffer? {
    guard input.readableBytes > 0 else { return nil }
    var length = 0
    while pending == nil, case let end = length + Self.frameBytes(in: input, at: length),
      end <= min(input.readableBytes, Self.pieceBytesMax)
    { length = end }
    if length > 0 { return input.readSlice(length: length) }
    var frame = pending.take() ?? ByteBufferAllocator().buffer(capacity: Self.frameBytes(in: input))
    while case let missing = Self.frameBytes(in: frame) - frame.readableBytes, missing > 0 {
      guard input.readableBytes > 0, let part = input.readSlice(length: min(missing, input.readableBytes))
      else {
        pending = frame
        return nil
      }
      frame.writeImmutableBuffer(part)
    }
    return frame
  }

  /// The size of a frame. It is that of a header if the length is still missing, or if the parser will reject it.
  static func frameBytes(in bytes: ByteBuffer, at offset: Int = 0) -> Int {
    let start = bytes.getInteger(at: bytes.readerIndex + offset, as: UInt32.self) ?? 0
    if start == preface.start { return preface.bytes }
    return headerBytes + (start >> 8 <= payloadBytesMax ? Int(start >> 8) : 0)
  }
}
