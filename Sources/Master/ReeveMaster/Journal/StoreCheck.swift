import ReeveCore
package import ReeveEtcd
import ReeveModel
import ReeveReplication
package import ReeveRuntime
import ReeveWire

/// The result of checking a master's journal and snapshots.
package struct StoreCheck: Sendable {
  package let cluster: ClusterID
  /// The positions of the snapshots, the newest first.
  package private(set) var snapshots: [UInt64] = []
  /// The last position of the journal.
  package private(set) var position: UInt64 = 0
  package private(set) var jobs = 0
  package private(set) var tasks = 0
  /// A sentence for each defect that a master would ignore.
  package private(set) var warnings: [String] = []

  /// Verifies all checksums, and replays the journal from the older snapshot to its end. Nothing is changed.
  ///
  /// If a master is running and the first check finds a defect, the check is repeated. The defect may have
  /// been a half-written or removed file.
  /// - Parameter data: The cluster's directory.
  /// - Returns: The findings.
  /// - Throws: `JournalError` if a master wouldn't start, `Refusal` if there is no cluster.
  package static func run(on data: String) throws -> StoreCheck {
    let isMasterRunning = FileLease.holder(of: data + "/master")?.process.isAlive ?? false
    if isMasterRunning, let check = try? StoreCheck(data), check.warnings.isEmpty { return check }
    return try StoreCheck(data)
  }

  /// Checks the newest snapshot, the journal and the digests of its trimmed part in etcd.
  package static func run(on store: EtcdStore) async throws -> StoreCheck {
    guard let cluster = try await store.cluster() else {
      throw Refusal(
        .notFound,
        field: "store",
        "no cluster found in the store",
        hint: "name another store with --store"
      )
    }
    let journal = EtcdLog(store, cluster: cluster) { _ in }
    if let check = try? await StoreCheck(journal, of: ClusterID(value: cluster)) { return check }
    return try await StoreCheck(journal, of: ClusterID(value: cluster))
  }

  private init(_ journal: EtcdLog, of cluster: ClusterID) async throws {
    self.cluster = cluster
    var parts: [[UInt8]] = []
    var state = RestoredState()
    if let snapshotPosition = try await journal.readSnapshot(
      content: snapshotContentVersion,
      { parts.append($0) }
    ) {
      state = try RestoredState(from: parts, at: snapshotPosition)
      snapshots = [snapshotPosition]
    }
    try await journal.readDigests { _ = try decodeGroup($0) }
    let first = try await journal.firstPosition()
    guard first <= state.position + 1 else {
      throw JournalError(
        .segmentMissing,
        "the journal in etcd starts at position \(first), and no snapshot there has the earlier entries",
        hint: "start a master that has them in its own files"
      )
    }
    position = first - 1
    while try await journal.read(
      after: position,
      { next, payload in
        if next > state.position { try state.apply(payload, at: next) } else { _ = try decodeGroup(payload) }
        position = next
      }
    ) {}
    jobs = state.state.jobs.jobs.count
    tasks = state.state.jobs.taskCount
  }

  private init(_ data: String) throws {
    let directory = data + "/master"
    var warnings: [String] = []
    func warn(_ warning: String) { warnings.append(warning) }
    guard let cluster = try ClusterID.read(in: directory) else {
      throw Refusal(
        .notFound,
        field: "data",
        "no cluster found in \(data.quoted)",
        hint: "name another directory with --data"
      )
    }
    self.cluster = cluster
    // The terms are read before the journal, because a running master may append to it.
    let termRecord = try TermFile.storedRecord(in: directory, of: cluster)
    let files = try FileSnapshots(of: cluster, in: directory)
    let journal = JournalFiles(directory: directory)
    var state: RestoredState?
    for manifest in try files.list(warn: warn).complete.reversed() {
      do {
        let snapshot = try RestoredState(manifest, of: files)
        snapshots.insert(manifest.position, at: 0)
        guard var olderState = state else {
          state = snapshot
          continue
        }
        try olderState.advance(through: manifest.position, of: journal)
        if olderState.state != snapshot.state {
          warn(
            "the snapshot at position \(manifest.position) doesn't match the journal and the "
              + "previous snapshot"
          )
        }
        state = snapshot
      } catch let error as JournalError where error.code == .damaged {
        warn("the snapshot at position \(manifest.position) is unusable: \(error)")
      }
    }
    var newest = state ?? RestoredState()
    let expected = JournalExpectation(cluster: cluster.value, after: newest.position, termRecord: termRecord)
    position = try journal.check(expecting: expected, warn: warn)
    try newest.advance(through: position, of: journal)
    jobs = newest.state.jobs.jobs.count
    tasks = newest.state.jobs.taskCount
    self.warnings = warnings
  }
}
