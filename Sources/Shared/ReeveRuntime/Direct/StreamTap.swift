import GRPCCore
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Connects an HTTP/2 stream with a `DirectStream`. Until that reads, all frames pass on to gRPC.
final class StreamTap: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias InboundOut = HTTP2Frame.FramePayload

  /// Tells a call the number of its tap. The header is added on arrival, and replaces that of the peer.
  private static let header = "reeve-stream"
  private static let numbers = SequenceGenerator()
  private static let open = LockedDictionary<UInt64, NIOLoopBound<StreamTap>>()
  /// Larger frames pass on, so that decoding them doesn't delay other connections.
  private static let frameBytesMax = 32 << 10

  private let number = numbers.next()
  private(set) var passed = MessageCounter()
  /// `nil`: the stream is closed.
  private(set) var context: ChannelHandlerContext?
  /// Takes an encoded message instead of gRPC.
  var reader: (([UInt8]) -> Void)?
  /// The number of messages that have passed on and were handled. No message may overtake the others.
  var handledCount = 0

  /// `nil`: the stream is closed.
  static func find(in metadata: Metadata) -> NIOLoopBound<StreamTap>? {
    metadata[stringValues: header].first { _ in true }.flatMap { UInt64($0) }.flatMap { open[$0] }
  }

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    Self.open.insert(NIOLoopBound(self, eventLoop: context.eventLoop), for: number)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    self.context = nil
    Self.open.remove(number)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .headers(var frame):
      frame.headers.replaceOrAdd(name: Self.header, value: "\(number)")
      context.fireChannelRead(wrapInboundOut(.headers(frame)))
    case .data(let frame):
      guard case .byteBuffer(var bytes) = frame.data else { return context.fireChannelRead(data) }
      if passed.isAtBoundary, passed.count == handledCount, bytes.readableBytes <= Self.frameBytesMax {
        while let reader, let message = Self.takeMessage(from: &bytes) { reader(message) }
      }
      guard bytes.readableBytes > 0 || frame.endStream else { return }
      passed.add(bytes)
      let rest = HTTP2Frame.FramePayload.Data(data: .byteBuffer(bytes), endStream: frame.endStream)
      context.fireChannelRead(wrapInboundOut(.data(rest)))
    default: context.fireChannelRead(data)
    }
  }

  /// `nil`: the next message is incomplete or compressed.
  private static func takeMessage(from bytes: inout ByteBuffer) -> [UInt8]? {
    var rest = bytes
    guard rest.readInteger(as: UInt8.self) == 0, let length = rest.readInteger(as: UInt32.self),
      let message = rest.readBytes(length: Int(length))
    else { return nil }
    bytes = rest
    return message
  }
}
