import ReeveModel
import ReeveReplication

// An archive has the version of the program that has opened it last. `ArchiveMigration` raises it.
extension ArchiveFile {
  /// The statements that give a database today's version. A second copy of the number reveals a flipped bit.
  static let stamp = ["user_version", "application_id"]
    .map { "PRAGMA \($0) = \(ReleaseVersion.current.series.number);" }.joined()

  /// - Throws: `JournalError` if this program can't read the database.
  @discardableResult
  static func version(of database: SQLiteDatabase, at path: String) throws -> ReleaseVersion {
    let number = try database.integer("PRAGMA user_version")
    let version = ReleaseVersion(number: UInt32(clamping: number))
    if version == ReleaseVersion.current.series { return version }
    guard try database.integer("PRAGMA application_id") == number else {
      throw SQLiteDatabase.Failure.damage("the two copies of its version differ")
    }
    try version.checkReadable("the archive \(path)")
    return version
  }

  /// Whether a database has today's version in at least one copy. It works for damaged ones, too.
  static func isCurrent(_ database: SQLiteDatabase) -> Bool {
    ["user_version", "application_id"].contains {
      (try? database.integer("PRAGMA \($0)")) == Int64(ReleaseVersion.current.series.number)
    }
  }

  /// An empty archive in memory.
  static func makeModel() throws -> SQLiteDatabase {
    let model = try SQLiteDatabase(":memory:")
    try model.run(script: schema)
    return model
  }

  /// Whether a new archive of the same version has all tables and indices of a database.
  static func hasKnownTables(_ database: SQLiteDatabase) throws -> Bool {
    guard isCurrent(database) else { return try ArchiveMigration.format(of: database) != nil }
    let known = try makeModel().rows("SELECT sql FROM sqlite_schema") { $0.text(0) }
    return try database.rows("SELECT sql FROM sqlite_schema") { $0.text(0) }.allSatisfy(known.contains)
  }
}
