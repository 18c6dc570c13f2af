package import ReeveModel

// A restored state lacks the latest terms, jobs and tasks, but nodes still know their numbers. A restore
// therefore skips terms, and the gap in the terms makes every replay skip job and task numbers.
extension Term {
  /// A gap of at least this many terms marks a restore.
  fileprivate static let restoreGap: UInt32 = 10_000

  /// The number of terms to skip when a state of this age is restored.
  ///
  /// It grows with the age, so that a second restore of one backup passes the first without knowing of it. It
  /// grows slowly after an hour and has a limit, because terms have 24 bits.
  package static func skipped(forAge age: TimeSpan) -> UInt32 {
    let seconds = max(0, age.microseconds / 1_000_000)
    return restoreGap + UInt32(min(seconds, 3_600) + min(seconds / 60, 1_000_000))
  }
}

extension JobTable {
  /// A restore skips at least a million job numbers.
  private static let numbersPerSkippedTerm: UInt64 = 100
  /// It skips at least ten billion task numbers, because nodes name checkpoints by them.
  private static let tasksPerSkippedTerm: UInt64 = 1_000_000

  /// The number of skipped terms that passes the numbers of a lost job.
  package func terms(toSkip job: SubmittedJob) -> UInt32 {
    let serial = max(job.spec.id.serial ?? 0, ids.last + UInt64(max(job.number.index - next.index, 0)))
    let numbers = serial - ids.last + UInt64(job.taskSerials.count)
    let tasks = max(job.firstTask.rawValue + UInt64(job.spec.count), nextTask.rawValue) - nextTask.rawValue
    return UInt32(clamping: max(numbers / Self.numbersPerSkippedTerm, tasks / Self.tasksPerSkippedTerm) + 1)
  }

  /// Skips the numbers of lost jobs if `term` is the first after a restore.
  mutating func begin(_ term: Term, after previous: Term) {
    let gap = term.rawValue - previous.rawValue
    guard gap >= Term.restoreGap else { return }
    resumeIDs(after: ids.last + UInt64(gap) * Self.numbersPerSkippedTerm)
    skip(to: next, TaskNumber(nextTask.rawValue + UInt64(gap) * Self.tasksPerSkippedTerm))
  }
}
