import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveEtcd
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Receives the data that snapshots lack, from a backup or from the leader: the results of tasks, and the archive.
struct HistoryCopy: Sendable {
  private let history: FileHistory
  private let archive: JobArchive
  private let incoming: TemporaryArchive

  private static let pieceBytes = 1 << 20

  init(into files: MasterFiles) throws {
    history = files.history
    archive = files.archive
    // This creates the folder if it is missing.
    try archive.flush()
    incoming = try TemporaryArchive(in: archive.file.folder)
  }

  func add(_ kind: BackupFile.Kind, _ payload: [UInt8]) throws {
    if kind == .results { history.complete(try decodeResults(payload)) }
    if kind == .archive { try incoming.handle.write(contentsOf: payload) }
  }

  /// Makes the copy durable. `isLatest` says whether it comes from the leader.
  func finish(isLatest: Bool) throws {
    try history.sync()
    if try incoming.handle.offset() > 0 { try archive.merge(incoming.path, isLatest: isLatest) }
  }

  /// `mayLackJobs` keeps the backup from completing the archive.
  func read(backup path: String, mayLackJobs: Bool = false) throws {
    for kind in [BackupFile.Kind.results, .archive] {
      try BackupFile.read(kind, in: path) { try add(kind, $0) }
    }
    if mayLackJobs, try incoming.handle.offset() > 0 {
      try SQLiteDatabase(incoming.path).run("UPDATE status SET is_complete = 0")
    }
    try finish(isLatest: false)
  }

  /// Passes the pieces of a copy to `add`, while a master may write. `folder` gets a temporary file.
  static func send(
    _ history: FileHistory,
    _ archive: ArchiveFile,
    through folder: String,
    to add: (BackupFile.Kind, [UInt8]) throws -> Void
  ) throws {
    // The history comes first, because results move from there to the archive.
    for end in history.unwritten { try add(.results, encodeResults([end])) }
    try history.readAll { try add(.results, encodeResults($0)) }
    guard archive.exists else { return }
    let outgoing = try TemporaryArchive(in: folder)
    do {
      try archive.connect().run("VACUUM INTO ?", [.text(outgoing.path)])
    } catch let error as SQLiteDatabase.Failure {
      throw Refusal(
        .unavailable,
        "can't copy the archive \(archive.path): \(error)",
        hint: error.isDamage ? "try again when a master has salvaged it" : "check the free space"
      )
    }
    while let piece = try outgoing.handle.read(upToCount: pieceBytes), !piece.isEmpty {
      try add(.archive, [UInt8](piece))
    }
  }

  /// Passes the pieces of the leader's copy to `add`. It fails when the leader changes, because that one may hang.
  @concurrent static func fetch(
    from leader: String,
    of store: EtcdStore,
    token: Token,
    to add: @escaping @Sendable (BackupFile.Kind, [UInt8]) throws -> Void
  ) async throws {
    let credentials = Credentials(ProcessCertificate(.master, issuedBy: Authority(token)))
    let opened = try openChannel(to: Address(parsing: leader), .master, credentials: credentials)
    let watchdog = Task.detached {
      while (try? await store.masters())?.leader?.address == leader,
        (try? await Task.sleep(for: .seconds(1))) != nil
      {}
      opened.close()
    }
    defer { watchdog.cancel() }
    let client = Reeve_V1_History.Client(wrapping: opened.channel)
    do {
      try await client.copy(Reeve_V1_CopyHistoryRequest(), options: callOptions) { response in
        for try await piece in response.messages {
          if let kind = BackupFile.Kind(rawValue: UInt8(clamping: piece.kind)) {
            try add(kind, [UInt8](piece.payload))
          }
        }
      }
    } catch let error as RPCError {
      throw Refusal(
        .unavailable,
        "can't copy the archive of the leader at \(leader): \(error.message)",
        hint: "try again"
      )
    }
  }
}

/// A private file for a copy of an archive. It is removed after its last use.
final class TemporaryArchive: Sendable {
  let path: String
  let handle: FileHandle

  private static let prefix = "archive-copy-"

  init(in folder: String) throws {
    path = "\(folder)/\(Self.prefix)\(UUID().uuidString)"
    try writeWhole("", to: path)
    handle = try FileHandle(forUpdating: URL(filePath: path))
  }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  /// Removes the files that killed processes have left.
  static func removeAll(in folder: String) {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
    where name.hasPrefix(prefix) {
      try? FileManager.default.removeItem(atPath: "\(folder)/\(name)")
    }
  }
}

extension ArchiveFile {
  private static let spareParents = ["/var/tmp", "/tmp"]
  private var sparePrefix: String { "reeve-archive-\(JobArchive.checksum(Array(folder.utf8)))-" }

  /// Makes a private folder on another disk, if the archive's has no space for a copy.
  fileprivate func makeSpareFolder() -> String? {
    let parent = ([folder] + Self.spareParents).first { MasterFaults.hasSpace(in: $0, for: bytes) }
    guard let parent, parent != folder else { return nil }
    let path = "\(parent)/\(sparePrefix)\(UUID().uuidString)"
    return mkdir(path, 0o700) == 0 ? path : nil
  }

  /// Removes the spare folders that a killed process has left.
  func removeSpareFolders() {
    let prefix = sparePrefix
    var status = stat()
    for parent in Self.spareParents {
      for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? []
      where name.hasPrefix(prefix) {
        guard lstat("\(parent)/\(name)", &status) == 0, status.st_uid == geteuid() else { continue }
        try? FileManager.default.removeItem(atPath: "\(parent)/\(name)")
      }
    }
  }
}

/// Sends a copy to another master, or to `reeve store save`.
struct HistoryService: Reeve_V1_History.SimpleServiceProtocol {
  let runtime: MasterRuntime

  @concurrent func copy(
    request: Reeve_V1_CopyHistoryRequest,
    response: RPCWriter<Reeve_V1_HistoryPiece>,
    context: ServerContext
  ) async throws {
    do { try await onThread { Result { try send(to: response) } }.get() } catch {
      throw RPCError(code: .unavailable, message: "\(error)")
    }
  }

  private func send(to response: RPCWriter<Reeve_V1_HistoryPiece>) throws {
    try runtime.archive.flush()
    // Damage must not spread to other masters.
    try runtime.archive.read(JobArchive.verify)
    let file = runtime.archive.file
    // A leader with a full disk can only hand over after a standby has this copy.
    let folder = file.makeSpareFolder()
    defer { if let folder { try? FileManager.default.removeItem(atPath: folder) } }
    try HistoryCopy.send(runtime.history, file, through: folder ?? file.folder) { kind, payload in
      var piece = Reeve_V1_HistoryPiece()
      piece.kind = UInt32(kind.rawValue)
      piece.payload = Data(payload)
      try ReservedThreads.wait { [piece] in try await response.write(piece) }
    }
  }
}

extension MasterFiles {
  /// Completes a new directory from that of a stopped master on this machine, because its address may have changed.
  func copyFromFormerMaster(in layout: StoreLayout) throws {
    for directory in layout.directories(usesEtcd: true) where !archive.isComplete {
      guard directory != compaction.directory, FileLease.holder(of: directory)?.process.isAlive != true,
        let check = try? StoreCheck.run(in: directory, of: layout), check.cluster == cluster,
        check.position >= position
      else { continue }
      let copy = try HistoryCopy(into: self)
      try HistoryCopy.send(
        FileHistory(directory: directory),
        ArchiveFile(in: directory),
        through: archive.file.folder,
        to: copy.add
      )
      try copy.finish(isLatest: false)
    }
  }

  /// Adds the old jobs and results from a backup that waits in the data directory, and removes that file.
  func importBackup(of layout: StoreLayout, log: Logger) {
    let path = layout.backupToImport
    guard FileManager.default.fileExists(atPath: path) else { return }
    do {
      let summary = try BackupFile.read(.summary, in: path) { _ in }
      let backup = try JSONDecoder().decode(Backup.self, from: Data(summary))
      guard backup.cluster == cluster else {
        throw JournalError(.otherCluster, "the backup is from another cluster")
      }
      // The journal has only the moves after its snapshot. That of a restore is the backup's own.
      let isOfRestore = restored.position.isMultiple(of: StoreRestore.positionsPerTerm)
      try HistoryCopy(into: self).read(
        backup: path,
        mayLackJobs: backup.position < restored.position && !isOfRestore
      )
      try? FileManager.default.removeItem(atPath: path)
      log.notice("backup imported", metadata: ["path": "\(path)"])
    } catch { log.error("backup not imported", metadata: ["path": "\(path)", "reason": "\(error)"]) }
  }
}
