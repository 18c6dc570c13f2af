import Foundation
import Logging
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime

/// Saves a backup into the leader's data directory each day, and keeps the last few.
struct DailyBackups: Sendable {
  private let layout: StoreLayout
  private let directory: String
  private let store: EtcdStore?
  private let keptCount: Int
  private let log: Logger

  private static let day: TimeInterval = 86_400
  private static let checkInterval = Duration.seconds(10)
  private static let pauseAfterFailure = Duration.seconds(3_600)
  /// The free space that a backup leaves to the journal.
  private static let spareBytes = 1 << 30
  private static let prefix = "daily-"
  private static let suffix = ".backup"

  /// - Parameters:
  ///   - directory: The leader's own directory within the data directory.
  ///   - store: The cluster's etcd. `nil`: the journal is in files.
  ///   - options: The leader's options.
  ///   - log: Gets a line for each backup and each failure.
  init(of directory: String, _ store: EtcdStore?, _ options: MasterOptions, log: Logger) {
    layout = StoreLayout(options.data)
    self.directory = directory
    self.store = store
    keptCount = options.keepBackups
    self.log = log
  }

  /// Runs until it is cancelled. It reads and writes large files, so give its task `FileThreads`.
  func run() async {
    var pause = Self.checkInterval
    while keptCount > 0, (try? await Task.sleep(for: pause)) != nil {
      do {
        if isDue { try await save() }
        pause = Self.checkInterval
      } catch {
        log.error("daily backup failed", metadata: ["reason": "\(error)"])
        pause = Self.pauseAfterFailure
      }
    }
  }

  /// The paths of all files that this type has begun to write.
  private var ownFiles: [String] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: layout.dailyBackups)) ?? []
    return names.filter { $0.hasPrefix(Self.prefix) }.sorted().map { "\(layout.dailyBackups)/\($0)" }
  }

  /// The paths of the complete backups, the oldest first.
  private var backups: [String] { ownFiles.filter { $0.hasSuffix(Self.suffix) } }

  /// The first backup is due a day after the directory was made. A time in the future doesn't stop the backups.
  private var isDue: Bool {
    (backups + ["\(directory)/cluster"]).allSatisfy { path in
      let modified = try? FileManager.default.attributesOfItem(atPath: path)[.modificationDate] as? Date
      return modified.map { abs($0.timeIntervalSinceNow) >= Self.day } ?? true
    }
  }

  private func save() async throws {
    let files = FileManager.default
    try makeFolder()
    // A killed leader leaves incomplete files.
    TemporaryArchive.removeAll(in: layout.dailyBackups)
    for path in ownFiles where !path.hasSuffix(Self.suffix) { try files.removeItem(atPath: path) }
    try checkSpace()
    let date = Date().formatted(.iso8601).prefix("YYYY-MM-DD".count)
    let path = "\(layout.dailyBackups)/\(Self.prefix)\(date)\(Self.suffix)"
    defer { FreedMemory.trimSoon() }
    let backup = try await Backup.save(layout, store, to: path) {
      log.warning("daily backup has a problem", metadata: ["reason": "\($0)"])
    }
    for old in backups.filter({ $0 != path }).dropLast(keptCount - 1) { try files.removeItem(atPath: old) }
    log.info("daily backup saved", metadata: ["path": "\(path)", "position": "\(backup.position)"])
  }

  private func makeFolder() throws(Refusal) {
    let folder = layout.dailyBackups
    guard mkdir(folder, 0o700) == 0 || errno == EEXIST, access(folder, W_OK) == 0 else {
      let reason = String(cString: strerror(errno))
      throw Refusal(
        .unavailable,
        "can't write to \(folder.quoted): \(reason)",
        hint: "check its permissions, and that its disk is mounted"
      )
    }
  }

  /// A backup is at most as large as the master's files, and needs a temporary copy of the archive.
  private func checkSpace() throws {
    let files = FileManager.default
    let otherFiles = try files.subpathsOfDirectory(atPath: directory).filter { !$0.hasPrefix("archive/") }
    let sizes = otherFiles.compactMap {
      try? files.attributesOfItem(atPath: "\(directory)/\($0)")[.size] as? UInt64
    }
    let needed = Int(sizes.reduce(0, +)) + 2 * ArchiveFile(in: directory).bytes + Self.spareBytes
    guard MasterFaults.hasSpace(in: layout.dailyBackups, for: needed) else {
      throw Refusal(
        .unavailable,
        "\(layout.dailyBackups.quoted) has less than \(needed >> 20) MiB free",
        hint: "free space, or make it a link to a directory on another disk"
      )
    }
  }
}
