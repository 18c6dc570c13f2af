import Foundation
import ReeveCore
package import ReeveEtcd
package import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Puts a backup into a data directory or into etcd. The files of nodes stay, so their tasks continue.
package struct StoreRestore: Sendable {
  package let backup: Backup
  /// Whether the directory or etcd has a later state of the cluster, or one that can't be read.
  package private(set) var losesChanges = false
  /// Whether the backup's token was replaced later. Masters then start only after another replacement.
  package private(set) var hasRetiredToken = false
  /// The time of the last change in the backup.
  package var lastChange: WallTime { restored.wall }

  /// The listed tokens and invitations that end, because they may have been revoked after the backup.
  package var endedLogins: [UInt64] { restored.state.logins.filter { validLogins?.contains($0) != true } }

  /// The logins at the end of the replaced journal. `nil`: it can't be read, or it is older than the backup.
  private var validLogins: Set<UInt64>?
  private let path: String
  private let layout: StoreLayout
  private let store: EtcdStore?
  private let restored: RestoredState
  /// The leases on the directories of this machine's masters.
  private let leases: [FileLease]
  /// The highest term in the backup and in the state that it replaces.
  private var highestTerm: UInt32

  /// In etcd, the journal continues at its term times this number. The old copies on other machines then lack
  /// entries, so their masters load the restored snapshot.
  static let positionsPerTerm: UInt64 = 100_000_000

  /// Reads the backup, and checks its destination. Nothing is changed.
  /// - Throws: `Refusal` if a master is running or the destination has another cluster, or `JournalError`.
  package init(of path: String, into layout: StoreLayout, _ store: EtcdStore?) async throws {
    var parts: [[UInt8]] = []
    let summary = try BackupFile.read(.snapshotPart, in: path) {
      parts.append($0)
    }
    self.path = path
    self.layout = layout
    self.store = store
    backup = try JSONDecoder().decode(Backup.self, from: Data(summary))
    restored = try RestoredState(from: parts, at: backup.position, version: BackupFile.version(of: path))
    highestTerm = restored.state.term.rawValue
    let directories = layout.directories(usesEtcd: false) + layout.directories(usesEtcd: true)
    leases = try directories.map { try FileLease.acquireUnused($0) }
    for usesEtcd in [false, true] {
      try checkCluster(layout.cluster(usesEtcd: usesEtcd), in: layout.data.quoted)
    }
    // The token can outlast the journal.
    if let token = try? Token.read(layout.token), token.text != backup.token {
      hasRetiredToken =
        token.poolTag == Token(text: backup.token).poolTag && !token.isRetired(in: restored.state)
    }
    // A term file can outlast the shared directory.
    for directory in directories + [layout.shared] {
      highestTerm = max(
        highestTerm,
        (try? TermFile.read(in: directory, of: backup.clusterValue))?.highest ?? 0
      )
    }
    for directory in directories where (try? ClusterID.read(in: directory)) != nil {
      compare(with: try? StoreCheck.run(in: directory, of: layout), isCopy: directory != layout.shared)
    }
    guard let store, let stored = try await store.cluster() else { return }
    try checkCluster(ClusterID(value: stored), in: "the store")
    try await StoreReset.awaitEnd(ofMastersIn: store)
    highestTerm = max(highestTerm, try await store.highestTerm())
    compare(with: try? await StoreCheck.run(on: store), isCopy: false)
  }

  private func checkCluster(_ cluster: ClusterID?, in place: String) throws(Refusal) {
    if let cluster, cluster != backup.cluster {
      throw Refusal(
        .conflict,
        "\(place) has cluster \(cluster), but the backup is from cluster \(backup.cluster)",
        hint: "correct --data and --store, or remove that cluster with `reeve store reset`"
      )
    }
  }

  /// A copy of the journal in etcd may lack the latest entries.
  private mutating func compare(with replaced: StoreCheck?, isCopy: Bool) {
    guard let replaced else { return losesChanges = true }
    if Token(text: backup.token).isRetired(in: replaced.restored.state) { hasRetiredToken = true }
    let term = replaced.restored.state.term
    highestTerm = max(highestTerm, term.rawValue)
    if (term, replaced.position) > (restored.state.term, backup.position) { losesChanges = true }
    guard !isCopy, (term, replaced.position) >= (restored.state.term, backup.position) else { return }
    let logins = Set(replaced.restored.state.logins)
    validLogins = logins.intersection(validLogins ?? logins)
  }

  /// Replaces the state, and keeps the old files in `DIR/replaced`. It blocks the calling thread.
  /// - Throws: `JournalError` or `Refusal`. The restore can then be repeated.
  package func run() throws {
    let staging = layout.data + "/restoring"
    try? FileManager.default.removeItem(atPath: staging)
    defer { try? FileManager.default.removeItem(atPath: staging) }
    let term = highestTerm + restored.skippedTerms
    let snapshots = try FileSnapshots(of: backup.cluster, in: staging)
    let position = store == nil ? backup.position : max(backup.position, UInt64(term) * Self.positionsPerTerm)
    var state = restored.state
    state.apply(.versionSet(ReleaseVersion.current.series))
    state.apply(.accessChanged(.dropped(endedLogins)))
    let snapshot = try RestoredState(state, at: position, restored.wall).write(to: snapshots)
    try backup.cluster.adopt(in: staging)
    if store == nil {
      try writeFiles(in: staging, term: term)
    } else {
      // etcd keeps no results, and the directory of a master depends on its address.
      try FileManager.default.copyItem(
        atPath: URL(filePath: path).resolvingSymlinksInPath().path,
        toPath: staging + "/backup"
      )
    }
    for lease in leases { try lease.confirm() }
    if hasRetiredToken { try layout.requireNewToken() }
    guard let store else { return try replaceFiles(by: staging, as: layout.shared) }
    guard try ReservedThreads.wait(for: { try await store.clear() }) else {
      throw StoreReset.isInUse("the store")
    }
    let journal = EtcdLog(store, cluster: backup.clusterValue) { _ in }
    let token = Token(text: backup.token).digest
    try journal.restore(snapshot, of: snapshots, cluster: backup.clusterValue, token: token, term: term)
    try replaceFiles(by: staging + "/cluster", as: layout.copies + "/cluster")
    try moveDurably(staging + "/backup", to: layout.backupToImport)
  }

  /// Adds the other files of a master to a directory with the snapshot.
  private func writeFiles(in directory: String, term: UInt32) throws {
    let files = try MasterFiles(under: FileLease(taking: directory, on: nil), after: restored) { _ in }
    try HistoryCopy(into: files).read(backup: path)
    let terms = try TermFile(in: directory, of: backup.clusterValue)
    try terms.accept(restored.state.term.rawValue, at: backup.position)
    try terms.skip(through: term)
    try StoreLayout.mark(directory)
  }

  private func replaceFiles(by staged: String, as target: String) throws {
    let replaced = layout.replaced(backup.cluster, by: "restored")
    let tokenPath = layout.token
    let hasToken = (try? Token.read(tokenPath).text) == backup.token
    for name in ["master", "masters", "term", StoreLayout.importName] + (hasToken ? [] : ["token"])
    where FileManager.default.fileExists(atPath: "\(layout.data)/\(name)") {
      try moveDurably("\(layout.data)/\(name)", to: "\(replaced)/\(name)")
    }
    if !hasToken { try writeWhole(backup.token + "\n", to: tokenPath) }
    try moveDurably(staged, to: target)
  }
}

// The masters on other machines learn of a restore from etcd.
extension StoreRestore {
  /// Whether a master's directory is from before the restore that skipped to `term`.
  static func isOutdated(_ directory: String, of cluster: ClusterID, restoredAt term: UInt32) -> Bool {
    do { return try TermFile.read(in: directory, of: cluster.value).map { $0.highest < term } ?? false } catch
    {
      let snapshot = try? FileSnapshots(of: cluster, in: directory).list { _ in }.complete.first
      return snapshot?.position ?? 0 < UInt64(term) * positionsPerTerm
    }
  }

  /// Moves files from before the last restore away, because they have results that are lost.
  /// - Returns: Whether there were any.
  static func follow(in store: EtcdStore, under lease: FileLease, of cluster: ClusterID, _ data: String)
    async throws -> Bool
  {
    let term = try await store.restoredTerm()
    let directory = lease.directory
    let hasOldFiles = isOutdated(directory, of: cluster, restoredAt: term)
    if hasOldFiles {
      let replaced = StoreLayout(data).replaced(cluster, by: "restored")
      for name in try FileManager.default.contentsOfDirectory(atPath: directory)
      where !["cluster", "lease", "lock", "term", StoreLayout.markName].contains(name) {
        try moveDurably("\(directory)/\(name)", to: "\(replaced)/\(name)")
      }
    }
    try TermFile.removeIfDamaged(in: directory)
    try TermFile(under: lease, of: cluster).skip(through: term)
    return hasOldFiles
  }
}
