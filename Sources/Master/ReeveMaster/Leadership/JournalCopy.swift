import Foundation
import Logging
import Metrics
import ReeveCore
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// This master's copy of the journal in etcd, and the state that follows from it.
struct JournalCopy {
  private(set) var restored: RestoredState
  private let files: MasterFiles
  private let directory: String
  private let options: MasterOptions
  private var faults = MasterFaults()
  private var snapshot: StandbySnapshot?
  private var healthDue = ContinuousClock.now
  private var historyDue = ContinuousClock.now
  /// The term of the last copy. A second copy from an incomplete leader would add nothing.
  private var copiedTerm: Term?
  private let scrub: Scrub
  private let log: Logger

  init(_ lease: FileLease, _ options: MasterOptions, _ token: Token, _ log: Logger, of journal: EtcdLog)
    async throws
  {
    self.log = log
    directory = lease.directory
    self.options = options
    files = try MasterFiles(under: lease, isCopy: true) {
      log.warning("journal problem", metadata: ["reason": "\($0)"])
    }
    scrub = Scrub(
      files.compaction,
      room: files.journal.room,
      data: options.data,
      token: token,
      leader: nil,
      log: log
    )
    restored = files.restored
    restored.state = files.takeState()
    try files.replay { [files] position, entries, wall, bytes in
      restored.apply(entries, at: position, wall, bytes: bytes, prepare: files.repairArchive)
    }
    files.finishArchiveRepair()
    files.archive.file.removeSpareFolders()
    files.importBackup(of: StoreLayout(options.data), log: log)
    do { try files.copyFromFormerMaster(in: StoreLayout(options.data)) } catch {
      log.warning("archive of former master not copied", metadata: ["reason": "\(error)"])
    }
    try await checkOrigin(journal)
  }

  /// Replaces the copy by the newest snapshot in etcd.
  static func replace(_ lease: FileLease, with journal: EtcdLog, of cluster: ClusterID) async throws {
    var parts: [[UInt8]] = []
    let snapshot = try await journal.readSnapshot { parts.append($0) }
    if let position = snapshot?.position {
      let archive = try JobArchive(in: lease.directory)
      try orReopen { try archive.markSkipped(through: position) }
    }
    for name in ["snapshots", "journal"] {
      let path = "\(lease.directory)/\(name)"
      let removedPath = "\(lease.directory)/\(name).gone"
      // Files are renamed before they are deleted. Otherwise an incomplete deletion would look like damage.
      try? FileManager.default.removeItem(atPath: removedPath)
      try? FileManager.default.moveItem(atPath: path, toPath: removedPath)
      try? FileManager.default.removeItem(atPath: removedPath)
    }
    guard let (position, version) = snapshot else { return }
    let snapshots = try FileSnapshots(of: cluster, in: lease.directory)
    _ = try snapshots.write(position: position, version: version) { add in for part in parts { try add(part) }
    }
    // Without a first segment, the next start would warn of lost entries.
    let expected = JournalExpectation(cluster: cluster.value, after: position)
    _ = try FileJournal(under: lease, warn: { _ in }, expecting: expected)
  }

  /// Turns an error into one after which the standby opens its files again.
  private static func orReopen(_ body: () throws -> Void) throws {
    do { try body() } catch { throw JournalError(.unusable, "\(error)") }
  }

  mutating func checkHealth() -> MasterFaults {
    guard healthDue <= .now else { return faults }
    // This tries again to prepare a segment.
    _ = files.shortage
    let earlier = exchange(&faults, with: scrub.faults())
    faults.logChange(from: earlier, to: log)
    healthDue = .now + HealthWatch.interval
    return faults
  }

  /// Copies the results and the archive that this master lacks.
  /// - Returns: Whether it has tried.
  mutating func completeHistory(from record: MasterRecord?, of store: EtcdStore, token: Token) async -> Bool {
    guard snapshot == nil, !files.archive.file.isDamaged, historyDue <= .now, let record,
      !record.address.isEmpty, faults == .archive,
      !record.faults.contains(.archive) || copiedTerm != restored.state.term || files.archive.isComplete
    else { return false }
    let leader = record.address
    do {
      let copy = try HistoryCopy(into: files)
      try await HistoryCopy.fetch(from: leader, of: store, token: token) { try copy.add($0, $1) }
      try await onThread { Result { try copy.finish(isLatest: true) } }.get()
      try await onThread { [scrub] in Result { try scrub.removeDamagedResults() } }.get()
      copiedTerm = restored.state.term
      log.info("archive copied from leader", metadata: ["leader": "\(leader)"])
    } catch {
      log.warning("archive not copied, retrying", metadata: ["leader": "\(leader)", "reason": "\(error)"])
    }
    healthDue = .now
    historyDue = .now + .seconds(5)
    return true
  }

  /// Checks that the last entry of this copy is the same in etcd. It differs if etcd was restored from a
  /// backup and other masters have continued from there.
  private func checkOrigin(_ journal: EtcdLog) async throws {
    let last = restored.position
    var ownPayload: [UInt8]?
    if last > 0 {
      try? JournalFiles(directory: directory).read(after: last - 1, through: last) { ownPayload = $1 }
    }
    guard let ownPayload, try await journal.firstPosition() <= last else { return }
    _ = try await journal.read(after: last - 1) { position, payload in
      if position == last, payload != ownPayload {
        throw JournalError(
          .otherCluster,
          "position \(last) of the journal differs between etcd and this master: etcd was restored to "
            + "an earlier state and has continued from there",
          hint: "to use etcd's state, run `reeve store reset --keep` with the same --store and --data"
        )
      }
    }
  }

  /// The state with which this master starts to lead.
  func handOver() -> RestoredState { files.handOver(restored) }

  /// Reads new entries from etcd.
  /// - Returns: Whether there may be more.
  mutating func catchUp(with journal: EtcdLog) async throws -> Bool {
    let hasMore = try await journal.read(after: restored.position) { [files] position, payload in
      // The archive comes before the journal, so that a restart needn't write it again.
      let entries = try restored.apply(payload, at: position) { entry, state in
        try Self.orReopen { try files.archive.replay(entry, on: state, history: files.history) }
      }
      try Self.orReopen { _ = try files.journal.append(payload) }
      files.history.remember(entries)
      try files.noteTerms(in: entries)
    }
    Metric.term.meter.set(restored.state.term.rawValue)
    return hasMore
  }

  /// Starts a snapshot if one is due, or takes the result of the last one.
  ///
  /// Without a leader, it gives the snapshot up, because this master may take over at any moment.
  mutating func compactIfDue(hasLeader: Bool) throws {
    if !hasLeader {
      snapshot = nil
    } else if let running = snapshot {
      guard let result = running.result else { return }
      snapshot = nil
      restored.noteSnapshot(bytes: try result.get().unpackedBytes, includedBytes: running.journalBytes)
    } else if restored.journalBytes > Compactor.limit(options.snapshotBytes, snapshotBytes: restored.bytes) {
      try Self.orReopen {
        try files.archive.reconcile(with: restored.state)
        try files.archive.expire(after: options.keepHistory)
      }
      snapshot = StandbySnapshot(of: restored, by: files.compaction, log: log)
    }
  }
}
