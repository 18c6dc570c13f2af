import ReeveModel

// The meaning of dependencies.
extension ReferenceLedger {
  /// The states of a dependency's targets, and whether more of them can be added.
  private func targets(of edge: LedgerDependency) -> (states: [TaskState], isOpen: Bool) {
    let job = edge.wholeJob.flatMap { jobs[$0] }
    var states = (job?.tasks ?? edge.targets).map { tasks[$0 - 1].state }
    if job?.isStopped == true { states.append(.cancelled) }
    return (states, job?.isOpen == true)
  }

  func isMet(_ edge: LedgerDependency) -> Bool {
    let (states, isOpen) = targets(of: edge)
    guard !isOpen, states.allSatisfy({ $0.isTerminal || $0 == .running && edge.condition == .started }) else {
      return false
    }
    let excusesSkipped = edge.wholeJob != nil && states.contains(.succeeded)
    let haveSucceeded = states.allSatisfy { $0 == .succeeded || $0 == .skipped && excusesSkipped }
    return switch edge.condition {
    case .succeeded: haveSucceeded
    case .unsuccessful: !haveSucceeded
    case .failed: states.contains(.failed)
    case .ended, .started: true
    }
  }

  private func isUnmeetable(_ edge: LedgerDependency) -> Bool {
    let (states, isOpen) = targets(of: edge)
    if !isOpen, states.allSatisfy(\.isTerminal) { return !isMet(edge) }
    return edge.condition == .succeeded
      && states.contains { $0 == .failed || $0 == .cancelled || $0 == .skipped && edge.wholeJob == nil }
  }

  func isReady(_ task: LedgerTask) -> Bool { holds(for: task, isMet) }

  /// `isLost`: whether a dependency can't be met for a reason that the ledger doesn't have yet.
  func canBecomeReady(_ task: LedgerTask, isLost: (LedgerDependency) -> Bool = { _ in false }) -> Bool {
    holds(for: task) { !isLost($0) && !isUnmeetable($0) }
  }

  /// Whether all required dependencies pass a test, and one of the alternatives does.
  private func holds(for task: LedgerTask, _ test: (LedgerDependency) -> Bool) -> Bool {
    task.edges.allSatisfy { edge in
      edge.kind.isAlternative ? task.edges.contains { $0.kind.isAlternative && test($0) } : test(edge)
    }
  }
}
