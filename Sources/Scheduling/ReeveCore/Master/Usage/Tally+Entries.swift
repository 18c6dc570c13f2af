import ReeveModel

extension Tally {
  mutating func recordEntry(_ entry: JournalEntry, before state: ClusterState) {
    switch entry {
    case .assigned(_, _, let tasks): assigned += tasks.count
    case .gangAssigned: assigned += 1
    case .started(let starts):
      for start in starts { recordStart(of: start.task, at: start.started, in: state) }
    case .resumed(let starts):
      for start in starts { recordReturn(of: start, in: state) }
    case .ended(let ends):
      for end in ends {
        ended[end.reason] += 1
        recordAttempt(end, in: state)
      }
    case .retried(let ends):
      for end in ends {
        retried[end.reason] += 1
        recordAttempt(end, in: state)
      }
    case .lost(let attempts, _): retried[.nodeLost] += attempts.count
    case .calledOff(let ranges, let reason, _): ended[reason] += ranges.taskCount
    default: break
    }
  }

  private mutating func recordAttempt(_ end: TaskEnd, in state: ClusterState) {
    if let counts = end.countedLocality { locality += counts }
    recordStart(of: end.task, at: end.started, in: state)
  }

  /// Counts the start of an attempt once. Short attempts report it only with their end.
  private mutating func recordStart(of task: TaskNumber, at time: WallTime, in state: ClusterState) {
    guard time != .none, let attempt = state.active[task], !attempt.hasStarted else { return }
    started += 1
    if state.retryStates[task] == nil { recordWait(of: attempt.job, until: time, in: state) }
  }

  /// Counts the start of an attempt that returns with its node, if the node was lost before it reported that.
  private mutating func recordReturn(of start: TaskStart, in state: ClusterState) {
    guard let earlier = state.retryStates[start.task], earlier.missing?.node == NodeNumber(0) else { return }
    started += 1
    if earlier.attempts == 1 {
      recordWait(of: state.jobs.job(of: start.task), until: start.started, in: state)
    }
  }

  private mutating func recordWait(of job: JobNumber, until start: WallTime, in state: ClusterState) {
    // The state doesn't say which tasks have run before, and their waits would include that run.
    if state.jobs[job].hasRetriedEndedTasks { return }
    // The clock of the node may be wrong.
    let microseconds = Double(start.microseconds) - Double(state.jobs[job].submitted.microseconds)
    waits.record(seconds: max(0, microseconds) / 1e6)
  }
}
