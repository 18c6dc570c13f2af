/// The exit code or the signal of a command, as users see it in tables and in the API.
package struct ExitReport: Hashable, Sendable {
  /// `nil`: the command hasn't exited, or its result is unknown.
  package private(set) var code: Int32?
  /// `nil`: no signal is known to have ended the command.
  package private(set) var signal: Int32?

  /// The status 0 counts only for a completed command, because attempts without a result have it, too.
  private init(status: Int32, isCompleted: Bool, hasEnded: Bool) {
    guard hasEnded else { return }
    if status < 0 { signal = Int32(clamping: status.magnitude) }
    if status > 0 || status == 0 && isCompleted { code = status }
  }

  package init(_ task: TaskView) {
    let hasEnded = task.state.isTerminal && task.started != .none
    self.init(status: task.status, isCompleted: task.state == .succeeded, hasEnded: hasEnded)
  }

  package init(_ attempt: AttemptView) {
    let hasEnded = attempt.isOver && attempt.started != .none
    self.init(status: attempt.status, isCompleted: attempt.reason == .none, hasEnded: hasEnded)
  }

  /// Describes the only task of a job. The report of other jobs is empty.
  package init(_ job: JobProgress) {
    let hasEnded = job.ended != .none && job.counts.total == 1
    self.init(status: job.status, isCompleted: job.counts[.succeeded] > 0, hasEnded: hasEnded)
  }
}
