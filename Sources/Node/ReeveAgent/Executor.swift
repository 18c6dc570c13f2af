import ReeveCore
import ReeveModel

/// Starts and stops the tasks of a node, and reports to the agent's core. Tasks are real processes or
/// simulated ones.
protocol Executor: Sendable {
  /// Starts attempts on the node with this number.
  func spawn(_ spawns: [AgentEffect.Spawn], on node: NodeNumber)
  /// Sends SIGTERM now, and SIGKILL to all processes after the grace period.
  func kill(_ attempt: AttemptID, _ reason: FailureReason, grace: TimeSpan)
  /// Sends a signal that informs an attempt, and doesn't stop it.
  func warn(_ attempt: AttemptID, _ number: Int32)
  /// Sends a user's signal, whether the processes handle it or not.
  func signal(_ attempt: AttemptID, _ signal: TaskSignal)
  /// Changes the resources of an attempt.
  func resize(_ attempt: AttemptID, to resources: Resources, timeLimit: TimeSpan?)
  /// Answers the request with this ticket. The result contains the attempt's current resources, or the reason
  /// for the refusal.
  func answer(_ ticket: UInt64, _ result: Result<Resources, Refusal>)
  /// Saves the attempt's checkpoint directory, and informs the core afterwards.
  func save(_ attempt: AttemptID)
  /// Sends lines to tasks, in order.
  func notify(_ messages: [TaskMessage])
  /// The master has stored these results. Deletes the local copies.
  func forget(_ attempts: [AttemptID])
  /// Fetches a file into the node's store.
  func fetch(_ item: DataItem, from address: String, for user: String)
  func stopFetch(_ name: DataName)
  /// Asks S3 for the objects that the inputs of a launch name, and informs the core afterwards.
  func findObjects(_ names: [DataName], for attempt: AttemptID)
  func findShared(_ names: [DataName], for spawn: AgentEffect.Spawn)
  /// Searches the object storage for files, and informs the core of those that it has.
  func searchStorage(for names: [DataName])
  /// Deletes files from the node's store.
  func drop(_ data: [DataName])
  /// Fetches or removes an image, or stores the table of images.
  func perform(_ effect: DriverEffect)
  /// Copies the last files of an interrupted node elsewhere, and informs the core afterwards.
  func handOver()
}
