import ReeveModel

/// Checks that a task with a journaled cancel ends as cancelled, and gets no new attempt.
///
/// A cancel is answered only after it is journaled.
struct Cancellation: Checker {
  static let invariant = "a task with a cancel on record ends cancelled"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.ended(let ends)):
      ends.filter { ledger.task($0.task)?.isCancelOrdered == true && $0.reason.outcome != .cancelled }
        .map { "task \($0.task) was to be cancelled, and ends with \($0.reason)" }
    case .durable(.assigned(_, _, let tasks)):
      tasks.filter { ledger.task($0)?.isCancelOrdered == true }
        .map { "task \($0) was to be cancelled, and is assigned" }
    case .durable(.gangAssigned(let task, _, _)) where ledger.task(task)?.isCancelOrdered == true:
      ["gang \(task) was to be cancelled, and is assigned"]
    case .cancelAcknowledged(let selectors): selectors.flatMap { notOnRecord($0, ledger) }
    default: []
    }
  }

  private func notOnRecord(_ selector: TaskSelector, _ ledger: ReferenceLedger) -> [String] {
    guard let job = ledger.jobs[JobID(selector.job)] else {
      return ["the cancel of \(selector.job) is answered"]
    }
    return job.parts.flatMap { part in
      part.tasks.filter { number in
        selector.task == nil
          || part.spec.taskName(at: number - part.firstTask, part.layout) == selector.task
      }
    }
    .filter { number in
      let task = ledger.tasks[number - 1]
      // A new series may have begun since.
      return !task.state.isTerminal && !task.isCancelOrdered && task.series == 0
    }
    .map { "the cancel of task \($0) is answered, and not on record" }
  }
}
