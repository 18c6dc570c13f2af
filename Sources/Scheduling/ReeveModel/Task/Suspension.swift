/// The time for which an attempt was suspended. It doesn't count towards the time limit.
package struct Suspension: Hashable, Sendable {
  /// The start of the current suspension. `.none`: the attempt runs.
  package var since: WallTime
  /// The sum of the suspensions that have ended.
  package var earlier: TimeSpan

  package init(since: WallTime = .none, earlier: TimeSpan = .zero) {
    (self.since, self.earlier) = (since, min(earlier, Limits.timeLimit))
  }

  package var isSuspended: Bool { since != .none }

  package func total(at now: WallTime) -> TimeSpan {
    isSuspended ? earlier + .microseconds(max(0, now.microseconds - since.microseconds)) : earlier
  }
}

/// The suspension of a task's attempt, as recorded in the journal.
package struct TaskSuspension: Hashable, Sendable {
  package var name: TaskAttempt
  package var suspension: Suspension

  package init(_ suspension: Suspension, of name: TaskAttempt) {
    (self.name, self.suspension) = (name, suspension)
  }
}
