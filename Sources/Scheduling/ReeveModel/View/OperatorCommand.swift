/// A user's command for tasks or for the whole cluster.
package enum OperatorCommand: Hashable, Sendable {
  /// Cancels all tasks that haven't ended.
  case cancel
  /// Keeps tasks from starting until they are released.
  case hold
  case release
  case priority(Int32)
  /// Starts a new series of failed tasks, and optionally of cancelled and completed ones.
  case retry(alsoCancelled: Bool, alsoCompleted: Bool = false, change: ResourceChange = ResourceChange())
  /// Stops the attempts of tasks, and queues them again. Optionally, ended tasks start a new series.
  case requeue(alsoEnded: Bool)
  /// Sends a signal to running tasks.
  case signal(TaskSignal)
  /// Changes the request of pending tasks.
  case resize(ResourceChange)
  indirect case update(SettingsChange)
  /// Records the time limit that the nodes of running tasks have accepted.
  case timeLimit(TimeSpan)
  /// Closes an open job. It ends with its last task.
  case close
  /// Closes an open job whose tasks have ended. It counts as completed, even if some have failed.
  case complete
  /// Deletes output, files and data of ended jobs on all nodes.
  case deleteFiles
  /// Removes the records of ended jobs. Their files must be deleted first.
  case forget
  /// Sets the scheduling policy of the cluster.
  case policy(PolicySetting)
  indirect case policyChange(PolicyChange)
  case role(RoleChange)
  /// Returns a role to its default settings.
  case forgetRole(String)
  indirect case user(UserChange)
  indirect case schedule(ScheduleCommand)
  /// Removes a framework, as if it had done that itself.
  case removeFramework(JobID)
  /// Stops placing tasks on these nodes. After `within`, running tasks are stopped and requeued.
  ///
  /// `nil`: running tasks may finish.
  case drain([String], within: TimeSpan?, reason: String = "")
  /// Plans or cancels maintenance windows of these nodes.
  case windows([String], WindowChange)
  /// Returns drained nodes to service, and ends their current windows.
  case resume([String])
  /// Assigns a rack to the rack scheduler at an address.
  case moveRack(String, to: String)
  /// Moves nodes to a rack, whatever their agents say. `nil`: back to the rack that the agents name.
  case moveNodes([String], to: String?)
  /// Removes a node in any state, revokes its certificate and blocks its name. Its tasks are requeued.
  case removeNode(String)
  /// Forgets the files that a node had in a share, so that its next scan counts as complete.
  case acceptDataSet(String, node: String)
  case pools(PoolCommand)
  indirect case channel(ChannelCommand)

  /// Whether the command can run ended tasks again.
  package var startsSeries: Bool { if case .retry = self { true } else { self == .requeue(alsoEnded: true) } }

  /// Whether the command applies to the whole cluster and selects no tasks.
  package var isOfCluster: Bool {
    switch self {
    case .policy, .policyChange, .role, .forgetRole, .user, .removeFramework, .drain, .windows, .resume,
      .moveRack,
      .moveNodes, .schedule, .acceptDataSet,
      .removeNode, .pools, .channel:
      true
    case .cancel, .hold, .release, .priority, .retry, .resize, .timeLimit, .close, .complete, .deleteFiles,
      .forget,
      .requeue, .signal, .update:
      false
    }
  }
}
