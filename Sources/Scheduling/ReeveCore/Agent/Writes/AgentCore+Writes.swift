package import ReeveModel

// Syncs of the files that ended attempts have written, and power cuts.
extension AgentCore {
  /// Continues from the record on the node's disk. Without this call, the node has no files to lose.
  ///
  /// After a power cut, the node accepts no tasks until the master has recorded it. Otherwise the rack could
  /// start tasks that depend on lost files.
  package mutating func trackWrites(from storedRecord: WriteRecord, at now: Now) {
    files.writes = WriteTracker(storedRecord, at: now.boot)
    guard storedRecord.writes.lost != nil else { return }
    _ = record.recordCheck(.powerCut, problem: "waiting for the master to record a power cut", settings)
  }

  mutating func synced(_ storedRecord: WriteRecord) {
    files.writes?.synced(storedRecord)
    reportWrites()
  }

  mutating func acknowledgePowerCut(_ epoch: WriteEpoch) {
    guard files.writes?.acknowledge(epoch) == true else { return }
    reportWrites()
    if record.recordCheck(.powerCut, problem: nil, settings) { healthChanged() }
  }

  private mutating func reportWrites() {
    if let writes = files.writes?.record.writes { outbox.enqueue(writes) }
  }

  mutating func syncWrites(at now: Instant, into effects: inout [AgentEffect]) {
    guard let sync = files.writes?.takeSync(at: now, results: outbox.attempts) else { return }
    effects.append(.sync(sync))
  }
}
