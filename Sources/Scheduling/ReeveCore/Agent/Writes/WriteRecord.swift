package import ReeveModel

/// The record on a node's disk that says which files of ended attempts are durable.
package struct WriteRecord: Equatable, Sendable {
  /// The ID of the boot in which the record was written.
  package var boot: String
  /// `unsynced` includes the epoch that begins with the next sync, because results name it before the next
  /// record is written.
  package var writes: NodeWrites
  /// Whether the agent has synced everything and reports no more results.
  package var isClosed = false
  /// Attempts with durable files whose results weren't acknowledged.
  package var syncedResults: [AttemptID] = []
  /// Attempts whose unacknowledged results have survived a reboot, although their files may not have.
  package var doubtedResults: [AttemptID] = []

  package init(boot: String, writes: NodeWrites) {
    self.boot = boot
    self.writes = writes
  }

  /// The record of a new node. `first` must be random, because the master may remember an earlier disk.
  package init(boot: String, first: WriteEpoch) {
    self.init(boot: boot, writes: NodeWrites(unsynced: first...first.next))
  }

  /// Whether all unsynced epochs belong to the agent that begins with this record.
  var isFresh: Bool { writes.unsynced.lowerBound.next == writes.unsynced.upperBound }

  /// The record with which the next agent begins. `results`: the unacknowledged ones of the supervisor.
  package func reopened(in boot: String, results: [AttemptID]) -> WriteRecord {
    let isSameBoot = boot == self.boot
    let first = writes.unsynced.upperBound.next
    var nextRecord = WriteRecord(boot: boot, first: first)
    nextRecord.writes.lost = writes.lost
    if isSameBoot, !isClosed {
      nextRecord.writes.unsynced = writes.unsynced.lowerBound...first.next
    } else if !isClosed {
      // The master may not have heard of the previous power cut.
      nextRecord.writes.lost = (writes.lost ?? writes.unsynced).lowerBound...writes.unsynced.upperBound
    }
    let syncedAttempts = Set(syncedResults)
    let doubtedAttempts = Set(doubtedResults)
    nextRecord.syncedResults = results.filter(syncedAttempts.contains)
    nextRecord.doubtedResults = results.filter {
      doubtedAttempts.contains($0) || !isSameBoot && !syncedAttempts.contains($0)
    }
    return nextRecord
  }
}
