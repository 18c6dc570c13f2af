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
  /// The node's directory.
  let directory: String
  let requestHandler: TaskRequestHandler
  let log: Logger

  private typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>

  static func path(in directory: String) -> String { "\(directory)/task.sock" }

  /// Serves requests until cancelled.
  @concurrent func serve() async {
    do {
      // An agent of root runs the tasks of all users.
      let listener = try UnixSocket.listen(at: Self.path(in: directory), mode: geteuid() == 0 ? 0o666 : 0o600)
      let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup).bind(listener) {
        channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(TaskFrames.Reader()))
          return try Connection(wrappingChannelSynchronously: channel)
        }
      }
      try await server.executeThenClose { connections in
        await withDiscardingTaskGroup { group in
          do {
            for try await connection in connections {
              // This loop admits one at a time, so that further connections wait in the kernel.
              guard let caller = await admit(connection) else { continue }
              group.addTask { await answerRequests(on: connection, to: caller) }
            }
          } catch is CancellationError {
            // The agent ends.
          } catch { log.error("task socket failed", metadata: ["reason": "\(error)"]) }
        }
      }
    } catch {
      log.error("task socket not opened", metadata: ["reason": "\(error)"])
    }
  }

  /// - Returns: `nil` if the connection was closed, because its task has too many.
  private func admit(_ connection: Connection) async -> TaskCaller? {
    // The option is a `struct ucred`. Its first number is the process ID.
    let option = ChannelOptions.socketOption(NIOBSDSocket.Option(rawValue: SO_PEERCRED))
    let pid = try? await connection.channel.getOption(option).get()
    if let pid, let caller = requestHandler.callers.admit(Int32(truncatingIfNeeded: pid)) { return caller }
    try? await connection.executeThenClose { _, _ in }
    return nil
  }

  /// Answers requests one after the other. An invalid one ends the connection.
  @concurrent private func answerRequests(on connection: Connection, to caller: TaskCaller) async {
    defer { requestHandler.callers.release(caller) }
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

  struct Reader: ByteToMessageDecoder {
    typealias InboundOut = ByteBuffer

    mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
      guard let length = buffer.getInteger(at: buffer.readerIndex, endianness: .little, as: UInt32.self)
      else {
        return .needMoreData
      }
      guard length <= requestBytesMax else { throw TooLong() }
      guard buffer.readableBytes >= 4 + Int(length) else { return .needMoreData }
      buffer.moveReaderIndex(forwardBy: 4)
      if let message = buffer.readSlice(length: Int(length)) {
        context.fireChannelRead(wrapInboundOut(message))
      }
      return .continue
    }
  }
}
