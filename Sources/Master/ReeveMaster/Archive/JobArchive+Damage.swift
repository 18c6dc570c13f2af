import Foundation
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveWire

// Finds damage before a user needs the job (scrubbing), and salvages the readable jobs.
extension JobArchive {
  /// A larger file is searched in the background, so that it doesn't delay a new leader.
  private static let smallBytes = 1 << 20

  static let checkedColumns = "number, progress, name || state || ended || reasons, checksum"

  static func checksum(_ bytes: [UInt8]) -> Int64 { Int64(bytes.withUnsafeBytes { CRC32C.checksum($0) }) }

  /// Verifies a row of `checkedColumns`, and returns its encoded job.
  static func progress(in row: SQLiteDatabase.Row) throws -> [UInt8] {
    let progress = row.blob(1)
    guard checksum(progress + row.blob(2)) == row.integer(3) else {
      throw SQLiteDatabase.Failure.damage("the row of job number \(row.integer(0)) has a wrong checksum")
    }
    return progress
  }

  /// Reads a whole archive, and throws `SQLiteDatabase.Failure` at the first damage.
  static func verify(_ database: SQLiteDatabase) throws {
    // The cache would hide the pages on the disk.
    try database.run(script: "PRAGMA shrink_memory")
    let missingRecords = "SELECT count(*) FROM jobs WHERE number NOT IN (SELECT job FROM records)"
    guard try ArchiveFile.hasKnownTables(database),
      try database.rows("PRAGMA integrity_check(1)", [], { $0.text(0) }) == ["ok"],
      try database.integer(missingRecords) == 0
    else { throw SQLiteDatabase.Failure.damage("its tables and indices disagree") }
    _ = try database.rows("SELECT \(checkedColumns) FROM jobs") { _ = try progress(in: $0) }
    let codec = FrameCodec(cluster: 0)
    _ = try database.rows(
      "SELECT job, frame FROM records UNION ALL SELECT job, frame FROM results "
        + "UNION ALL SELECT job, frame_with_files FROM results WHERE length(frame_with_files)"
    ) { _ = try payload(of: $0.blob(1), job: $0.integer(0), codec: codec) }
  }

  /// A failure is left to the next search of `Scrub`.
  func scrubIfSmall() { if file.isDamaged || file.bytes <= Self.smallBytes { _ = try? scrub() } }

  /// Searches for damage, and salvages the archive if it has any.
  /// - Returns: Whether it had.
  func scrub() throws -> Bool {
    if !file.isDamaged { try? read(Self.verify) }
    guard file.isDamaged else { return false }
    try file.replaceDamaged(Self.salvage)
    return true
  }

  /// The archived result of a task. `nil`: it has none, or its job is back in the core and may have a later one.
  func currentResult(of task: TaskNumber) throws -> TaskEnd? {
    let query = "SELECT is_current FROM jobs WHERE number = (SELECT job \(Self.nextBlock))"
    guard try read({ try $0.integer(query, [Value(task.rawValue)]) }) == 1 else { return nil }
    return try results(around: task, withFiles: true).first { $0.task == task }
  }

  /// Copies the intact records and results, and derives all other rows from them. It translates those of
  /// an earlier version.
  ///
  /// The new archive is complete if the damage was only in those other rows, or in an index.
  static func salvage(from old: SQLiteDatabase, to new: SQLiteDatabase) throws {
    let codec = FrameCodec(cluster: 0)
    let isCurrent = ArchiveFile.isCurrent(old)
    var earlierRecords = EarlierRecords()
    func job(_ number: Int64) -> ArchivedJob? {
      try? old.rows("SELECT frame FROM records WHERE job = ?", [.integer(number)]) {
        let record = try payload(of: $0.blob(0), job: number, codec: codec)
        return isCurrent ? try decodeArchivedJob(record) : try earlierRecords.archivedJob(record)
      }.first
    }
    func has(_ job: Value) throws -> Bool {
      try new.integer("SELECT 1 FROM records WHERE job = ?", [job]) == 1
    }
    var isWhole = true
    // An addition can be in a row of its own, and in that of its job.
    var ranges: Set<TaskRange> = []
    let hasAllRecords = try old.scan("frame", of: "records") { row in
      let number = Value(row.integer(0))
      guard try !has(number) else { return }
      guard let saved = job(row.integer(0)),
        (try? payload(of: row.blob(1), job: row.integer(0), codec: codec)) != nil
      else { return isWhole = false }
      let described = ClusterState.archiveRow(
        of: saved,
        relatives: Set(saved.relatives).compactMap { job(Int64($0.rawValue)) }
      )
      try describe(described, run: new.run)
      let frame = try codec.encode(encodeArchivedJob(saved), position: UInt64(clamping: row.integer(0)))
      try new.run("INSERT INTO records VALUES(?, ?)", [number, .blob(frame)])
      ranges.formUnion(described.tasks)
    }
    _ = try old.scan("first_task, job, frame, frame_with_files", of: "results") { row in
      let keys = (0...2).map { Value(row.integer($0)) }
      let short = row.blob(3)
      let whole = row.blob(4)
      let isIntact = (whole.isEmpty ? [short] : [short, whole]).allSatisfy {
        (try? payload(of: $0, job: row.integer(2), codec: codec)) != nil
      }
      guard isIntact, try has(keys[2]) else { return }
      try new.run("REPLACE INTO results VALUES(?, ?, ?, ?, ?)", keys + [.blob(short), .blob(whole)])
    }
    for number in try new.rows("SELECT number FROM jobs", [], { Value($0.integer(0)) }) {
      try new.run(measureJob, [number])
    }
    _ = try old.scan("is_current", of: "jobs") { row in
      if try !has(Value(row.integer(0))) { isWhole = false }
      if row.integer(1) == 0 { try new.run(markReturned, [Value(row.integer(0))]) }
    }
    let hasAllResults =
      try new.integer("SELECT total(next_task - first_task) FROM results") == Array(ranges).taskCount
    let status = try? old.rows("SELECT is_complete, outdated FROM status") { ($0.integer(0), $0.integer(1)) }
      .first
    let isComplete = isWhole && hasAllRecords && hasAllResults && status?.0 == 1
    try new.run(
      "UPDATE status SET is_complete = ?, outdated = ?",
      [.integer(isComplete ? 1 : 0), .integer(status?.1 ?? 0)]
    )
  }
}

extension SQLiteDatabase {
  /// Passes each readable row to `body` at least once. Its row ID precedes `columns`.
  ///
  /// After a damaged page, an exponential search finds a later one, and reads from there in both directions.
  /// - Returns: Whether all rows were readable.
  fileprivate func scan(_ columns: String, of table: String, _ body: (Row) throws -> Void) throws -> Bool {
    /// Returns the last ID, and whether the rows have ended without damage.
    func read(_ condition: String, _ values: [Value]) throws -> (last: Int64, hasEnded: Bool) {
      var last = Int64(0)
      var isInBody = false
      do {
        _ = try rows("SELECT rowid, \(columns) FROM \(table) NOT INDEXED WHERE \(condition)", values) { row in
          isInBody = true
          try body(row)
          last = row.integer(0)
          isInBody = false
        }
      } catch  where !isInBody { return (last, false) }
      return (last, true)
    }
    var reached = Int64(0)
    var gap = Int64(0)
    while max(reached, gap) < .max / 4 {
      let start = Value(reached + gap)
      _ = try read("rowid > ? AND rowid <= ? ORDER BY rowid DESC", [Value(reached), start])
      let (last, hasEnded) = try read("rowid > ? ORDER BY rowid", [start])
      if hasEnded { return gap == 0 }
      (reached, gap) = last > reached ? (last, 1) : (reached, gap + gap / 4 + 1)
    }
    return false
  }
}
