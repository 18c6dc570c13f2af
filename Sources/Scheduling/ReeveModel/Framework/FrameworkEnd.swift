/// The result of a framework, as recorded in the journal.
package struct FrameworkEnd: Hashable, Sendable {
  /// The final state of a framework's job. The raw values are stored, and shown to users.
  package enum Outcome: String, Sendable, CaseIterable {
    case completed
    case failed
    case cancelled
  }

  /// `nil`: the state follows from the tasks, as in other jobs.
  package var outcome: Outcome?
  package var progress: FrameworkProgress?

  package init(outcome: Outcome? = nil, progress: FrameworkProgress? = nil) {
    self.outcome = outcome
    self.progress = progress
  }
}

/// The progress of a framework in its own units of work.
package struct FrameworkProgress: Hashable, Sendable {
  /// The name of the units in the plural.
  package var unit: String
  package var total: Int64
  package var running: Int64
  package var completed: Int64
  package var failed: Int64

  package init(unit: String, total: Int64, running: Int64 = 0, completed: Int64 = 0, failed: Int64 = 0) {
    self.unit = unit
    self.total = total
    self.running = running
    self.completed = completed
    self.failed = failed
  }

  package var isUnfinished: Bool { completed.saturatingAdd(failed) < total }
}
