import Foundation
import ReeveModel
import ReeveReplication

/// Brings an archive of an earlier version into today's format.
struct ArchiveMigration {
  private let path: String
  private let database: SQLiteDatabase
  private let format: EarlierRecords.Format

  /// The columns that the early format lacks.
  private static let lateColumns: Set = ["jobs.head", "jobs.next_task", "jobs.next_position"]

  /// Changes nothing.
  /// - Returns: `nil` if the archive is missing, or has today's version.
  /// - Throws: `JournalError` if it has no released format, or `SQLiteDatabase.Failure`.
  init?(of path: String) throws {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    let database = try SQLiteDatabase(path)
    guard try database.integer("PRAGMA user_version") != 0,
      try !ArchiveFile.version(of: database, at: path).isCurrent
    else { return nil }
    guard let format = try Self.format(of: database) else {
      throw JournalError.unreleasedFormat("the archive \(path) has other tables")
    }
    self.path = path
    self.database = database
    self.format = format
  }

  /// The format with the columns of a database. `nil`: there is none.
  static func format(of database: SQLiteDatabase) throws -> EarlierRecords.Format? {
    let query = """
      SELECT tables.name || '.' || columns.name
      FROM sqlite_schema AS tables, pragma_table_info(tables.name) AS columns WHERE tables.type = 'table'
      """
    let current = Set(try ArchiveFile.makeModel().rows(query) { $0.text(0) })
    let found = Set(try database.rows(query) { $0.text(0) })
    if found == current { return .late }
    return found == current.subtracting(lateColumns) ? .early : nil
  }

  /// Checks that the intact jobs can be translated, and that they fit the other records of their cluster.
  /// - Throws: `JournalError`, or `SQLiteDatabase.Failure`.
  func check(against records: inout EarlierRecords) throws {
    try records.expect(format)
    guard format == .early else { return }
    let codec = FrameCodec(cluster: 0)
    _ = try database.rows("SELECT job, frame FROM records") { row in
      guard let record = try? JobArchive.payload(of: row.blob(1), job: row.integer(0), codec: codec) else {
        return
      }
      _ = try records.archivedJob(record)
    }
  }

  /// Changes the archive in one transaction, so a crash or a full disk leaves it as it was.
  /// - Throws: `JournalError`, or `SQLiteDatabase.Failure`.
  func run() throws {
    guard format == .early else {
      return try database.transaction { try database.run(script: ArchiveFile.stamp) }
    }
    var records = EarlierRecords()
    try check(against: &records)
    let copy = try TemporaryArchive(in: URL(filePath: path).deletingLastPathComponent().path)
    try database.run("VACUUM INTO ?", [.text(copy.path)])
    let tables = try database.rows("SELECT name FROM sqlite_schema WHERE type = 'table'") { $0.text(0) }
    try database.transaction {
      for table in tables { try database.run(script: "DROP TABLE \(table)") }
      try database.run(script: ArchiveFile.schema + ArchiveFile.stamp)
      try JobArchive.salvage(from: SQLiteDatabase(copy.path), to: database)
    }
    withExtendedLifetime(copy) {}
  }
}
