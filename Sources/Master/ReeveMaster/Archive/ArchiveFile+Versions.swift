import ReeveModel
import ReeveReplication

// The version of an archive follows that of its cluster. A new file gets `schema`, and then the migrations.
extension ArchiveFile {
  /// The changes of the tables since the first release, oldest first. Never edit a released row.
  private static var migrations: [(version: ReleaseVersion, script: String)] { [] }

  /// - Throws: `JournalError` if this program can't read the database.
  @discardableResult func checkVersion(of database: SQLiteDatabase) throws -> ReleaseVersion {
    let number = try database.integer("PRAGMA user_version")
    let version = ReleaseVersion(number: UInt32(clamping: number))
    if version.isReadable, version == version.series { return version }
    guard try database.integer("PRAGMA application_id") == number else {
      throw SQLiteDatabase.Failure.damage("the two copies of its version differ")
    }
    throw version.mismatch(of: "the archive \(path)")
  }

  /// Raises the version of a database in one transaction, so a crash or a full disk leaves it unchanged.
  func migrate(_ database: SQLiteDatabase, to target: ReleaseVersion) throws {
    let version = try checkVersion(of: database)
    guard version < target else { return }
    try database.transaction { try database.run(script: Self.script(from: version, to: target)) }
  }

  /// Whether a new archive of the same version has all tables and indices of a database.
  static func hasKnownTables(_ database: SQLiteDatabase) throws -> Bool {
    // One statement reads both, because a migration may run meanwhile.
    let rows = try database.rows("SELECT sql, user_version FROM sqlite_schema, pragma_user_version") {
      (sql: $0.text(0), version: ReleaseVersion(number: UInt32(clamping: $0.integer(1))))
    }
    let model = try SQLiteDatabase(":memory:")
    try model.run(script: schema + script(from: .baseline, to: rows.first?.version ?? .baseline))
    let known = try model.rows("SELECT sql FROM sqlite_schema") { $0.text(0) }
    return rows.allSatisfy { known.contains($0.sql) }
  }

  /// The statements that turn the tables of one version into those of another.
  static func script(from version: ReleaseVersion, to target: ReleaseVersion) -> String {
    migrations.filter { $0.version > version && $0.version <= target }.map { $0.script + ";\n" }.joined()
      + "PRAGMA user_version = \(target.number); PRAGMA application_id = \(target.number)"
  }
}
