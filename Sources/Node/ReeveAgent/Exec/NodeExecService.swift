import Foundation
import GRPCCore
import NIOCore
import NIOPosix
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Starts `reeve-relay` in running attempts, and connects it to the master.
///
/// The user's words are only part of the stream. No process with more rights than the task interprets them.
struct NodeExecService: Reeve_V1_NodeExec.SimpleServiceProtocol {
  /// `nil`: it is of an older version, which can't enter tasks.
  let supervisor: Supervisor?
  let live: RunningTasks
  let drivers: NodeDrivers
  /// The node's directory.
  let directory: String

  @concurrent func enter(
    request: RPCAsyncSequence<Reeve_V1_EnterRequest, any Error>,
    response: RPCWriter<Reeve_V1_EnterReply>,
    context: ServerContext
  ) async throws {
    // Only one task uses it at a time.
    nonisolated(unsafe) var requests = request.makeAsyncIterator()
    guard let first = try await requests.next(isolation: nil) else { return }
    let guest: GuestProcess
    do { guest = try await onThread { Result { try startRelay(first) } }.get() } catch {
      return try await response.write(.with { $0.problem = "\(error)" })
    }
    live.limiter?.guests.insert(AttemptID(first.attempt), for: guest.pid)
    defer {
      live.limiter?.guests.remove(guest.pid)
      close(guest.errors)
    }
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .withConnectedSocket(guest.stream) { channel in
        channel.eventLoop.makeCompletedFuture {
          try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
        }
      }
    // A relay that has failed resets its connection. The master notices that the last frame is missing.
    try? await connection.executeThenClose { output, input in
      await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await context.cancellation.cancelled }
        group.addTask { @Sendable in
          try? await input.write(ByteBuffer(bytes: first.data))
          while let next = try await requests.next(isolation: nil) {
            try? await input.write(ByteBuffer(bytes: next.data))
          }
          try await context.cancellation.cancelled
        }
        group.addTask {
          for try await bytes in output {
            try await response.write(.with { $0.data = Data(bytes.readableBytesView) })
          }
        }
        _ = await group.nextResult()
        group.cancelAll()
      }
    }
    guard !context.cancellation.isCancelled else { return }
    let problem = await onThread { guest.problem() }
    try await response.write(.with { $0.problem = problem })
  }

  private func startRelay(_ request: Reeve_V1_EnterRequest) throws -> GuestProcess {
    let attempt = AttemptID(request.attempt)
    guard let metadata = live.running[attempt], metadata.task.rawValue == request.task, metadata.pid != nil
    else {
      throw Refusal(.conflict, "the task isn't running there")
    }
    guard let supervisor else { throw Refusal(.conflict, "the node's supervisor is of an older version") }
    var arguments = [try drivers.relay.path(), request.attach ? "attach" : "run"]
    // The supervisor starts a guest like the task's driver, which may be root. The relay must never run there.
    if let driver = metadata.image?.driver {
      guard let program = drivers.caller.program(driver) else {
        throw Refusal(.conflict, "the agent no longer has the driver \(driver.quoted)")
      }
      arguments = program.command + ["exec", drivers.caller.name(of: attempt)] + arguments
    }
    return try GuestProcess.start(arguments, in: attempt, by: supervisor, directory: directory)
  }
}
