import ReeveModel

/// Checks that a task completes only with an attempt whose command has done all its work.
///
/// It ignores exit codes and the records of supervisors, because many programs exit with 0 on SIGTERM.
struct CompletionCheck: Checker {
  static let invariant = "no interrupted attempt counts as completed"
  private var finishedAttempts: Set<AttemptID> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .finishedWork(let attempt) = event { finishedAttempts.insert(attempt) }
    guard case .durable(.ended(let ends)) = event else { return [] }
    return ends.filter { $0.reason == .none && !finishedAttempts.contains($0.attempt) }
      .map { "task \($0.task) completes, and \($0.attempt) hasn't finished its work" }
  }
}
