import Foundation
import ReeveCore
package import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// The summary of a backup. The file also has the cluster's state, the results of its tasks and its archive.
package struct Backup: Codable, Sendable {
  let clusterValue: UInt128
  let token: String
  /// The last position of the journal that is included.
  package let position: UInt64
  package let jobs: Int
  package let tasks: Int
  /// Whether the archive may have further jobs.
  package let hasArchive: Bool

  var cluster: ClusterID { ClusterID(value: clusterValue) }

  /// Saves a running or stopped cluster.
  /// - Parameters:
  ///   - layout: The data directory of one of its masters.
  ///   - store: Its etcd store. `nil`: read the directory's journal, even if that is a copy.
  ///   - path: The file to write.
  ///   - warn: Called with a sentence for each problem that doesn't prevent the backup.
  /// - Returns: The summary.
  /// - Throws: `JournalError` or `Refusal`. An older file at `path` is unchanged then.
  package static func save(
    _ layout: StoreLayout,
    _ store: EtcdStore?,
    to path: String,
    warn: (String) -> Void
  ) async throws -> Backup {
    if store != nil { try layout.check(usesEtcd: true) }
    let usesEtcd = layout.hasOnlyCopies
    let missing = missingJournal(in: layout)
    guard let cluster = layout.cluster(usesEtcd: usesEtcd) else { throw missing }
    let token = try Token.read(layout.token)
    let file = try BackupFile(creating: path)
    // The history may lack the latest results.
    func addEntries(_ entries: [JournalEntry]) throws {
      for case .ended(let ends) in entries { try file.add(.results, encodeResults(ends)) }
    }
    let restoredTerm = try await store?.restoredTerm() ?? 0
    let directories = try layout.journalDirectories().filter {
      !StoreRestore.isOutdated($0, of: cluster, restoredAt: restoredTerm)
    }
    var checks: [StoreCheck] = []
    if let store {
      checks = [try await StoreCheck.run(on: store, note: addEntries)]
      try checks[0].cluster.adopt(in: layout.copies)
    } else {
      checks = try directories.map { try StoreCheck.run(in: $0, of: layout, note: addEntries) }
    }
    guard let check = checks.max(by: { $0.position < $1.position }), check.position > 0 else { throw missing }
    try token.checkIsNotRetired(in: check.restored.state)
    for warning in check.warnings { warn(warning) }
    if usesEtcd, store == nil {
      warn("this machine's copy of the journal may be behind etcd; add --store to read etcd")
    }
    if let store, let leader = try await store.masters().leader, !leader.address.isEmpty {
      if leader.faults.contains(.archive) {
        warn("old jobs may be missing, because the leader's archive is incomplete")
      }
      try await HistoryCopy.fetch(from: leader.address, of: store, token: token) { try file.add($0, $1) }
    } else {
      let readPosition = { (try? StoreCheck.run(in: $0, of: layout))?.position ?? 0 }
      let positions = store == nil ? checks.map(\.position) : directories.map(readPosition)
      let newest = zip(directories, positions).max { $0.1 < $1.1 }
      if newest?.1 != check.position {
        warn("old jobs may be missing, because this machine is behind etcd; save on the last leader's")
      }
      if let directory = newest?.0 {
        let archive = ArchiveFile(in: directory)
        let folder = URL(filePath: path).deletingLastPathComponent().path
        for warning in try check.warnings(about: archive) { warn(warning) }
        try HistoryCopy.send(FileHistory(directory: directory), archive, through: folder, to: file.add)
      }
    }
    try check.restored.state.forEachPart(at: check.restored.wall) {
      try file.add(.snapshotPart, encodeSnapshotPart($0))
    }
    let backup = Backup(
      clusterValue: cluster.value,
      token: token.text,
      position: check.position,
      jobs: check.jobs,
      tasks: check.tasks,
      hasArchive: check.hasArchive
    )
    try file.finish(summary: [UInt8](JSONEncoder().encode(backup)))
    return backup
  }

  private static func missingJournal(in layout: StoreLayout) -> Refusal {
    Refusal(
      .notFound,
      field: "data",
      "no readable journal found in \(layout.data.quoted)",
      hint: "run the command as the master's user on its machine, and name its directory with --data"
    )
  }
}
