import CGlibc
import Foundation
import Glibc
import Logging
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime
import Synchronization

/// Makes snapshots from time to time, and trims the journal up to the older of two.
///
/// It reads the last snapshot and the journal from the disk, on a thread of its own. The core isn't
/// interrupted, and a snapshot contains only durable entries. Only after damage does one come from memory.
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
    var rewriteFailure: JournalError?
  }

  private let account: Mutex<JournalGrowth>
  /// Held while snapshots are written or removed.
  private let files = Mutex(())
  private let wakeUp = MonotonicSemaphore()
  let compaction: Compaction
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
        files.withLock { _ in compact() }
      }
    }
    thread.name = "compactor"
    thread.stackSize = 8 << 20
    thread.start()
  }

  /// The last durable position of the journal.
  var position: UInt64 { account.withLock { $0.position } }

  /// Whether this master's journal or one of its snapshots is known to be damaged.
  var hasFoundDamage: Bool { account.withLock { $0.hasFoundDamage } }

  /// The reason why damaged files aren't replaced. A repair would drop new jobs, so none must be accepted.
  var rewriteFailure: JournalError? { account.withLock { $0.rewriteFailure } }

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

  /// Searches the journal and the snapshots for damage. It blocks the calling thread.
  /// - Parameter repair: Has `rewrite` called, and waits for its end.
  /// - Returns: Whether they were damaged.
  /// - Throws: The error of `repair`.
  func scrub(repair: () throws -> Void) throws -> Bool {
    // The first search waits for no snapshot, because that can take minutes.
    if !hasFoundDamage, (try? compaction.verify(through: position)) != nil { return false }
    return try files.withLock { _ in
      do {
        try compaction.verify(through: position)
        noteDamage(false)
        return false
      } catch let error as JournalError where error.isExhaustion {
        throw error
      } catch { log.error("journal damaged", metadata: ["reason": "\(error)"]) }
      noteDamage(true)
      try repair()
      return true
    }
  }

  /// Replaces the damaged files by the state at their last position. Call it on the thread of the journal.
  /// - Throws: Like an append.
  func rewrite(_ files: MasterFiles, from state: ClusterState, at wall: WallTime) throws {
    let failure = try files.rewrite(from: state, at: wall)
    account.withLock { $0.position = files.position }
    guard let failure else {
      log.warning("journal written again from memory", metadata: ["position": "\(position)"])
      account.withLock { $0.bytes = 0 }
      return noteDamage(false)
    }
    let problem = JournalError(.damaged, "the journal is damaged, and can't be written again: \(failure)")
    account.withLock { $0.rewriteFailure = problem }
  }

  private func noteDamage(_ isDamaged: Bool) {
    account.withLock { account in
      account.hasFoundDamage = isDamaged
      if !isDamaged { account.rewriteFailure = nil }
    }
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
      if failure == .damaged || failure == .segmentMissing { account.hasFoundDamage = true }
      account.isDue = false
    }
  }
}
