import GRPCCore
import NIOCore
import NIOHPACK
import NIOHTTP2
import ReeveModel

/// Marks a call with the number of its connection, and limits its messages before the transport buffers them.
final class StreamMeter: ChannelDuplexHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias InboundOut = HTTP2Frame.FramePayload
  typealias OutboundIn = HTTP2Frame.FramePayload
  typealias OutboundOut = HTTP2Frame.FramePayload

  /// Smaller messages aren't counted. The limit on calls bounds them.
  private static let smallBytes = 64 << 10
  /// The only methods that read a message without a login. Their messages must be small.
  private static let anonymousPaths = [
    "reeve.internal.v1.Access/Join", "grpc.health.v1.Health/Check", "grpc.health.v1.Health/Watch",
  ]

  private let connection: UInt64
  private let table: ConnectionTable
  private var isAnonymous = false
  private var isPublic = false
  private var hasSentHeaders = false
  private var isRejected = false
  private var messages = MessageCounter()
  private var claim: ConnectionTable.LimitTicket?

  init(_ connection: UInt64, in table: ConnectionTable) {
    self.connection = connection
    self.table = table
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isRejected else { return }
    switch unwrapInboundIn(data) {
    case .headers(var frame):
      // This also removes any value that the client has sent.
      frame.headers.replaceOrAdd(name: ConnectionTable.header, value: "\(connection)")
      let path = frame.headers.first(name: ":path") ?? ""
      if Self.anonymousPaths.contains(where: path.hasSuffix) { isAnonymous = true }
      isPublic = path.hasPrefix("/reeve.api.")
      return context.fireChannelRead(wrapInboundOut(.headers(frame)))
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data, !admit(bytes) { return context.close(promise: nil) }
      if isPublic, messages.missingBytes > 0, messages.length > messageBytesMax {
        return rejectLargeMessage(context)
      }
    default: break
    }
    context.fireChannelRead(data)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard !isRejected else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
    hasSentHeaders = true
    context.write(data, promise: promise)
  }

  /// Ends the call with a status. The transport would only reset the stream, which clients report as cancelled.
  private func rejectLargeMessage(_ context: ChannelHandlerContext) {
    let error = RPCError(
      Refusal(
        .tooLarge,
        "the request has \(messages.length) bytes, and the limit is \(messageBytesMax >> 20) MiB",
        hint: "send the tasks of a large job in several messages of CreateJobFromStream"
      )
    )
    var headers: HPACKHeaders = hasSentHeaders ? [:] : [":status": "200", "content-type": "application/grpc"]
    headers.add(name: "grpc-status", value: "\(error.code.rawValue)")
    headers.add(name: "grpc-message", value: error.message)
    for (name, value) in error.metadata { headers.add(name: name, value: value.encoded()) }
    isRejected = true
    let status = HTTP2Frame.FramePayload.headers(.init(headers: headers, endStream: true))
    context.write(wrapOutboundOut(status), promise: nil)
    // This stops the client's upload (RFC 9113, 8.1). With another code, clients would discard the status.
    context.writeAndFlush(wrapOutboundOut(.rstStream(.noError)), promise: nil)
  }

  func handlerRemoved(context: ChannelHandlerContext) { claim = nil }

  /// Follows the messages in a frame. Returns `false` if the client exceeds a limit.
  private func admit(_ frame: ByteBuffer) -> Bool {
    let count = messages.count
    messages.add(frame)
    if messages.count > count { claim = nil }
    guard messages.missingBytes > 0, messages.length > Self.smallBytes, claim == nil else { return true }
    guard !isAnonymous else { return false }
    do { claim = try table.reserve(min(messages.length, messageBytesMax), on: connection) } catch {
      return false
    }
    return true
  }
}
