package import ReeveAPI
package import ReeveClient
package import ReeveModel

/// A job of one task, to which a `RunSession` connects this process.
package protocol ForegroundJob: Sendable {
  /// Empty: the cluster chooses it.
  var id: JobID { get }
  var taskName: String { get }
  var hasTerminal: Bool { get }
  var hasOutputFiles: Bool { get }
  /// The signals for `forward`, besides those that interrupt a command.
  var forwardedSignals: [Int32] { get }

  func submit() async throws -> (id: JobID, output: JobUpdates?)

  /// Tells the user about the wait for resources. The task's output is shown afterwards.
  func reportStart(of id: JobID) async throws

  /// Passes a signal of this process on. `false`: the signal cancels the job instead.
  func forward(_ signal: Int32, to id: JobID) async -> Bool

  /// Prints the reason of an end that the exit code alone doesn't explain.
  func reportEnd(of task: Reeve_Api_V1_Task) async
}
