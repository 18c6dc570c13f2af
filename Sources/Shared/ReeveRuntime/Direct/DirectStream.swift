package import GRPCCore
import NIOCore
import NIOHTTP2
import NIOPosix
import ReeveModel
package import SwiftProtobuf
import Synchronization

/// Reads and writes the messages of an open call on the event loop of its connection.
///
/// gRPC passes each message through generic asynchronous layers and another thread, which doubles its cost. Here it
/// only opens, authenticates and ends the call. The bytes on the network are the same.
///
/// As an executor, it runs tasks on that event loop. They must not block.
package final class DirectStream: TaskExecutor {
  /// `nil`: the stream has ended already.
  private let tap: NIOLoopBound<StreamTap>?
  private let loop: any EventLoop
  /// Closes when the last write that has found the stream's buffer full has left.
  private let blockedWrite = LatestValue<Outbox<Void>>()
  /// A batch leaves when it has this size, so that the peer hears something while the rest is encoded.
  private static let batchBytes = 256 << 10
  /// The memory of posted messages that the socket hasn't taken yet.
  private let postedBytes = Atomic(0)
  /// Below this amount, a writer continues without a change of threads.
  private static let postedBytesMax = 64 << 10

  /// Finds the stream on which these headers have arrived.
  package init(_ metadata: Metadata) {
    tap = StreamTap.find(in: metadata)
    loop = tap?.eventLoop ?? MultiThreadedEventLoopGroup.singleton.any()
  }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  /// Writes messages in batches, after the call's headers. It waits while the peer is too slow.
  ///
  /// If the stream has ended, they are dropped, and its reader gets the reason.
  /// - Throws: The error of `wire`, after the messages before the failed one were written.
  package func write<Item>(_ items: [Item], as wire: (Item) throws -> any Message) async throws {
    // A slice is slow here, because this function isn't specialised.
    var index = 0
    while index < items.count {
      _ = await blockedWrite.value?.next()
      try Task.checkCancellation()
      var frame = ByteBuffer()
      defer { if frame.readableBytes > 0 { send(frame) } }
      while frame.readableBytes < Self.batchBytes, index < items.count {
        try frame.writeMessage(wire(items[index]))
        index += 1
      }
    }
  }

  /// Like `write`, for any number of writers on other threads. The caller can drop the messages before it waits.
  /// - Returns: An outbox that closes when the caller may continue. `nil`: at once.
  package func post(_ messages: [any Message]) throws -> Outbox<Void>? {
    guard !messages.isEmpty else { return nil }
    let frame = try messages.reduce(into: ByteBuffer()) { try $0.writeMessage($1) }
    let size = frame.queuedSize
    let isFull = postedBytes.add(size, ordering: .relaxed).newValue > Self.postedBytesMax
    let room = isFull ? Outbox<Void>() : nil
    loop.execute { [self] in
      let payload = HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(frame)))
      let written = tap?.value.context?.writeAndFlush(NIOAny(payload)) ?? loop.makeSucceededVoidFuture()
      written.whenComplete { _ in
        self.postedBytes.subtract(size, ordering: .relaxed)
        room?.close()
      }
    }
    return room
  }

  private func send(_ frame: ByteBuffer) {
    guard loop.inEventLoop else { return loop.execute { self.send(frame) } }
    guard let context = tap?.value.context else { return }
    let promise = context.channel.isWritable ? nil : loop.makePromise(of: Void.self)
    blockedWrite.value = promise.map { promise in
      let done = Outbox<Void>()
      promise.futureResult.whenComplete { _ in done.close() }
      return done
    }
    let payload = HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(frame)))
    context.writeAndFlush(NIOAny(payload), promise: promise)
  }

  /// Whether bytes have reached the stream's socket within this time. They may still be unread.
  func hasReceivedBytes(within span: TimeSpan) async -> Bool {
    guard let socket = try? await loop.submit({ [tap] in tap?.value.context?.channel.parent }).get() else {
      return false
    }
    return (try? await socket.hasReceivedBytes(within: .microseconds(span.microseconds)).get()) ?? false
  }

  /// Handles all messages in their order, until the stream ends or `handle` throws.
  /// - Parameters:
  ///   - inbound: The unread messages of the call. Early and large ones still arrive here.
  ///   - handle: Usually runs on the event loop, and never after this function has returned.
  /// - Throws: The error of the call or of `handle`.
  @concurrent package func read<Element: Message>(
    _ inbound: RPCAsyncSequence<Element, any Error>,
    handle: @escaping @Sendable (Element) throws -> Void
  ) async throws {
    let failure = LatestValue<any Error>()
    let failed = Outbox<Void>()
    loop.execute { [tap] in
      tap?.value.reader = { bytes in
        do { try handle(Element(serializedBytes: bytes)) } catch {
          tap?.value.reader = nil
          failure.value = error
          failed.close()
        }
      }
    }
    let result = await withThrowingTaskGroup(of: Void.self) { [tap, loop] group in
      group.addTask { _ = await failed.next() }
      group.addTask {
        for try await message in inbound where failure.value == nil {
          try handle(message)
          loop.execute { tap?.value.handledCount += 1 }
        }
      }
      defer { group.cancelAll() }
      return await group.nextResult()
    }
    try await loop.submit { [tap] in tap?.value.reader = nil }.get()
    if let error = failure.value { throw error }
    try result?.get()
    try Task.checkCancellation()
  }
}

extension ByteBuffer {
  fileprivate mutating func writeMessage(_ message: any Message) throws {
    let bytes: [UInt8] = try message.serializedBytes()
    writeMultipleIntegers(UInt8(0), UInt32(bytes.count))
    writeBytes(bytes)
    StageTrace.shared?.add(.messages)
  }
}

extension RPCWriter where Element: Message {
  /// Writes a client's messages until the outbox is closed. Once the server has answered, they take `stream`.
  @concurrent package func write<Item>(
    _ outbox: Outbox<Item>,
    on stream: LatestValue<DirectStream>,
    as wire: @escaping @Sendable (Item) -> Element
  ) async throws {
    while stream.value == nil, let items = await outbox.next() {
      for item in items { try await write(wire(item)) }
    }
    guard let stream = stream.value else { return }
    try await withTaskExecutorPreference(stream) {
      try await pump(outbox) { try await stream.write($0, as: wire) }
    }
  }
}
