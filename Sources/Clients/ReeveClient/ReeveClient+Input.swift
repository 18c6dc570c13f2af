package import ReeveModel
import ReeveRuntime
import ReeveWire

extension ReeveClient {
  /// Sends a piece of standard input to a task. Waits for a while if the task hasn't started or doesn't read.
  /// - Returns: what the task has got. Its attempt may be another one.
  @concurrent package func write(
    _ piece: InputPiece,
    to task: String,
    of job: JobID,
    outagePolicy: OutagePolicy
  ) async throws -> InputBuffer.InputReceipt {
    let request = Reeve_V1_WriteInputRequest(piece, job: job, task: task)
    return try await persist(outagePolicy, heard: { 0 }) { [self] outage in
      let reply = try await callNow(outage) { try await $0.writeInput(request, options: callOptions) }
      return try InputBuffer.InputReceipt(wire: reply)
    }
  }
}
