import FoundationEssentials
import GRPCCore
package import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Selects the output of a task to read.
package struct LogsWanted: Sendable {
  package var job: JobID
  package var task: String
  package var stdout: Bool
  package var stderr: Bool
  /// Whether to continue until the task has ended.
  package var follow: Bool
  /// The only attempt to read. `.none`: the latest one, and when following all later ones.
  package var attempt = AttemptID.none
  /// The number of lines before the end of each stream to start with. 0: start at the beginning.
  package var lastLines = 0

  package init(job: JobID, task: String, stdout: Bool, stderr: Bool, follow: Bool) {
    self.job = job
    self.task = task
    self.stdout = stdout
    self.stderr = stderr
    self.follow = follow
  }
}

/// The status of a task at the end of its output.
package struct LogsEnd: Sendable {
  /// The ended task. `nil`: it hasn't ended.
  package var task: TaskView?
  /// The reason why some output is missing. `nil`: the output is complete.
  package var missing: Refusal?
}

/// A part of a task's output.
package struct LogsPiece: Sendable {
  package var attempt: AttemptID
  package var isStderr: Bool
  /// Number of discarded bytes before this part.
  package var cut: UInt64
  package var bytes: [UInt8]
  /// Whether the stream had more output when the first part was read.
  package var hasMore: Bool
}

extension ReeveClient {
  /// Returns a page of the matching tasks, even if the master restarts.
  ///
  /// - Returns: the tasks, and the filter for the next page. `nil`: this is the last page.
  @concurrent package func page(
    _ filter: Query.TaskFilter,
    outagePolicy: OutagePolicy
  ) async throws -> (tasks: [TaskView], next: Query.TaskFilter?) {
    let wire = Reeve_V1_Query(.tasks(filter))
    let answer = try await persist(outagePolicy, heard: { 0 }) { [self] outage in
      try await callNow(outage) { stub in try await stub.ask(wire, options: callOptions) }
    }
    guard case .tasks(let tasks, let after) = try Self.read(answer, to: .tasks(filter)) else {
      return ([], nil)
    }
    var next = filter
    next.after = after
    return (tasks, after == 0 ? nil : next)
  }

  /// Reads the output of a task as it is written. Waits for the task to start.
  ///
  /// If the master restarts, the output continues without repetition.
  @concurrent package func logs(
    _ wanted: LogsWanted,
    outagePolicy: OutagePolicy = OutagePolicy(),
    onOutput: @escaping @Sendable (LogsPiece) async -> Void
  ) async throws -> LogsEnd {
    let told = DeliveredOutput(startsAtEnd: wanted.lastLines > 0)
    return try await persist(outagePolicy, heard: { told.count }) { [self] outage in
      var wanted = wanted
      // Delivered output is skipped by its position, counted from the beginning.
      if told.count > 0 { wanted.lastLines = 0 }
      return try await logsOnce(wanted, outage) { reply in
        if let piece = told.news(in: reply) { await onOutput(piece) }
      }
    }
  }

  private func logsOnce(
    _ wanted: LogsWanted,
    _ outage: Outage,
    onOutput: @escaping @Sendable (Reeve_V1_LogsReply) async -> Void
  ) async throws -> LogsEnd {
    var request = Reeve_V1_LogsRequest()
    request.job = wanted.job.text
    request.task = wanted.task
    request.stdout = wanted.stdout
    request.stderr = wanted.stderr
    request.follow = wanted.follow
    request.attempt = wanted.attempt.rawValue
    request.lastLines = UInt64(wanted.lastLines)
    return try await callNow(outage) { [request] stub in
      try await stub.logs(request, options: callOptions) { response in
        var end = LogsEnd()
        for try await message in response.messages {
          if message.hasProblem { throw try Refusal(wire: message.problem) }
          if message.attempt != 0 || !message.data.isEmpty { await onOutput(message) }
          if message.hasEnded { end.task = try TaskView(wire: message.ended) }
          if message.hasMissing { end.missing = try Refusal(wire: message.missing) }
        }
        guard end.task != nil || !wanted.follow else {
          throw Refusal(.unavailable, "the master closed the stream")
        }
        return end
      }
    }
  }
}

/// Tracks how much output of the last attempt was delivered.
private final class DeliveredOutput: Sendable {
  private struct DeliveryState {
    var attempt: UInt64 = 0
    /// End positions of standard output and standard error. `nil`: the next part begins the stream.
    var ends: [UInt64?]
    /// The sizes of both streams when their first parts were read.
    var sizes: [UInt64] = [0, 0]
    var count = 0
  }

  private let state: Mutex<DeliveryState>

  /// - Parameter startsAtEnd: Whether the first parts needn't be the beginnings of the streams.
  init(startsAtEnd: Bool) { state = Mutex(DeliveryState(ends: startsAtEnd ? [nil, nil] : [0, 0])) }

  /// Number of parts delivered so far.
  var count: Int { state.withLock { $0.count } }

  /// Returns the bytes that haven't been delivered. `nil`: there are none.
  func news(in reply: Reeve_V1_LogsReply) -> LogsPiece? {
    state.withLock { state in
      if state.attempt != reply.attempt {
        if state.attempt != 0 { state.ends = [0, 0] }
        (state.attempt, state.sizes) = (reply.attempt, [0, 0])
      }
      let stream = reply.stderr ? 1 : 0
      let told = state.ends[stream] ?? reply.offset
      let end = reply.offset + UInt64(reply.data.count)
      // The first part is empty if all output is new.
      guard end > told || state.ends[stream] == nil else { return nil }
      if state.sizes[stream] == 0 { state.sizes[stream] = reply.size }
      state.ends[stream] = end
      state.count += 1
      return LogsPiece(
        attempt: AttemptID(reply.attempt),
        isStderr: reply.stderr,
        cut: reply.offset > told ? reply.offset - told : 0,
        bytes: Array(reply.data.dropFirst(told > reply.offset ? Int(told - reply.offset) : 0)),
        hasMore: end < state.sizes[stream]
      )
    }
  }
}
