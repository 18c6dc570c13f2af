import Foundation
import Logging
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import Synchronization

/// The SQLite file of the archive, with one writer and any number of readers. Readers don't wait for the writer.
///
/// A damaged file is marked, and stays in use until `replaceDamaged` has a new one.
final class ArchiveFile: Sendable {
  let folder: String
  let path: String
  /// `nil`: the file isn't open yet, for example because the disk is full.
  private let writer = Mutex<SQLiteDatabase?>(nil)
  /// The generation rises whenever the writer changes.
  private let readers = Mutex<(idle: [SQLiteDatabase], generation: Int, isOpen: Bool)>(([], 0, false))
  /// Keeps a new reader from combining the files of two folders.
  private let renaming = Mutex(())
  private let faults = Mutex<(isDamaged: Bool, failedAt: ContinuousClock.Instant?)>((false, nil))
  private let log = Logger(label: "reeve.master")

  /// The object that has opened each folder last. A standby opens its files again to lead, and a salvage by the earlier
  /// object must not move them then.
  private static let owners = Mutex<[String: ObjectIdentifier]>([:])

  /// Each connection has a cache of 2 MB.
  private static let idleReadersMax = 2

  /// The tables. Times are in microseconds. `is_current` is 0 while a job is back in the core.
  /// An addition that has left its open job has a row with that job as its `head`. Whole jobs have 0 there.
  ///
  /// Each value has a checksum or a copy in an index, so that a flipped bit shows. If the archive is incomplete, jobs up to
  /// the number `outdated` may have changed or been forgotten while this master was away.
  static let schema = """
    CREATE TABLE jobs(
      number INTEGER PRIMARY KEY, user TEXT, id TEXT, name TEXT, state TEXT, submitted INTEGER, ended INTEGER,
      reasons INTEGER, file_id TEXT, last_use INTEGER, is_current INTEGER, progress BLOB, bytes INTEGER,
      checksum INTEGER, summary_checksum INTEGER, summary BLOB, head INTEGER, next_task INTEGER, next_position INTEGER);
    CREATE INDEX jobs_bytes ON jobs(user, last_use, bytes);
    CREATE INDEX jobs_whole ON jobs(number) WHERE head = 0;
    CREATE INDEX jobs_user ON jobs(user) WHERE head = 0;
    CREATE INDEX jobs_id ON jobs(id) WHERE head = 0;
    CREATE INDEX jobs_submitted ON jobs(submitted) WHERE head = 0;
    CREATE INDEX jobs_file_id ON jobs(file_id) WHERE head = 0;
    CREATE INDEX jobs_last_use ON jobs(last_use) WHERE head = 0;
    CREATE INDEX additions_order ON jobs(head, next_task, next_position, state) WHERE head > 0;
    CREATE INDEX additions_last_use ON jobs(last_use) WHERE head > 0;
    CREATE INDEX jobs_returned ON jobs(number) WHERE NOT is_current;
    CREATE TABLE records(job INTEGER PRIMARY KEY REFERENCES jobs ON DELETE CASCADE, frame BLOB);
    CREATE TABLE names(job INTEGER REFERENCES jobs ON DELETE CASCADE, name TEXT, PRIMARY KEY(job, name)) WITHOUT ROWID;
    CREATE INDEX names_name ON names(name);
    CREATE INDEX names_twin ON names(name);
    CREATE TABLE results(
      next_task INTEGER PRIMARY KEY, first_task INTEGER, job INTEGER REFERENCES jobs ON DELETE CASCADE, frame BLOB,
      frame_with_files BLOB);
    CREATE INDEX results_job ON results(job, first_task);
    CREATE TABLE status(is_complete INTEGER, outdated INTEGER, reached INTEGER);
    INSERT INTO status VALUES(0, 0, 0);
    """

  /// - Parameter directory: The master's directory. Nothing is opened yet.
  convenience init(in directory: String) { self.init(folder: directory + "/archive") }

  private init(folder: String) {
    self.folder = folder
    path = folder + "/jobs.db"
  }

  var exists: Bool { FileManager.default.fileExists(atPath: path) }

  /// The size of the file without its log.
  var bytes: Int {
    var status = stat()
    return stat(path, &status) == 0 ? status.st_size : 0
  }

  /// This empty file tells the next process about damage.
  private var damageMark: String { folder + "/damaged" }

  var isDamaged: Bool { faults.withLock { $0.isDamaged } }

  /// Whether the disk has rejected a write lately. Failed writes are repeated within this time.
  var isUnwritable: Bool { faults.withLock { $0.failedAt.map { .now - $0 < .seconds(12) } ?? false } }

  /// Opens, migrates or creates the file. Most errors are left to later calls, so that the master can start.
  /// - Throws: `JournalError` if the file has an unknown format.
  func open() throws {
    Self.owners.withLock { $0[folder] = ObjectIdentifier(self) }
    faults.withLock { $0.isDamaged = FileManager.default.fileExists(atPath: damageMark) }
    do { try writer.withLock { _ = try open(&$0) } } catch let error as JournalError where error.isAboutFormat
    {
      throw error
    } catch {
      log.error("archive not opened", metadata: ["reason": "\(handle(error, in: 0))"])
    }
  }

  /// Opens a connection that never repairs or creates the file.
  func connect() throws -> SQLiteDatabase {
    let database = try SQLiteDatabase(path)
    try Self.version(of: database, at: path)
    return database
  }

  func read<Value>(_ body: (SQLiteDatabase) throws -> Value) throws(Refusal) -> Value {
    let (idle, generation, isOpen) = readers.withLock { ($0.idle.popLast(), $0.generation, $0.isOpen) }
    do {
      if idle == nil, !isOpen || !exists { try writer.withLock { _ = try open(&$0) } }
      let database = try idle ?? renaming.withLock { _ in try connect() }
      let value = try body(database)
      readers.withLock {
        if $0.generation == generation, $0.idle.count < Self.idleReadersMax { $0.idle.append(database) }
      }
      return value
    } catch { throw handle(error, in: generation) }
  }

  /// Empties SQLite's log into the file, unless that is in use.
  ///
  /// At a start, SQLite silently drops a damaged part of its log and all later changes. In the file, damage shows.
  /// It waits for the writer, because such damage can keep a new connection from opening.
  func checkpoint() { writer.withLock { $0?.checkpoint() } }

  /// Changes are durable on return.
  func write(_ body: (SQLiteDatabase) throws -> Void) throws(Refusal) {
    let generation = readers.withLock { $0.generation }
    do {
      try writer.withLock { try body(open(&$0)) }
    } catch {
      if (error as? SQLiteDatabase.Failure)?.isOfDisk == true { faults.withLock { $0.failedAt = .now } }
      throw handle(error, in: generation)
    }
  }

  private func open(_ writer: inout SQLiteDatabase?) throws -> SQLiteDatabase {
    if let writer, exists { return writer }
    // The log of a deleted file must not be applied to a new one.
    for suffix in ["-wal", "-shm", ".new"] where !exists {
      try? FileManager.default.removeItem(atPath: path + suffix)
    }
    if !FileManager.default.fileExists(atPath: folder) {
      try FileManager.default.createDirectory(
        atPath: folder,
        withIntermediateDirectories: false,
        attributes: [.posixPermissions: 0o700]
      )
    }
    if let deleted = writer {
      try deleted.run("VACUUM INTO ?", [.text(path + ".new")])
      try moveDurably(path + ".new", to: path)
      log.warning("archive was deleted, written again", metadata: ["path": "\(path)"])
      replace(&writer, by: nil)
    }
    try ArchiveMigration(of: path)?.run()
    let database = try SQLiteDatabase(path, mayCreate: true)
    let isNew = try database.integer("PRAGMA user_version") == 0
    try database.run(
      script: """
        PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA journal_size_limit = 4194304;
        PRAGMA foreign_keys = ON; PRAGMA secure_delete = ON
        """
    )
    if isNew { try database.transaction { try database.run(script: Self.schema + Self.stamp) } }
    replace(&writer, by: database)
    return database
  }

  private func replace(_ writer: inout SQLiteDatabase?, by database: SQLiteDatabase?) {
    readers.withLock { $0 = ([], $0.generation + 1, database != nil) }
    writer = database
  }

  /// Builds a new file from the damaged one, and keeps that in another folder. Writers wait meanwhile.
  func replaceDamaged(_ fill: (_ old: SQLiteDatabase, _ new: SQLiteDatabase) throws -> Void) throws {
    try Self.owners.withLock { if isDamaged, $0[folder] == ObjectIdentifier(self) { try rebuild(fill) } }
  }

  private func rebuild(_ fill: (SQLiteDatabase, SQLiteDatabase) throws -> Void) throws {
    try writer.withLock { writer in
      let next = folder + ".next"
      let kept = "\(folder).damaged-\(WallTime.machine.microseconds)"
      try? FileManager.default.removeItem(atPath: next)
      defer { try? FileManager.default.removeItem(atPath: next) }
      let rebuilt = ArchiveFile(folder: next)
      try rebuilt.write { new in
        try new.transaction { try fill(SQLiteDatabase(path), new) }
      }
      try renaming.withLock { _ in
        try moveDurably(folder, to: kept)
        try moveDurably(next, to: folder)
      }
      replace(&writer, by: nil)
      faults.withLock { $0.isDamaged = false }
      log.warning("archive salvaged", metadata: ["kept": "\(kept)"])
      _ = try open(&writer)
    }
  }

  /// Explains an error, and marks the file if it is damaged.
  private func handle(_ error: any Error, in generation: Int) -> Refusal {
    if let refusal = error as? Refusal { return refusal }
    guard (error as? SQLiteDatabase.Failure)?.isDamage == true else {
      return Refusal(
        .unavailable,
        "can't use the archive \(path): \(error)",
        hint: "check the master's disk and its free space"
      )
    }
    if readers.withLock({ $0.generation }) == generation,
      !faults.withLock({ exchange(&$0.isDamaged, with: true) })
    {
      try? Data().write(to: URL(filePath: damageMark))
      log.error("archive damaged", metadata: ["path": "\(path)", "reason": "\(error)"])
    }
    return Refusal(
      .unavailable,
      field: "archive",
      "the archive \(path) is damaged",
      hint: "try again when the master has salvaged it"
    )
  }
}
