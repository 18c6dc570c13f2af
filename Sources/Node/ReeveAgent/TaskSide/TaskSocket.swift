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
  private struct TooLong: Error {}

  /// The bytes of one read. Further requests wait in the kernel, where they count as memory of their task.
  private static let readBytes = 16 << 10
  /// Enough for thousands of paths to publish.
  private static let requestBytesMax = 1 << 20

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
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Self.readBytes))
      .withConnectedSocket(descriptor) { channel in
        channel.eventLoop.makeCompletedFuture {
          try Connection(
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
    try? await connection.executeThenClose { chunks, replies in
      var received = ByteBuffer()
      for try await chunk in chunks {
        await requestHandler.callers.awaitTurn(of: caller)
        received.discardReadBytes()
        received.writeImmutableBuffer(chunk)
        while let request = try nextRequest(in: &received, of: caller) {
          let reply = await answer(request, of: caller, on: connection)
          try await replies.write(ByteBuffer(bytes: try reply.frame()))
          // Each wait for a warning keeps memory until the connection closes, so rejected ones must not add up.
          if case .warning = request.request, !reply.error.isEmpty { return }
          if received.readableBytes > 0 { await requestHandler.callers.awaitTurn(of: caller) }
        }
      }
    }
  }

  /// Takes a request, which follows its length in four bytes. `nil`: it is incomplete.
  private func nextRequest(in received: inout ByteBuffer, of caller: TaskCaller) throws
    -> Reeve_V1_TaskRequest?
  {
    guard let length = received.getInteger(at: received.readerIndex, endianness: .little, as: UInt32.self)
    else { return nil }
    guard length <= Self.requestBytesMax,
      requestHandler.callers.reserve(requestBytes: Int(length), for: caller)
    else { throw TooLong() }
    guard let frame = received.readSlice(length: 4 + Int(length)) else { return nil }
    return try Reeve_V1_TaskRequest(bytes: [UInt8](frame.readableBytesView.dropFirst(4)))
  }

  @concurrent private func answer(
    _ request: Reeve_V1_TaskRequest,
    of caller: TaskCaller,
    on connection: Connection
  ) async -> Reeve_V1_TaskReply {
    guard case .warning = request.request else { return await requestHandler.answer(request, of: caller) }
    // A warning may never come. If the caller stops waiting, its connection must not count any longer.
    let reply = Task { await requestHandler.answer(request, of: caller) }
    connection.channel.closeFuture.whenComplete { _ in reply.cancel() }
    return await reply.value
  }
}
