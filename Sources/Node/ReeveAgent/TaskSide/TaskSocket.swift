import Foundation
import Glibc
import Logging
import NIOCore
import NIOPosix
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The socket for requests of running tasks. Its path is in `REEVE_SOCKET`.
///
/// The kernel names the process at the other end, so that no task can speak for another one.
struct TaskSocket: Sendable {
  let requestHandler: TaskRequestHandler

  private typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>

  /// The bytes of one read. Further requests wait in the kernel, where they count as memory of their task.
  private static let readBytes = 4_096

  static func path(in directory: String) -> String { "\(directory)/task.sock" }

  /// Serves the socket on a thread of its own until the process ends.
  func serve(in directory: String, log: Logger) {
    do {
      // An agent of root runs the tasks of all users.
      let listener = try UnixSocket.listen(at: Self.path(in: directory), mode: geteuid() == 0 ? 0o666 : 0o600)
      Thread.detachNewThread {
        while true {
          let peer = UnixSocket.accept(from: listener)
          requestHandler.callers.admit(
            peer.process,
            of: peer.user,
            reject: { close(peer.descriptor) },
            serve: { try? await serve($0, on: peer.descriptor) }
          )
        }
      }
    } catch {
      log.error("task socket not opened", metadata: ["reason": "\(error)"])
    }
  }

  @concurrent private func serve(_ caller: TaskCaller, on descriptor: Int32) async throws {
    let reader = TaskFrames.Reader { requestHandler.callers.reserve(requestBytes: $0, for: caller) }
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.readBytes))
      .withConnectedSocket(descriptor) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(reader))
          return try Connection(
            wrappingChannelSynchronously: channel,
            configuration: .init(backPressureStrategy: .init(lowWatermark: 1, highWatermark: 2))
          )
        }
      }
    await withTaskCancellationHandler {
      await answerRequests(on: connection, to: caller)
    } onCancel: {
      connection.channel.close(promise: nil)
    }
  }

  /// Answers requests one after the other. An invalid one ends the connection.
  @concurrent private func answerRequests(on connection: Connection, to caller: TaskCaller) async {
    try? await connection.executeThenClose { requests, replies in
      for try await bytes in requests {
        let request = try Reeve_V1_TaskRequest(bytes: [UInt8](bytes.readableBytesView))
        let reply = Task { await requestHandler.answer(request, of: caller) }
        // A warning may never come. If the caller stops waiting, its connection must not count any longer.
        if case .warning = request.request {
          connection.channel.closeFuture.whenComplete { _ in reply.cancel() }
        }
        let message = await withTaskCancellationHandler {
          await reply.value
        } onCancel: {
          reply.cancel()
        }
        try await replies.write(ByteBuffer(bytes: try message.frame()))
      }
    }
  }
}

/// Messages with a prefix of four bytes, their length in little-endian order.
enum TaskFrames {
  /// The maximum length of a request, in bytes.
  private static let requestBytesMax = 1 << 20

  struct TooLong: Error {}

  struct Reader: ByteToMessageDecoder, Sendable {
    typealias InboundOut = ByteBuffer

    /// Whether there is memory for a request of this length.
    let reserve: @Sendable (Int) -> Bool

    mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
      guard let length = buffer.getInteger(at: buffer.readerIndex, endianness: .little, as: UInt32.self)
      else {
        return .needMoreData
      }
      guard length <= requestBytesMax, reserve(Int(length)) else { throw TooLong() }
      guard buffer.readableBytes >= 4 + Int(length) else { return .needMoreData }
      buffer.moveReaderIndex(forwardBy: 4)
      if let message = buffer.readSlice(length: Int(length)) {
        context.fireChannelRead(wrapInboundOut(message))
      }
      return .continue
    }
  }
}
