import ReeveModel
import ReeveWire

// Finds the jobs and additions that the core asks for.
extension JobArchive {
  /// One look-up stops at this size of definitions, because a small record can hold a large one.
  private static let lookUpBytesMax = 128 << 20
  /// Even the smallest record takes this much memory in the core.
  private static let recordBytesMin = 4 << 10
  /// A page of jobs or additions ends at this size in the archive.
  private static let pageBytesMax: Int64 = 2 << 20

  /// The jobs that match any key, by ascending number, and whether no others can exist.
  func jobs(matching keys: [ArchiveKey]) throws(Refusal) -> (jobs: [ArchivedJob], isComplete: Bool) {
    let forgotten = forgotten
    let isDamaged = file.isDamaged
    return try read { database in
      try database.run("BEGIN")
      defer { try? database.run("COMMIT") }
      let isComplete = try database.integer("SELECT is_complete FROM status") == 1
      let outdated = isComplete ? 0 : try database.integer("SELECT outdated FROM status")
      let numbers = Set(try keys.flatMap { try Self.numbers(matching: $0, after: outdated, in: database) })
      // The core asks by number for the relatives of a job, which can't be read apart.
      let isBounded = keys.contains { if case .number = $0 { false } else { true } }
      var jobs = [ArchivedJob]()
      var bytes = 0
      for number in numbers.sorted() where number > outdated && !forgotten.contains(number) {
        guard bytes < Self.lookUpBytesMax || !isBounded else {
          let problem = "the request names more than \(Self.lookUpBytesMax >> 20)MiB of archived jobs"
          throw Refusal(.tooLarge, field: "job", problem, hint: "name fewer jobs or tasks at a time")
        }
        let frame = try database.rows("SELECT frame FROM records WHERE job = ?", [.integer(number)]) {
          $0.blob(0)
        }
        let record = try Self.payload(of: frame.first ?? [], job: number)
        bytes += max(record.count, Self.recordBytesMin)
        jobs.append(try decodeArchivedJob(record))
      }
      return (jobs, isComplete && !isDamaged)
    }
  }

  /// Asks two indices, because a flipped bit in one would free the ID of a job.
  private static func numbers(named name: String, in database: SQLiteDatabase) throws -> [Int64] {
    let found = try database.rows("SELECT job FROM names INDEXED BY names_name WHERE name = ?", [.text(name)])
    { $0.integer(0) }
    let twins = try database.rows("SELECT job FROM names INDEXED BY names_twin WHERE name = ?", [.text(name)])
    { $0.integer(0) }
    guard found == twins else { throw SQLiteDatabase.Failure.damage("the indices of the names differ") }
    return found
  }

  private static func numbers(
    matching key: ArchiveKey,
    after outdated: Int64 = 0,
    in database: SQLiteDatabase
  ) throws -> [Int64] {
    switch key {
    case .number(let number):
      try database.rows("SELECT number FROM jobs WHERE number = ?", [Value(number.rawValue)]) {
        $0.integer(0)
      }
    case .name(let name): try SerialPatterns.matching(name).flatMap { try numbers(named: $0, in: database) }
    case .trait(let trait, let head): try numbers(named: trait.text(in: head), in: database)
    case .additions(let filter, let head):
      try additions(of: head, matching: filter, after: outdated, in: database)
    case .page(let name, let task): try page(named: name, after: task, outdated: outdated, in: database)
    case .task(let task):
      try database.rows(
        "SELECT job FROM (SELECT first_task, job \(nextBlock)) WHERE first_task <= ?1",
        [Value(task.rawValue)]
      ) {
        $0.integer(0)
      }
    }
  }

  private static func additions(
    of head: JobNumber,
    matching filter: PartFilter,
    after outdated: Int64,
    in database: SQLiteDatabase
  ) throws -> [Int64] {
    let sql = """
      SELECT number, bytes FROM jobs INDEXED BY additions_order
      WHERE head > 0 AND head = ? AND next_task - 1 > ?2 AND next_task > ?2 AND next_position > ?
        AND (NOT ? OR state != 'completed') AND number > ? ORDER BY next_task LIMIT ?
      """
    let values = [
      Value(head.rawValue), Value(filter.after.rawValue), Value(filter.firstPosition),
      Value(filter.skipsCompleted ? 1 : 0), Value(outdated), Value(filter.limit ?? -1),
    ]
    return try numbers(sql, values, upTo: filter.limit == nil ? .max : pageBytesMax, in: database)
  }

  private static func page(
    named name: String,
    after task: TaskNumber,
    outdated: Int64,
    in database: SQLiteDatabase
  ) throws -> [Int64] {
    let sql = """
      SELECT number, bytes FROM names CROSS JOIN results ON results.job = names.job CROSS JOIN jobs ON number = names.job
      WHERE names.name = ? AND results.next_task - 1 > ? AND number > ?
      GROUP BY names.job ORDER BY min(first_task) LIMIT ?
      """
    let values = [.text(name), Value(task.rawValue), Value(outdated), Value(PartFilter.pageParts)]
    return try numbers(sql, values, upTo: pageBytesMax, in: database)
  }

  /// The first rows of a query for numbers and sizes.
  private static func numbers(
    _ sql: String,
    _ values: [Value],
    upTo bytes: Int64,
    in database: SQLiteDatabase
  )
    throws -> [Int64]
  {
    let rows = try database.rows(sql, values) { (number: $0.integer(0), bytes: $0.integer(1)) }
    var room = bytes
    var numbers: [Int64] = []
    for row in rows where room > 0 {
      numbers.append(row.number)
      room -= row.bytes
    }
    return numbers
  }

  /// The users that have a job with this ID, file ID or serial.
  func owners(of id: JobID) throws(Refusal) -> [String] {
    let forgotten = forgotten
    return try read { database in
      try Self.numbers(matching: .name(id.text), in: database).filter { !forgotten.contains($0) }.flatMap {
        try database.rows("SELECT user FROM jobs WHERE number = ?", [.integer($0)]) { $0.text(0) }
      }
    }
  }
}
