import NIOCore
import NIOHPACK
import NIOHTTP2

/// Marks a call with the number of its connection, and limits its messages before the transport buffers them.
final class StreamMeter: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias InboundOut = HTTP2Frame.FramePayload

  /// Smaller messages aren't counted. The limit on calls bounds them.
  private static let smallBytes = 64 << 10
  /// The only methods that read a message without a login. Their messages must be small.
  private static let anonymousPaths = [
    "reeve.internal.v1.Access/Join", "grpc.health.v1.Health/Check", "grpc.health.v1.Health/Watch",
  ]
  /// Each gRPC message begins with a flag and four bytes for its length.
  private static let prefixBytes = 5

  private let connection: UInt64
  private let table: ConnectionTable
  private var isAnonymous = false
  /// The bytes that have arrived of the current prefix.
  private var prefix = 0
  private var length = 0
  /// The missing bytes of the current message.
  private var missing = 0
  private var claim: ConnectionTable.Claim?

  init(_ connection: UInt64, in table: ConnectionTable) {
    (self.connection, self.table) = (connection, table)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .headers(var frame):
      // This also removes any value that the client has sent.
      frame.headers.replaceOrAdd(name: ConnectionTable.header, value: "\(connection)")
      if let path = frame.headers.first(name: ":path"), Self.anonymousPaths.contains(where: path.hasSuffix) {
        isAnonymous = true
      }
      return context.fireChannelRead(wrapInboundOut(.headers(frame)))
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data, !admit(bytes) { return context.close(promise: nil) }
    default: break
    }
    context.fireChannelRead(data)
  }

  func handlerRemoved(context: ChannelHandlerContext) { claim = nil }

  /// Follows the messages in a frame. Returns `false` if the client exceeds a limit.
  private func admit(_ frame: ByteBuffer) -> Bool {
    var rest = frame
    while rest.readableBytes > 0 {
      if missing > 0 {
        let count = min(missing, rest.readableBytes)
        rest.moveReaderIndex(forwardBy: count)
        missing -= count
        if missing == 0 { claim = nil }
      } else if let byte: UInt8 = rest.readInteger() {
        length = prefix == 0 ? 0 : length << 8 | Int(byte)
        prefix = (prefix + 1) % Self.prefixBytes
        if prefix == 0 { missing = length }
      }
    }
    guard missing > 0, length > Self.smallBytes, claim == nil else { return true }
    guard !isAnonymous else { return false }
    do { claim = try table.reserve(min(length, messageBytesMax), on: connection) } catch { return false }
    return true
  }
}
