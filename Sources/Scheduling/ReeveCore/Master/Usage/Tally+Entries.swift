import ReeveModel

extension Tally {
  mutating func recordEntry(_ entry: JournalEntry, before state: ClusterState) {
    switch entry {
    case .assigned(_, _, let tasks): assigned += tasks.count
    case .started(let starts): started += starts.count
    case .ended(let ends):
      for end in ends {
        ended[end.reason] += 1
        if let counts = end.locality { locality += counts }
      }
      started += state.unreportedStarts(of: ends)
    case .retried(let ends):
      for end in ends {
        retried[end.reason] += 1
        if let counts = end.locality { locality += counts }
      }
      started += state.unreportedStarts(of: ends)
    case .lost(let attempts): retried[.nodeLost] += attempts.count
    case .calledOff(let runs, let reason, _): ended[reason] += runs.taskCount
    default: break
    }
  }
}

extension ClusterState {
  /// The number of ended attempts whose start wasn't reported. Short attempts report only their end.
  fileprivate func unreportedStarts(of ends: [TaskEnd]) -> Int {
    ends.count { $0.started != .none && active[$0.task]?.hasStarted == false }
  }
}
