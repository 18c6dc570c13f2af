package import FoundationEssentials
import GRPCCore
package import ReeveAPI
package import ReeveModel
import SwiftProtobuf
import Synchronization

/// Reads the encoded responses that follow a submission on its call, until the call ends or breaks.
package typealias JobUpdates = @Sendable (@escaping @Sendable (Data) async throws -> Void) async -> Void

/// The status of a task at the end of its output.
package struct LogsEnd: Sendable {
  /// The ended task. `nil`: it hasn't ended.
  package var task: Reeve_Api_V1_Task?
  /// The reason why some output is missing. `nil`: the output is complete.
  package var missing: Refusal?
}

/// A part of a task's output.
package struct LogsPiece: Sendable {
  package var attempt: String
  package var isStderr: Bool
  /// Number of discarded bytes before this part.
  package var cut: Int64
  package var bytes: [UInt8]
  /// Whether the stream had more output when the first part was read.
  package var hasMore: Bool
}

extension ClusterClient {

  /// Reads the output of a task as it is written. Waits for the task to start.
  ///
  /// If the master restarts, the output continues without repetition.
  @concurrent package func logs(
    _ request: Reeve_Api_V1_StreamLogsRequest,
    after updates: JobUpdates? = nil,
    outagePolicy: OutagePolicy = OutagePolicy(),
    onOutput: @escaping @Sendable (LogsPiece) async -> Void
  ) async throws -> LogsEnd {
    let delivered = DeliveredOutput(startsAtEnd: request.tailLines > 0)
    let end = Mutex(LogsEnd())
    @Sendable func receive(_ message: Reeve_Api_V1_StreamLogsResponse, onNew: () -> Void) async {
      if !message.attemptID.isEmpty, let piece = delivered.undeliveredPiece(in: message) {
        onNew()
        await onOutput(piece)
      }
      if message.hasTask { end.withLock { $0.task = message.task } }
      guard message.hasWarningError else { return }
      let warning = Refusal(reply: message.warningError)
      end.withLock { $0.missing = converted(warning) as? Refusal ?? warning }
    }
    await updates? { await receive(try .init(serializedBytes: $0)) {} }
    if let result = end.withLock({ $0.task == nil ? nil : $0 }) { return result }
    return try await stream(outagePolicy: outagePolicy) { services, onResponse -> LogsEnd? in
      var next = request
      // Delivered output is skipped by its position, counted from the beginning.
      if delivered.count > 0 { next.tailLines = 0 }
      end.withLock { $0 = LogsEnd() }
      try await services.tasks.streamLogs(next, options: services.options) { response in
        for try await message in response.messages { await receive(message, onNew: onResponse) }
      }
      return end.withLock { $0.task != nil || !request.follow ? $0 : nil }
    }
  }
}

extension Refusal {
  fileprivate init(reply error: Reeve_Api_V1_ApiError) {
    self.init(Code(rawValue: error.code) ?? .unavailable, field: error.field, error.message, hint: error.hint)
  }
}

/// Tracks how much output of the last attempt was delivered.
private final class DeliveredOutput: Sendable {
  private struct State {
    var attempt = ""
    /// End positions of standard output and standard error. `nil`: the next part begins the stream.
    var ends: [Int64?]
    /// The sizes of both streams when their first parts were read.
    var sizes: [Int64] = [0, 0]
    var count = 0
  }

  private let state: Mutex<State>

  /// - Parameter startsAtEnd: Whether the first parts needn't be the beginnings of the streams.
  init(startsAtEnd: Bool) { state = Mutex(State(ends: startsAtEnd ? [nil, nil] : [0, 0])) }

  /// Number of parts delivered so far.
  var count: Int { state.withLock { $0.count } }

  /// Returns the bytes that haven't been delivered. `nil`: there are none.
  func undeliveredPiece(in reply: Reeve_Api_V1_StreamLogsResponse) -> LogsPiece? {
    state.withLock { state in
      if state.attempt != reply.attemptID {
        if !state.attempt.isEmpty { state.ends = [0, 0] }
        state.attempt = reply.attemptID
        state.sizes = [0, 0]
      }
      let stream = reply.stream == .stderr ? 1 : 0
      let deliveredEnd = state.ends[stream] ?? reply.offset
      let end = reply.offset + Int64(reply.data.count)
      // The first part is empty if all output is new.
      guard end > deliveredEnd || state.ends[stream] == nil else { return nil }
      if state.sizes[stream] == 0 { state.sizes[stream] = reply.sizeBytes }
      state.ends[stream] = end
      state.count += 1
      return LogsPiece(
        attempt: reply.attemptID,
        isStderr: reply.stream == .stderr,
        cut: reply.offset > deliveredEnd ? reply.offset - deliveredEnd : 0,
        bytes: Array(
          reply.data.dropFirst(deliveredEnd > reply.offset ? Int(deliveredEnd - reply.offset) : 0)
        ),
        hasMore: end < state.sizes[stream]
      )
    }
  }
}
