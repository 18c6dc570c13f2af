package import ReeveCore
package import ReeveModel
package import ReeveRuntime

/// The functions of the master that its gateway uses. They check no rights: handlers use `GuardedCluster`.
package protocol ClusterAPI: Sendable {
  /// Answers a query. Details of a few running tasks include their current resource usage.
  func answer(_ query: Query) async -> Answer

  /// - Returns: copies of the matching jobs, up to the requested number.
  func copies(_ wanted: JobCopy.Wanted) async -> [JobCopy]

  /// - Returns: the progress of those jobs that exist, in the given order.
  func jobs(_ numbers: [JobNumber]) async -> [JobProgress]

  /// - Returns: the views of those tasks that exist, in the given order.
  func views(of tasks: [TaskNumber]) async -> [TaskView]

  func masters() async -> [MasterView]

  /// - Returns: the owners of those jobs that exist.
  func owners(of jobs: [JobID]) async -> [JobID: String]

  /// Submits a job that the permit has admitted, and records the result.
  /// - Throws: the reason if the job is rejected. Nothing has changed then.
  func submit(_ job: JobSpec, by permit: Permit) async throws(Refusal) -> Submission

  /// - Returns: the number of affected tasks, or another count that depends on the command.
  /// - Throws: the reason if the command is rejected. Nothing has changed then.
  func order(_ order: OperatorCommand, _ what: [TaskSelector], by user: String) async throws(Refusal) -> Int

  /// Reports a job's progress now and after each change.
  ///
  /// Returns when the job has ended or the calling task is cancelled.
  /// - Throws: if the job doesn't exist.
  func watch(_ job: JobID, told: @Sendable (JobProgress) async -> Void) async throws(Refusal)

  /// Reports a task's state now and after each change.
  ///
  /// Returns when the task has ended or the calling task is cancelled.
  /// - Throws: if the task doesn't exist.
  func follow(_ task: TaskSelector, told: @Sendable (TaskView) async -> Void) async throws(Refusal)

  /// Reads a part of a task's output.
  /// - Throws: if the task doesn't exist or its node can't be reached.
  func readLog(_ wanted: LogRange) async throws(Refusal) -> LogPiece

  /// Reports the output of a task from a position on, until the task has ended.
  /// - Throws: if the task doesn't exist, and the errors of `told`.
  func followLog(_ wanted: LogFollow, told: @escaping @Sendable (LogNews) async throws -> Void) async throws
}

/// A range of bytes in a task's standard output or error.
package struct LogRange: Sendable {
  package var task: TaskSelector
  package var isStderr: Bool
  package var from: UInt64
  /// Maximum number of bytes.
  package var count: Int
  /// Starts at most this many bytes before the end. `nil`: starts at `from`.
  package var last: UInt64?
}

package struct LogPiece: Sendable {
  /// The latest attempt of the task, which wrote the bytes.
  package var attempt: AttemptID
  /// Position in the stream. This is higher than requested if the requested bytes were discarded.
  package var offset: UInt64
  package var bytes: [UInt8]
  /// The current size of the whole stream.
  package var size: UInt64

  package init(of attempt: AttemptID, offset: UInt64, bytes: [UInt8], size: UInt64) {
    self.attempt = attempt
    self.offset = offset
    self.bytes = bytes
    self.size = size
  }
}

/// Selects the output of a task and the position to start from.
package struct LogFollow: Sendable {
  package var task: TaskSelector
  package var stdout = true
  package var stderr = true
  package var position = LogPosition()
  package var tail = LogTail()
  /// The only attempt to read. `.none`: the latest one, and all later ones.
  package var attempt = AttemptID.none

  package init(task: TaskSelector) { self.task = task }
}

/// The maximum amount of existing output to read of each stream. 0: unlimited.
package struct LogTail: Hashable, Sendable {
  package var bytes: UInt64 = 0
  package var lines: UInt64 = 0

  package init() {}
}

/// The position up to which a client knows the output of a task.
package struct LogPosition: Hashable, Sendable {
  package var attempt = AttemptID.none
  package var stdout: UInt64 = 0
  package var stderr: UInt64 = 0

  package init() {}
}

package enum LogNews: Sendable {
  case output(isStderr: Bool, LogPiece)
  /// Nothing has changed. Writing this to the client detects closed connections.
  case pulse
  /// The last event: the ended task, and why some of its output is missing.
  case ended(TaskView, missing: Refusal?)
}
