import Dispatch
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Makes one snapshot and trims the journal.
struct Compaction: Sendable {
  /// The lease on the master's directory.
  let lease: FileLease
  let cluster: ClusterID
  /// The snapshots in this directory.
  let snapshots: FileSnapshots
  /// It has all durable results.
  let history: FileHistory
  /// It has all jobs that have left the state.
  let archive: JobArchive
  /// The last position that an earlier leader added to the history. That leader may have died before it had added
  /// everything.
  let inherited: UInt64
  /// The journal in etcd, which gets a copy of each snapshot. `nil`: there is none.
  let replica: EtcdJournal?
  /// Records how far the journal reaches.
  let terms: TermFile

  var directory: String { lease.directory }
  private var journal: JournalFiles { JournalFiles(directory: directory) }

  /// Renames damaged snapshots, so that they don't count as one of the two to keep.
  func setAside(_ damaged: [SnapshotManifest], warn: (String) -> Void) throws {
    for manifest in damaged {
      warn(
        "the damaged snapshot at position \(manifest.position) is kept as "
          + "\(try snapshots.setAside(manifest))"
      )
    }
  }

  /// Makes the snapshot of a durable position, and trims the journal that the older snapshot doesn't need.
  func run(
    through position: UInt64,
    unless cancellation: SnapshotCancellation = SnapshotCancellation(),
    warn: (String) -> Void
  ) throws -> SnapshotManifest {
    var restored = try RestoredState(from: snapshots, isUrgent: false, warn: warn)
    let base = restored.position
    try restored.advance(through: position, of: journal) { position, entries in
      try cancellation.check()
      if position <= inherited { repeatWrites(of: entries) }
    }
    cancellation.beginWriting()
    defer { cancellation.endWriting() }
    try cancellation.check()
    // Damaged snapshots are renamed only after the journal was found to continue from the older one.
    try setAside(restored.damaged, warn: warn)
    let newSnapshot = try write(restored, beforeEachPart: cancellation.check)
    try history.removeSegments(keeping: restored.state.jobs.taskRanges, before: restored.state.jobs.nextTask)
    // The base of this snapshot becomes the older of the two. It was just read, so it is intact.
    if base < position {
      try trim(through: base)
      try replica?.storeSnapshot(newSnapshot, of: snapshots, needless: base)
    }
    return newSnapshot
  }

  /// Makes a snapshot without the help of the journal, which may be damaged.
  func write(fromMemory restored: RestoredState) throws {
    if inherited > 0 { try? salvage(through: inherited, repeatWrites) }
    // The archive gets the latest entries through its queue.
    archive.queue.sync {}
    _ = try write(restored) {}
  }

  /// Removes the snapshots before this position, and the journal that only they need.
  func trim(through position: UInt64) throws {
    try snapshots.removeOlder(than: position)
    try journal.trim(through: position)
  }

  /// Reads the snapshots and the journal up to a durable position. A compaction can disturb that.
  /// - Throws: `JournalError` at the first damage.
  func verify(through position: UInt64) throws {
    try journal.verify(from: snapshots.verify(), through: position)
  }

  /// Passes the entries of each readable position to `body`.
  func salvage(through end: UInt64 = .max, _ body: ([JournalEntry]) -> Void) throws {
    try journal.salvage(of: cluster.value) { position, payload in
      if position <= end, let group = try? decodeGroup(payload) { body(group.entries) }
    }
  }

  private func repeatWrites(of entries: [JournalEntry]) {
    for case .ended(let ends) in entries { history.complete(ends) }
    for case .jobsForgotten(let jobs) in entries { archive.enqueue(.jobsForgotten(jobs)) }
  }

  private func write(_ restored: RestoredState, beforeEachPart: () throws -> Void) throws -> SnapshotManifest
  {
    // Entries before the snapshot aren't replayed. Their results must therefore be in the history.
    try history.sync()
    if archive.hasUnwritten { try archive.flush() }
    let snapshot = try restored.write(to: snapshots, beforeEachPart: beforeEachPart)
    try terms.reached(restored.position)
    archive.markReached(restored.position)
    return snapshot
  }
}
