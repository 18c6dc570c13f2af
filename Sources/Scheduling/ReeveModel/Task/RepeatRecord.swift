/// Counts the repeats that the results of a task have caused, since the submission or since a user retried it.
package struct RepeatRecord: Hashable, Sendable {
  /// The output that was lost last. Empty: none.
  package var lostPath = ""
  /// How often the task ran again, because another task needed one of its outputs and no node had it.
  package var losses: UInt8 = 0
  /// How often its results changed after other tasks had read them.
  package var changes: UInt8 = 0
  /// The number of tasks that ran again because of these changes.
  package var outdatedTasks: UInt64 = 0

  /// Otherwise a task that crashes its node after each run would never end.
  package static let lossesMax: UInt8 = 3
  /// Otherwise two tasks that read each other's published files could restart each other forever.
  package static let changesMax: UInt8 = 100

  package init() {}
}
