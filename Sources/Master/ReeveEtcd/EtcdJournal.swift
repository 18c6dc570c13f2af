package import ReeveReplication
import ReeveRuntime
import Synchronization

/// The leader's access to the journal in etcd. Its functions block the calling thread.
///
/// Several threads may call it, but only one may append.
package final class EtcdJournal: Journal, Sendable {
  private let log: EtcdLog
  private let lease: EtcdLease
  /// The position of the snapshot after which `replay` starts.
  private let replayStart: UInt64
  private let position: Atomic<UInt64>
  private let appends = Atomic<Bool>(false)
  private let spaceCheck = Mutex(SpaceCheck())

  private struct SpaceCheck {
    var checkedAt: ContinuousClock.Instant?
    var shortage: JournalError?
  }

  /// The space in etcd for each position besides its payload, in bytes.
  package static let overheadBytes = 512
  /// The time between two checks of the free space.
  private static let pollInterval = Duration.seconds(2)

  /// - Parameters:
  ///   - log: The journal in etcd.
  ///   - lease: The leader's lease.
  ///   - replayStart: The position after which `replay` starts.
  ///   - position: The last position of the journal.
  package init(_ log: EtcdLog, under lease: EtcdLease, replayStart: UInt64 = 0, position: UInt64) {
    self.log = log
    self.lease = lease
    self.replayStart = replayStart
    self.position = Atomic(position)
  }

  package var nextPosition: UInt64 { position.load(ordering: .relaxed) + 1 }

  /// Whether an append is under way, however long it takes.
  package var isAppending: Bool { appends.load(ordering: .relaxed) }

  package func replay(_ body: (_ position: UInt64, _ payload: [UInt8]) throws -> Void) throws {
    var last = replayStart
    var hasMore = true
    while hasMore {
      let (pageEntries, hasNextPage) = try ReservedThreads.wait { [log, last] in
        var pageEntries: [(UInt64, [UInt8])] = []
        let hasMore = try await log.read(after: last) { pageEntries.append(($0, $1)) }
        return (pageEntries, hasMore)
      }
      for (position, payload) in pageEntries { try body(position, payload) }
      last = pageEntries.last?.0 ?? last
      hasMore = hasNextPage
    }
  }

  /// Appends a payload. It is durable when the function returns, and standbys will receive it.
  package func append(_ payload: [UInt8]) throws -> UInt64 {
    appends.store(true, ordering: .relaxed)
    defer { appends.store(false, ordering: .relaxed) }
    let next = nextPosition
    try ReservedThreads.wait { [log, lease] in try await log.append(payload, at: next, under: lease) }
    position.store(next, ordering: .relaxed)
    return next
  }

  /// The reason why etcd has no space for new jobs. `nil`: it has enough. This calls etcd every few seconds.
  package var shortage: JournalError? {
    spaceCheck.withLock { lastCheck in
      if let checkedAt = lastCheck.checkedAt, .now - checkedAt < Self.pollInterval {
        return lastCheck.shortage
      }
      lastCheck.checkedAt = .now
      // If etcd doesn't answer, the last result remains.
      if case .success(let shortage) = Result(catching: {
        try ReservedThreads.wait { [log] in try await log.shortage() }
      }) {
        lastCheck.shortage = shortage
      }
      return lastCheck.shortage
    }
  }

  /// Stores a snapshot for masters without a copy of the journal, and trims the journal.
  /// - Parameters:
  ///   - snapshot: A snapshot of this master.
  ///   - snapshots: The store of this snapshot.
  ///   - needless: The last position that no master needs any more.
  /// - Throws: `JournalError`.
  package func storeSnapshot(_ snapshot: SnapshotManifest, of snapshots: any Snapshots, needless: UInt64)
    throws
  {
    try log.keepSnapshot(snapshot, needless: needless, under: lease) { add in
      try snapshots.read(snapshot, add)
    }
  }
}
