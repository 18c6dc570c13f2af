import ReeveCore
import ReeveModel

/// Checks that no task is assigned or started before its dependencies are met in the journal.
///
/// A task may end because of a dependency only if this dependency can no longer be met.
struct Dependencies: Checker {
  static let invariant = "a task waits for its dependencies"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.assigned(_, _, let tasks)): tasks.compactMap { unmet($0, ledger) }
    case .durable(.gangAssigned(let task, _, _)): [task].compactMap { unmet($0, ledger) }
    case .spawned(_, let spawn, _, _, _): [unmet(spawn.task, ledger)].compactMap(\.self)
    case .durable(.calledOff(let runs, let reason, _)) where [.dependencyFailed, .notNeeded].contains(reason):
      withoutCause(ledger.tasks(in: runs).map(\.index), reason, ledger)
    default: []
    }
  }

  private func unmet(_ task: TaskNumber, _ ledger: ReferenceLedger) -> String? {
    // A task that was ready once stays ready, even if a new series of its dependencies begins.
    guard let ledgerTask = ledger.task(task), !ledgerTask.wasReady, !ledger.isReady(ledgerTask) else {
      return nil
    }
    return "task \(task) begins before \(ledgerTask.edges.filter { !ledger.isMet($0) }) are met"
  }

  /// Finds tasks that ended because of a dependency that can still be met.
  ///
  /// A dependency on another of the ending tasks is a valid reason, if that task has one itself.
  private func withoutCause(_ ending: [Int], _ reason: FailureReason, _ ledger: ReferenceLedger) -> [String] {
    var caused = Set(ending.filter { !ledger.canBecomeReady(ledger.tasks[$0 - 1]) })
    var next = Array(caused)
    let endingTasks = Set(ending)
    func isLost(_ edge: ReferenceLedger.LedgerDependency) -> Bool {
      let targets = edge.wholeJob.flatMap { ledger.jobs[$0]?.tasks } ?? edge.targets
      guard targets.contains(where: caused.contains) else { return false }
      return edge.condition == .succeeded && (edge.wholeJob == nil || reason != .notNeeded)
        || edge.condition == .failed && reason == .notNeeded && edge.targets.count == 1
    }
    while let number = next.popLast() {
      for waiting in ledger.dependents(of: number)
      where endingTasks.contains(waiting) && !caused.contains(waiting) {
        guard !ledger.canBecomeReady(ledger.tasks[waiting - 1], isLost: isLost) else { continue }
        caused.insert(waiting)
        next.append(waiting)
      }
    }
    return endingTasks.subtracting(caused).sorted().map {
      "task \($0) ends with \(reason) for its dependencies \(ledger.tasks[$0 - 1].edges), all of which may still be met"
    }
  }
}
