import NIOCore
import NIOHTTP2

/// Holds small DATA frames back while their stream isn't read, and passes them to the HTTP/2 parser together.
///
/// An unread frame keeps the parser's whole buffer alive, and no handler can copy it before it is read. Without this
/// class, each line of live output would take 64 KiB. The frames of each stream keep their order.
final class FrameCollector {
  /// Half of the parser's buffer, so that the frame which completes a batch still fits.
  private static let batchBytes = 32 << 10
  /// Held frames use the window of the connection, which the parser renews only when 4 MiB are left.
  private static let batchesMax = 100

  /// The context of the connection's `FrameAligner`. `nil`: the connection is closed.
  var context: ChannelHandlerContext?
  private var pausedStreams: [Int32: PauseDetector] = [:]
  private var batches: [Int32: ByteBuffer] = [:]

  /// Takes whole frames.
  func receive(_ frames: ByteBuffer) {
    guard !pausedStreams.isEmpty || !batches.isEmpty else { return pass(frames) }
    var rest = frames
    var offset = 0
    while let header = FrameHeader(in: rest, at: offset) {
      let stream = header.stream
      let size = FrameAligner.frameBytes(in: rest, at: offset)
      guard header.needsContinuation || pausedStreams[stream] != nil || batches[stream] != nil else {
        offset += size
        continue
      }
      pass(rest.readSlice(length: offset))
      pausedStreams[stream]?.queuedBytes += size
      if header.isInnerData, header.length < Self.batchBytes, pausedStreams[stream] != nil,
        batches[stream] != nil || batches.count < Self.batchesMax, let frame = rest.readSlice(length: size)
      {
        batches[stream, default: ByteBuffer()].writeImmutableBuffer(frame)
        if batches[stream]?.readableBytes ?? 0 >= Self.batchBytes - FrameAligner.headerBytes {
          release(stream)
        }
        offset = 0
      } else {
        // No frame may come between the parts of a header block.
        for stream in header.needsContinuation ? Array(batches.keys) : [stream] { release(stream) }
        offset = size
      }
    }
    pass(rest)
  }

  fileprivate func pause(_ stream: Int32, by detector: PauseDetector) { pausedStreams[stream] = detector }

  /// Also call it for a closed stream, because its frames count for the window of the connection.
  fileprivate func resume(_ stream: Int32) {
    pausedStreams[stream] = nil
    guard batches[stream] != nil else { return }
    // The parser may be running now.
    context?.eventLoop.assumeIsolated().execute {
      guard self.context?.channel.isActive == true else { return }
      self.release(stream)
      self.context?.fireChannelReadComplete()
    }
  }

  /// Call it before a stream is reset. Frames that come more than 32 resets later would close the connection.
  fileprivate func prepareReset(of stream: Int32) {
    pausedStreams[stream] = nil
    if context?.channel.isActive == true { release(stream) }
  }

  private func release(_ stream: Int32) { pass(batches.removeValue(forKey: stream)) }

  private func pass(_ frames: ByteBuffer?) {
    if let frames, frames.readableBytes > 0 { context?.fireChannelRead(NIOAny(frames)) }
  }
}

/// See RFC 9113, 4.1.
private struct FrameHeader {
  let length: Int
  let stream: Int32
  /// DATA without END_STREAM.
  let isInnerData: Bool
  /// HEADERS without END_HEADERS.
  let needsContinuation: Bool

  init?(in bytes: ByteBuffer, at offset: Int) {
    var header = bytes.getSlice(at: bytes.readerIndex + offset, length: FrameAligner.headerBytes)
    guard let (start, flags, id) = header?.readMultipleIntegers(as: (UInt32, UInt8, Int32).self) else {
      return nil
    }
    let type = UInt8(truncatingIfNeeded: start)
    length = Int(start >> 8)
    stream = id & .max
    // RFC 9113, sections 6.1 and 6.2.
    let data: (type: UInt8, endFlag: UInt8) = (0, 1)
    let headers: (type: UInt8, endFlag: UInt8) = (1, 4)
    isInnerData = type == data.type && flags & data.endFlag == 0
    needsContinuation = type == headers.type && flags & headers.endFlag == 0
  }
}

/// Tells the `FrameCollector` whether a stream is read. After each delivery, NIO reads again unless the reader is behind.
final class PauseDetector: ChannelDuplexHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias OutboundIn = HTTP2Frame.FramePayload

  private var collector: FrameCollector?
  private var stream: Int32 = 0
  private var held: HeldBytes?
  /// The bytes that have arrived since the stream was last read.
  fileprivate var queuedBytes = 0 { didSet { held?.add(queuedBytes - oldValue) } }

  func charge(_ budget: ConnectionBudget) { held = budget.hold(queuedBytes) }

  /// Call it on the stream's event loop.
  static func add(to stream: any NIOCore.Channel) throws {
    try stream.pipeline.syncOperations.addHandler(PauseDetector(), position: .first)
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    // A client's stream has no ID before its first write.
    if stream == 0, let id = try? context.channel.syncOptions?.getOption(HTTP2StreamChannelOptions.streamID) {
      stream = Int32(id)
      collector = try? context.channel.parent?.pipeline.syncOperations.handler(type: FrameAligner.self)
        .collector
    }
    collector?.pause(stream, by: self)
    context.fireChannelReadComplete()
  }

  func read(context: ChannelHandlerContext) {
    collector?.resume(stream)
    queuedBytes = 0
    context.read()
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    if case .rstStream = unwrapOutboundIn(data) { collector.take()?.prepareReset(of: stream) }
    context.write(data, promise: promise)
  }

  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    collector.take()?.prepareReset(of: stream)
    context.close(mode: mode, promise: promise)
  }

  func handlerRemoved(context: ChannelHandlerContext) { collector.take()?.resume(stream) }
}
