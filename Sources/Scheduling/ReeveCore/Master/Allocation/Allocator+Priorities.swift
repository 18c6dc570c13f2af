import ReeveModel

// The priorities by which tasks preempt each other.
extension Allocator {
  /// Priority of a task against other users: its own, or a higher one that it inherits.
  func urgency(at taskIndex: Int, of job: JobNumber, _ cluster: Cluster, _ queue: SchedulingQueue) -> Int32 {
    cluster.state.cappedPriority(
      cluster.state.urgency(at: taskIndex, of: job, queue.factors.priorities),
      in: job
    )
  }

  /// The role of a job's tasks, as a number known to racks. Attempts preempt each other only within it.
  mutating func roleNumber(of job: JobNumber, _ cluster: Cluster) -> RoleNumber {
    roleNumbers.number(of: cluster.state.role(ofJob: job))
  }

  /// The priority of the first task of a range.
  func priority(of tasks: ReadyTaskRange, _ cluster: Cluster, _ queue: SchedulingQueue) -> Int32 {
    urgency(at: cluster.state.jobs[tasks.job].taskIndex(tasks.first), of: tasks.job, cluster, queue)
  }

  /// The priority reported to racks for all tasks with the same template as this one. `nil`: it can differ.
  func commonPriority(at taskIndex: Int, in job: JobNumber, _ cluster: Cluster, _ queue: SchedulingQueue)
    -> Int32?
  {
    guard cluster.state.policy.order == .priority else { return 0 }
    guard !cluster.state.policy.preempts || cluster.state.retryStates.isEmpty,
      cluster.state.jobs[job].priorities.isEmpty, !queue.factors.priorities.has(job)
    else { return nil }
    return cluster.state.cappedPriority(cluster.state.jobs.priority(at: taskIndex, of: job), in: job)
  }

  /// The priority reported to racks. It is `.max` after `preemptionsMax` preemptions, so that the task is
  /// spared.
  func rackPriority(
    of task: TaskNumber,
    at taskIndex: Int,
    in job: JobNumber,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> Int32 {
    if !cluster.state.retryStates.isEmpty, let retryState = cluster.state.retryStates[task],
      retryState.preemptions >= settings.preemptionsMax
    {
      return .max
    }
    return urgency(at: taskIndex, of: job, cluster, queue)
  }
}
