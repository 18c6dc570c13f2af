import Foundation
package import ReeveModel
import ReeveReplication
import ReeveRuntime

/// The places in a data directory where masters keep the journal.
package struct StoreLayout: Sendable {
  let data: String

  package init(_ data: String) { self.data = data }

  /// The directory that masters without etcd share.
  var shared: String { data + "/master" }
  /// The directory for copies of the journal in etcd. Its file `cluster` shows that the cluster uses etcd.
  var copies: String { data + "/masters" }
  var token: String { data + "/token" }
  /// The token of an unfinished replacement. Empty: the replacement is due, but hasn't begun.
  var nextToken: String { data + "/token.next" }
  /// The backups that the leader makes by itself.
  var dailyBackups: String { data + "/backups" }
  /// An empty file that each backup of an operator replaces, so that the metrics have its time.
  var lastBackup: String { data + "/last-backup" }
  /// A backup from which the next master takes old jobs and results.
  var backupToImport: String { "\(data)/\(Self.importName)" }
  static let importName = "import.backup"

  /// A data directory with the masters' files as the previous version has left them.
  var upgradeBackup: String { "\(data)/before-\(ReleaseVersion.current.seriesName)" }

  private static let markPrefix = "version-"
  /// An empty file in a master's directory. Its name stops earlier programs before they open anything.
  static let markName = markPrefix + ReleaseVersion.current.seriesName

  /// Records that this version may change the files in a master's directory.
  static func mark(_ directory: String) throws { try writeWhole("", to: "\(directory)/\(markName)") }

  static func isMarked(_ directory: String) -> Bool { access("\(directory)/\(markName)", F_OK) == 0 }

  private func checkMarks() throws(Refusal) {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: shared)) ?? []
    let marks = names.filter { $0.hasPrefix(Self.markPrefix) }.compactMap {
      ReleaseVersion(String($0.dropFirst(Self.markPrefix.count)))
    }
    do throws(JournalError) { try marks.max()?.checkReadable("the cluster in \(data.quoted)") } catch {
      throw Refusal(.conflict, field: "data", error.message, hint: error.hint)
    }
  }

  /// A new path for files that an operation replaces.
  func replaced(_ cluster: ClusterID, by operation: String) -> String {
    "\(data)/\(StoreReset.backupDirectory)/\(cluster)/\(operation)-\(UUID().uuidString)"
  }

  /// The existing directories of masters with or without etcd.
  func directories(usesEtcd: Bool) -> [String] {
    guard usesEtcd else { return FileManager.default.fileExists(atPath: shared) ? [shared] : [] }
    let names = (try? FileManager.default.contentsOfDirectory(atPath: copies)) ?? []
    // Each is named after the address of its master.
    return names.filter { $0.contains(":") }.sorted().map { "\(copies)/\($0)" }
  }

  /// The cluster that keeps its journal in files, or the one that keeps it in etcd.
  func cluster(usesEtcd: Bool) -> ClusterID? {
    (usesEtcd ? [copies] + directories(usesEtcd: true) : [shared]).lazy.compactMap {
      try? ClusterID.read(in: $0)
    }.first
  }

  /// Whether the directory's cluster keeps its journal in etcd.
  var hasOnlyCopies: Bool { cluster(usesEtcd: false) == nil && cluster(usesEtcd: true) != nil }

  /// The directories with the journal of the directory's cluster, or with a copy of it.
  /// - Throws: `Refusal` if the ID in one of them is damaged.
  func journalDirectories() throws -> [String] {
    let usesEtcd = hasOnlyCopies
    let ownCluster = cluster(usesEtcd: usesEtcd)
    return try directories(usesEtcd: usesEtcd).filter {
      try ClusterID.read(in: $0).map { $0 == ownCluster } ?? false
    }
  }

  /// Shows the time of an operator's backup in the metrics. Daily backups don't count, because they share the master's disk.
  /// - Throws: `JournalError` if the directory isn't writable.
  package func recordBackup() throws { try writeWhole("", to: lastBackup) }

  /// Keeps masters from starting until the token is replaced.
  func requireNewToken() throws {
    // An unfinished replacement may have the only copy of the current token.
    if access(nextToken, F_OK) != 0 { try writeWhole("", to: nextToken) }
  }

  /// Rejects a directory with an unfinished replacement of the token.
  package func checkToken() throws(Refusal) {
    if FileManager.default.fileExists(atPath: nextToken) {
      throw Refusal(
        .conflict,
        field: "token",
        "the token in \(data.quoted) must be replaced before the cluster can continue",
        hint: "run `reeve token replace` with the same --data and --store"
      )
    }
  }

  /// Declares the incomplete archives of this directory complete, and gives up damaged results. Their masters may
  /// be running.
  /// - Returns: The number of masters that had such a loss.
  package func acceptArchiveLoss() throws -> Int {
    let masters = (directories(usesEtcd: false) + directories(usesEtcd: true)).filter {
      ArchiveFile(in: $0).exists
    }
    guard !masters.isEmpty else {
      throw Refusal(
        .notFound,
        field: "data",
        "no archive found in \(data.quoted)",
        hint: "run the command as the leader's user on its machine, and name its directory with --data"
      )
    }
    return try masters.count { directory in
      let results = try HistoryScan(directory: directory).removeDamage()
      let database = try ArchiveFile(in: directory).connect()
      try database.run(JobArchive.completion + " WHERE is_complete IS NOT 1")
      return try database.integer("SELECT changes()") > 0 || results > 0
    }
  }

  /// Rejects a store other than the one that the directory's cluster uses, because it would lack the jobs.
  /// It also rejects a cluster whose version this program can't read.
  package func check(usesEtcd: Bool) throws(Refusal) {
    try checkMarks()
    if usesEtcd ? cluster(usesEtcd: false) != nil : hasOnlyCopies {
      let save = "reeve store save FILE --data \(data)"
      let restore = "reeve store restore FILE --data \(data)"
      throw Refusal(
        .conflict,
        field: "store",
        "the cluster in \(data.quoted) keeps its journal in "
          + (usesEtcd ? "files, but --store or REEVE_STORE is set" : "etcd, but --store is missing"),
        hint: usesEtcd
          ? "leave it out, or move the cluster to etcd with `REEVE_STORE= \(save)` and `\(restore) --store URL`"
          : "add --store, or move the cluster to files with `\(save) --store URL` and `\(restore)`"
      )
    }
  }
}
