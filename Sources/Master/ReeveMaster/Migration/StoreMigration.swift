import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime

/// The first steps of a master in a directory that an earlier version may have written.
///
/// 1. It reads everything, and rejects data without a released format. Nothing has changed until then.
/// 2. It copies the directory to `before-VERSION`, which is a data directory of the earlier version.
/// 3. It marks the directory with its own version, so that neither step is repeated.
///
/// The archive is migrated when it is opened. The first leader raises the version in the journal, and replaces the
/// earlier entries by snapshots. Each step is atomic, and the next start continues after a crash.
struct StoreMigration {
  private let layout: StoreLayout
  private let directory: String

  /// - Parameters:
  ///   - lease: The lease on the master's directory.
  ///   - layout: The data directory that contains it.
  init(under lease: FileLease, in layout: StoreLayout) {
    self.layout = layout
    directory = lease.directory
  }

  /// Takes the steps that are missing. It blocks the calling thread.
  /// - Throws: `JournalError` or `Refusal`. The earlier version can still use the directory then.
  func prepare(log: Logger) throws {
    guard !StoreLayout.isMarked(directory) else { return }
    if let cluster = try ClusterID.read(in: directory), try hasEarlierVersion() {
      try saveBackup(of: cluster)
      log.notice("earlier version backed up, migrating", metadata: ["backup": "\(layout.upgradeBackup)"])
    }
    try StoreLayout.mark(directory)
  }

  private func hasEarlierVersion() throws -> Bool {
    do {
      let check = try StoreCheck.run(in: directory, of: layout)
      return check.position > 0 && !check.restored.state.version.isCurrent
    } catch let error as JournalError where directory != layout.shared && !error.isAboutFormat {
      // A damaged copy of the journal is replaced from etcd, but only this directory has its archive.
      return true
    }
  }

  private func saveBackup(of cluster: ClusterID) throws {
    let target = layout.upgradeBackup + directory.dropFirst(layout.data.count)
    let staging = "\(layout.upgradeBackup)/copying-\(URL(filePath: directory).lastPathComponent)"
    do {
      try DirectoryCopy.make(of: directory, in: staging) {
        let token = try Token.read(layout.token).text
        try writeWhole(token + "\n", to: StoreLayout(layout.upgradeBackup).token, isShared: true)
        // The operator may have gone back after an earlier upgrade.
        if FileManager.default.fileExists(atPath: target) {
          try moveDurably(target, to: layout.replaced(cluster, by: "upgraded"))
        }
        try moveDurably(staging, to: target)
      }
    } catch {
      throw Refusal(
        .unavailable,
        "can't back up \(directory) before the upgrade to \(ReleaseVersion.current), so nothing was changed: "
          + "\(error)",
        hint: "check the free space and the permissions of \(layout.data.quoted)"
      )
    }
    // The path of the backup may be new.
    try syncFiles(in: layout.upgradeBackup)
  }
}

extension MasterFiles {
  /// Continues the journal in today's format, which earlier masters can't follow. A new cluster begins in this way, too.
  /// - Throws: Like `append`.
  func raiseVersion(of core: inout MasterCore, at wall: WallTime, log: Logger) throws {
    let earlier = core.state.version
    let entry = JournalEntry.versionSet(ReleaseVersion.current.series)
    _ = try append([entry], at: wall)
    core.replay(entry)
    guard core.state.term != Term(0) else { return }
    // The earlier entries stay readable, so the next snapshots can replace them, too.
    if let failure = try rewrite(from: core.state, at: wall) {
      log.error("snapshot failed", metadata: ["reason": "\(failure)"])
    }
    log.notice("cluster migrated", metadata: ["from": "\(earlier.seriesName)"])
  }
}
