import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveAPI
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension ReeveClient {
  /// Sends a piece of standard input to a task. Waits for a while if the task hasn't started or doesn't read.
  /// - Returns: what the task has got. Its attempt may be another one.
  @concurrent package func write(
    _ piece: InputPiece,
    to task: String,
    of job: JobID,
    outagePolicy: OutagePolicy
  ) async throws -> InputBuffer.Receipt {
    let request = Reeve_Api_V1_WriteStdinRequest.with {
      $0.jobID = job.text
      $0.taskID = task
      if piece.attempt != .none { $0.attemptID = piece.attempt.description }
      $0.offset = Int64(clamping: piece.offset)
      $0.data = Data(piece.bytes)
      $0.last = piece.isLast
    }
    let reply = try await persist(outagePolicy, heard: { 0 }) { [self] outage in
      try await callNowOnConnection(outage) { connection in
        try await connection.callFileService { try await $0.writeStdin(request, options: callOptions) }
      }
    }.get()
    // The task has ended, but a user may retry it. Without a pause, the caller would ask again at once.
    if reply.closed, reply.attemptID.isEmpty { try await Task.sleep(for: .seconds(1)) }
    return InputBuffer.Receipt(
      attempt: AttemptID(text: reply.attemptID) ?? AttemptID.none,
      taken: UInt64(clamping: reply.receivedBytes),
      isClosed: reply.closed
    )
  }
}
