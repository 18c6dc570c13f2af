import Foundation
import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

extension UserCall {
  /// A slow task reads only a part, and the client sends the rest again.
  private static let stdinPartBytesMax = 1 << 20

  /// Passes standard input on to the node of a task.
  @concurrent func writeStdin(_ request: Reeve_Api_V1_WriteStdinRequest) async throws
    -> Reeve_Api_V1_WriteStdinResponse
  {
    let expected = try AttemptID(requested: request.attemptID)
    let offset = try Refusal.check(request.offset, in: Limits.amounts, field: "offset")
    try Refusal.check(count: request.data.count, of: "bytes", atMost: Self.stdinPartBytesMax, field: "data")
    let selector = try await authorized(.manageJob, jobID: request.jobID, taskID: request.taskID)
    if !request.data.isEmpty { try await admitInput(to: selector.description) }
    let hasEnded = try await task(selector, details: false).state.isTerminal
    guard !hasEnded, let running = try await runtime.runningAttempt(of: selector) else {
      return .with { $0.closed = hasEnded }
    }
    let part = Reeve_V1_WriteInputRequest.with {
      $0.attempt = running.attempt.rawValue
      // For another attempt, the client has to begin again. The node then only reports how much that one has got.
      guard expected == .none || expected == running.attempt else { return }
      $0.offset = UInt64(offset)
      $0.data = request.data
      $0.ends = request.last
    }
    let reply = try? await runtime.nodes.call(running.node) {
      try await $0.writeInput(part, options: callOptions)
    }
    guard let reply else {
      // The node doesn't answer. Without a pause, the client would send the same part again at once.
      try await Task.sleep(for: .milliseconds(200))
      return Reeve_Api_V1_WriteStdinResponse()
    }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return .with {
      $0.attemptID = running.attempt.description
      $0.receivedBytes = Int64(clamping: reply.taken)
      $0.closed = reply.closed
    }
  }
}

extension MasterRuntime {
  /// How long a client waits for the start of a task.
  private static let taskStartTimeout = Duration.seconds(5)

  /// Waits until a task runs.
  /// - Returns: the task. `nil`: it hasn't started in time, or has ended.
  /// - Throws: `Refusal` if the task doesn't exist.
  @concurrent func runningAttempt(of task: TaskSelector) async throws -> TaskView? {
    try task.validateNamed()
    let (number, outbox) = listen(follows) { .followOpened($0, task) }
    let clock = Task {
      try await Task.sleep(for: Self.taskStartTimeout)
      outbox.close()
    }
    defer {
      clock.cancel()
      leave(follows, number)
    }
    while let messages = await outbox.next() {
      switch messages.last {
      case .refused(let refusal)?: throw refusal
      case .changed(let view)?:
        if view.state == .running { return view }
        if view.state.isTerminal {
          // Otherwise the client would ask again at once.
          try await Task.sleep(for: .seconds(1))
          return nil
        }
      case nil: continue
      }
    }
    return nil
  }
}
