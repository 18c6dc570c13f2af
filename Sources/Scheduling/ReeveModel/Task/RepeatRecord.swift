/// Counts the repeats that the results of a task have caused, since the submission or since a user retried it.
package struct RepeatRecord: Hashable, Sendable {
  /// The output that was lost last. Empty: none.
  package var lostPath = ""
  /// How often the task ran again, because another task needed one of its outputs and no node had it.
  package var losses: UInt8 = 0
  /// How many attempts changed its results after other tasks had read them.
  package var changes: UInt8 = 0
  /// The last of these attempts.
  package var lastChange = AttemptID.none
  /// The number of tasks that ran again because of these changes.
  package var outdatedTasks: UInt64 = 0
  /// The checkpoints of earlier attempts come from outdated inputs. This outlasts a user's retry.
  package var firstValidCheckpoint = AttemptID.none
  /// The runs of a script for Slurm that its `RetryState` no longer counts. This outlasts a user's retry.
  package var earlierRuns: UInt32 = 0

  /// The name of `firstValidCheckpoint` among the values of a launch. No placeholder has it.
  package static let checkpointKey = "/checkpoint"
  /// Otherwise a task that crashes its node after each run would never end.
  package static let lossesMax: UInt8 = 3
  /// Otherwise two tasks that read each other's published files could restart each other forever.
  package static let changesMax: UInt8 = 100

  package init() {}

  /// Whether the master has repeated the task or its readers.
  package var hasRepeats: Bool { losses > 0 || changes > 0 || firstValidCheckpoint != .none }

  /// The record for a new series. `nil`: nothing remains.
  package var reset: RepeatRecord? {
    var record = RepeatRecord()
    record.firstValidCheckpoint = firstValidCheckpoint
    record.earlierRuns = earlierRuns
    return record == RepeatRecord() ? nil : record
  }
}
