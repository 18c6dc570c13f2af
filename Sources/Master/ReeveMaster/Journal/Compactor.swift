import CGlibc
import Foundation
import Glibc
import Logging
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// Makes snapshots from time to time, and trims the journal up to the older of two.
///
/// It reads the last snapshot and the journal from the disk, on a thread of its own. The core isn't
/// interrupted, and a snapshot contains only durable entries.
final class Compactor: Sendable {
  private struct JournalGrowth {
    /// Payload bytes in the journal since the last snapshot.
    var bytes = 0
    /// The last durable position.
    var position: UInt64
    var limit: Int
    /// Whether a snapshot was requested or is being made.
    var isDue = false
    var hasFoundDamage = false
  }

  private let account: Mutex<JournalGrowth>
  private let wakeUp = MonotonicSemaphore()
  private let compaction: Compaction
  private let minimum: Int
  private let log: Logger

  /// - Parameters:
  ///   - compaction: Makes the snapshots.
  ///   - restored: The state of the newest snapshot.
  ///   - minimum: The smallest number of payload bytes between two snapshots.
  ///   - log: Gets a line for each snapshot.
  init(_ compaction: Compaction, after restored: RestoredState, minimum: Int, log: Logger) {
    self.compaction = compaction
    self.minimum = minimum
    self.log = log
    let limit = Self.limit(minimum, snapshotBytes: restored.bytes)
    account = Mutex(JournalGrowth(bytes: restored.journalBytes, position: restored.position, limit: limit))
  }

  /// The payload bytes after which a snapshot is due. The limit grows with the size of the snapshots, so that
  /// they remain a constant part of all writes.
  static func limit(_ minimum: Int, snapshotBytes: Int) -> Int { max(minimum, snapshotBytes / 2) }

  func start() {
    let thread = Thread { [self] in
      // On Linux, this lowers the priority of this thread only.
      setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
      while true {
        wakeUp.wait()
        compact()
      }
    }
    thread.name = "compactor"
    thread.stackSize = 8 << 20
    thread.start()
  }

  /// The last durable position of the journal.
  var position: UInt64 { account.withLock { $0.position } }

  /// Whether the last snapshot has failed because this master's journal is damaged.
  var hasFoundDamage: Bool { account.withLock { $0.hasFoundDamage } }

  /// Counts a durable payload, and requests a snapshot if one is due.
  func appended(bytes: Int, at position: UInt64) {
    let isDue = account.withLock { account in
      account.bytes += bytes
      account.position = position
      guard account.bytes >= account.limit, !account.isDue else { return false }
      account.isDue = true
      return true
    }
    if isDue { wakeUp.signal() }
  }

  /// Requests a snapshot so that the journal can be trimmed, because the disk is nearly full.
  func makeRoom() {
    let isWorthReporting = account.withLock { account in
      defer { account.isDue = true }
      return !account.isDue
    }
    if isWorthReporting { wakeUp.signal() }
  }

  private func compact() {
    let (position, bytes) = account.withLock { ($0.position, $0.bytes) }
    let start = ContinuousClock.now
    var failure: JournalError.Code?
    do {
      let newSnapshot = try compaction.run(through: position) { [log] in
        log.warning("snapshot problem", metadata: ["reason": "\($0)"])
      }
      log.info(
        "snapshot written",
        metadata: [
          "position": "\(position)", "bytes": "\(newSnapshot.unpackedBytes)",
          "took": "\(ContinuousClock.now - start)",
        ]
      )
      account.withLock { $0.limit = Self.limit(minimum, snapshotBytes: newSnapshot.unpackedBytes) }
    } catch {
      // The journal still has all entries. The next try follows when it has grown by the limit again.
      failure = (error as? JournalError)?.code
      log.error("snapshot failed", metadata: ["reason": "\(error)"])
    }
    // The snapshot needed a second state. Its memory lies between live blocks, so `free` doesn't return it.
    malloc_trim(0)
    account.withLock { account in
      account.bytes -= bytes
      account.hasFoundDamage = failure == .damaged || failure == .segmentMissing
      account.isDue = false
    }
  }
}

/// Makes one snapshot and trims the journal.
struct Compaction: Sendable {
  private let snapshots: FileSnapshots
  private let journal: JournalFiles
  private let history: FileHistory
  private let archive: JobArchive
  private let inherited: UInt64
  private let replica: EtcdJournal?
  private let terms: TermFile
  let directory: String

  /// - Parameters:
  ///   - directory: The directory of the leader.
  ///   - snapshots: The snapshots in this directory.
  ///   - history: The history, which has all durable results.
  ///   - archive: The archive, which has all jobs that have left the state.
  ///   - inherited: The last position that an earlier leader added to the history. That leader may have died
  ///     before it had added everything.
  ///   - replica: The journal in etcd, which gets a copy of each snapshot. `nil`: there is none.
  ///   - terms: Records how far the journal reaches.
  init(
    directory: String,
    snapshots: FileSnapshots,
    history: FileHistory,
    archive: JobArchive,
    inherited: UInt64,
    replica: EtcdJournal?,
    terms: TermFile
  ) {
    (self.inherited, self.replica) = (inherited, replica)
    (self.terms, self.directory) = (terms, directory)
    self.snapshots = snapshots
    (self.history, self.archive) = (history, archive)
    journal = JournalFiles(directory: directory)
  }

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
      guard position <= inherited else { return }
      for case .ended(let ends) in entries { history.complete(ends) }
      for case .jobsForgotten(let jobs) in entries { archive.enqueue(.jobsForgotten(jobs)) }
    }
    cancellation.beginWriting()
    defer { cancellation.endWriting() }
    try cancellation.check()
    // Damaged snapshots are renamed only after the journal was found to continue from the older one.
    try setAside(restored.damaged, warn: warn)
    // Entries before the snapshot aren't replayed. Their results must therefore be in the history.
    try history.sync()
    if archive.hasUnwritten { try archive.flush() }
    let newSnapshot = try restored.write(to: snapshots, beforeEachPart: cancellation.check)
    try terms.reached(position)
    archive.markReached(position)
    try history.removeSegments(keeping: restored.state.jobs.taskRanges, before: restored.state.jobs.nextTask)
    // The base of this snapshot becomes the older of the two. It was just read, so it is intact.
    if base < position {
      try snapshots.removeOlder(than: base)
      try journal.trim(through: base)
      try replica?.storeSnapshot(newSnapshot, of: snapshots, needless: base)
    }
    return newSnapshot
  }
}
