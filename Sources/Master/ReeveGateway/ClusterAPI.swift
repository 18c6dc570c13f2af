package import ReeveCore
package import ReeveModel

/// The functions of the master that its gateway uses. They check no rights: handlers use `GuardedCluster`.
package protocol ClusterAPI: Sendable {
  /// Answers a query. Details of a few running tasks include their current resource usage.
  func answer(_ query: Query) async -> Answer

  /// - Returns: copies of the matching jobs, up to the requested number.
  func copies(_ selection: JobCopy.Selection) async -> [JobCopy]

  /// - Returns: the views of those tasks that exist, in the given order.
  func views(of tasks: [TaskNumber]) async -> [TaskView]

  func masters() async -> [MasterView]

  /// - Returns: all users that have a job, for each of these plain IDs.
  func owners(of jobs: [JobID]) async -> [JobID: [String]]

  /// - Returns: the number of affected tasks, or another count that depends on the command.
  /// - Throws: the reason if the command is rejected. Nothing has changed then.
  func execute(_ command: OperatorCommand, _ selectors: [TaskSelector], by user: String, as id: CommandID?)
    async throws(Refusal)
    -> Int

  /// Reports a job's progress now and after each change.
  ///
  /// Returns when the job has ended or the calling task is cancelled.
  /// - Throws: if the job doesn't exist.
  func watch(_ job: JobID, onUpdate: @Sendable (JobProgress) async -> Void) async throws(Refusal)

  /// Reports a task's state now and after each change.
  ///
  /// Returns when the task has ended or the calling task is cancelled.
  /// - Throws: if the task doesn't exist.
  func follow(_ task: TaskSelector, onUpdate: @Sendable (TaskView) async -> Void) async throws(Refusal)
}
