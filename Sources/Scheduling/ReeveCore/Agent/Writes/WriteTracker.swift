package import ReeveModel

/// Decides when a node syncs its file systems, and gives each result its epoch.
///
/// Tasks never wait for these syncs. They only limit the results that a power cut puts in doubt.
package struct WriteTracker: Sendable {
  /// A sync of all file systems, followed by a new record.
  package struct Sync: Equatable, Sendable {
    package var record: WriteRecord
    /// `false`: no attempt has ended since the last sync, so only the record is written.
    package var hasFiles: Bool
  }

  /// The longest time from an end to the start of its sync. The kernel writes files after 30 s anyway.
  package static let delay = TimeSpan.seconds(20)

  /// The last durable record, without a power cut that the master has recorded since.
  private(set) var record: WriteRecord
  private var currentEpoch: WriteEpoch
  /// The last epoch of the power cut that this agent has found. Doubted results belong to it.
  private let lastLostEpoch: WriteEpoch?
  /// When the next sync is due. `nil`: no attempt has ended in the current epoch.
  private var nextSyncAt: Instant?
  private var isSyncing = false
  private var isClosing = false

  init(_ record: WriteRecord, at now: Instant) {
    self.record = record
    lastLostEpoch = record.writes.lost?.upperBound
    currentEpoch = WriteEpoch(record.writes.unsynced.upperBound.rawValue - 1)
    nextSyncAt = record.isFresh ? nil : now + Self.delay
  }

  var nextDeadline: Instant? { isSyncing || record.isClosed ? nil : nextSyncAt }

  /// Notes the end of an attempt, and returns its epoch.
  mutating func noteEnd(of attempt: AttemptID, at now: Instant) -> WriteEpoch {
    nextSyncAt = nextSyncAt ?? now + Self.delay
    if let lastLostEpoch, record.doubtedResults.contains(attempt) { return lastLostEpoch }
    return currentEpoch
  }

  mutating func close() { isClosing = true }

  /// Begins a sync if one is due. `results`: the unacknowledged ones.
  mutating func takeSync(at now: Instant, results: @autoclosure () -> [AttemptID]) -> Sync? {
    guard !isSyncing, !record.isClosed, isClosing || nextSyncAt.map({ $0 <= now }) ?? false else {
      return nil
    }
    currentEpoch = currentEpoch.next
    var nextRecord = record
    nextRecord.writes.unsynced = currentEpoch...currentEpoch.next
    nextRecord.isClosed = isClosing
    nextRecord.syncedResults = results()
    defer {
      nextSyncAt = nil
      isSyncing = true
    }
    return Sync(record: nextRecord, hasFiles: nextSyncAt != nil)
  }

  mutating func synced(_ storedRecord: WriteRecord) {
    let lostEpochs = record.writes.lost
    record = storedRecord
    isSyncing = false
    record.writes.lost = lostEpochs
  }

  /// Notes that the master has journaled a power cut.
  /// - Returns: whether the node has waited for that.
  mutating func acknowledge(_ epoch: WriteEpoch) -> Bool {
    guard record.writes.lost?.upperBound == epoch else { return false }
    record.writes.lost = nil
    return true
  }
}
