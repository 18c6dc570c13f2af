import ReeveModel

extension Tally {
  mutating func recordEntry(_ entry: JournalEntry, before state: ClusterState) {
    switch entry {
    case .assigned(_, _, let tasks): assigned += tasks.count
    case .gangAssigned: assigned += 1
    case .started(let starts):
      for start in starts { recordStart(of: start.task, at: start.started, in: state) }
    case .ended(let ends):
      for end in ends {
        ended[end.reason] += 1
        if let counts = end.countedLocality { locality += counts }
        recordStart(of: end.task, at: end.started, in: state)
      }
    case .retried(let ends):
      for end in ends {
        retried[end.reason] += 1
        if let counts = end.countedLocality { locality += counts }
        recordStart(of: end.task, at: end.started, in: state)
      }
    case .lost(let attempts, _): retried[.nodeLost] += attempts.count
    case .calledOff(let runs, let reason, _): ended[reason] += runs.taskCount
    default: break
    }
  }

  /// Counts the start of an attempt once. Short attempts report it only with their end.
  private mutating func recordStart(of task: TaskNumber, at time: WallTime, in state: ClusterState) {
    guard time != .none, let attempt = state.active[task], !attempt.hasStarted else { return }
    started += 1
    guard state.retryStates[task] == nil else { return }
    // The clock of the node may be wrong.
    let microseconds = Double(time.microseconds) - Double(state.jobs[attempt.job].submitted.microseconds)
    waits.record(seconds: max(0, microseconds) / 1e6)
  }
}
