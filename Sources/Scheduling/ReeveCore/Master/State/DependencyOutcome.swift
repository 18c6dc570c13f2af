import ReeveModel

/// Counts results of tasks that an edge waits for, and decides if it's met.
///
/// The same rules apply to one task, an array and a whole job, except for `excuseSkipped`.
struct DependencyOutcome: Equatable, Sendable {
  private var succeeded = 0
  private var failed = 0
  private var cancelled = 0
  private var skipped = 0

  init() {}

  /// Counts one task.
  init(_ state: TaskState) { count(state, 1) }

  init(_ counts: TaskCounts) {
    succeeded = counts[.succeeded]
    failed = counts[.failed]
    cancelled = counts[.cancelled]
    skipped = counts[.skipped]
  }

  var ended: Int { succeeded + failed + cancelled + skipped }

  mutating func count(_ state: TaskState, _ change: Int) {
    switch state {
    case .succeeded: succeeded += change
    case .failed: failed += change
    case .cancelled: cancelled += change
    case .skipped: skipped += change
    case .blocked, .queued, .assigned, .running: break
    }
  }

  /// Stops counting tasks that weren't needed, such as failure handlers, because their job still completes.
  ///
  /// They count if the job is over and none of its tasks has succeeded, because then it hasn't completed.
  mutating func excuseSkipped(isOver: Bool) {
    if succeeded > 0 || !isOver { skipped = 0 }
  }

  /// Whether the condition is met. Only valid when all tasks have ended.
  func satisfies(_ condition: DependencyKind.Condition) -> Bool {
    switch condition {
    case .succeeded: failed + cancelled + skipped == 0
    case .failed: failed > 0
    case .unsuccessful: failed + cancelled + skipped > 0
    case .ended, .started: true
    }
  }

  /// Reason why the condition can't come true in this series. `.none`: the condition is met or can still be
  /// met.
  func verdict(_ condition: DependencyKind.Condition, isOver: Bool) -> FailureReason {
    switch condition {
    case .succeeded: failed + cancelled > 0 ? .dependencyFailed : skipped > 0 ? .notNeeded : .none
    case .failed, .unsuccessful: isOver && !satisfies(condition) ? .notNeeded : .none
    case .ended, .started: .none
    }
  }
}

extension JobTable {
  /// Results of a job's tasks. An open job that was stopped counts as one more cancelled task.
  func outcomes(of head: JobNumber) -> DependencyOutcome {
    if open(head)?.isCompleted == true { return DependencyOutcome(.succeeded) }
    var outcomes = DependencyOutcome(counts(of: head))
    if let openJob = open(head), openJob.isStopped { outcomes.count(.cancelled, 1) }
    outcomes.excuseSkipped(isOver: isOver(head))
    return outcomes
  }
}
