import Foundation
import ReeveAPI
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Synchronization

/// The jobs that have left the core, with the results of their tasks. All functions block.
final class JobArchive: Sendable {
  typealias Value = SQLiteDatabase.Value

  let file: ArchiveFile
  /// Whether a replay stores the jobs again, because the archive was empty or incomplete. A failure ends that.
  let isRefilling = Atomic(false)
  /// Orders the writes of a leader.
  let queue = DispatchQueue(label: "archive")
  /// Durable entries that the next write applies. They wait here while the disk is full.
  private let unwritten = Mutex<[(job: JobNumber, isForgotten: Bool)]>([])
  /// The block or gap that was read last, because lists read neighbouring tasks.
  private let lastBlock = Mutex<(tasks: Range<UInt64>, ends: [TaskEnd], hasFiles: Bool)>((0..<0, [], false))

  /// A block is decoded in less than a millisecond.
  private static let blockTasks = 1_024
  /// The entries of a job in the indices, and of a block.
  private static let rowBytes = 256

  /// - Throws: `JournalError` if the file has an unknown format.
  init(in directory: String) throws {
    file = ArchiveFile(in: directory)
    try file.open()
    TemporaryArchive.removeAll(in: file.folder)
    scrubIfSmall()
    let isEmpty = (try? read { try $0.integer("SELECT max(number) FROM jobs") }) == 0
    isRefilling.store(isEmpty || !isComplete, ordering: .relaxed)
  }

  /// Whether this master has seen or copied all jobs and results, and still has them.
  var isComplete: Bool {
    (try? read { try $0.integer("SELECT is_complete FROM status") }) == 1 && !file.isDamaged
  }

  static let completion = "UPDATE main.status SET is_complete = 1, outdated = 0"

  /// Records that this master reads the journal from its first entry.
  func markComplete() throws(Refusal) { try write { try $0.run(Self.completion + ", reached = 0") } }

  /// Records that the archive and the history have all entries up to a position. A failure only causes a needless copy.
  func markReached(_ position: UInt64) {
    try? write { try $0.run("UPDATE status SET reached = ?", [Value(position)]) }
  }

  /// Records that this master skips the entries up to a position.
  func markSkipped(through position: UInt64) throws(Refusal) {
    let change = "is_complete = 0, outdated = (SELECT coalesce(max(number), 0) FROM jobs)"
    try write { try $0.run("UPDATE status SET \(change) WHERE reached < ?", [Value(position)]) }
  }

  /// The forgotten jobs whose rows still exist, because the disk is full. Readers skip them.
  var forgotten: Set<Int64> {
    unwritten.withLock { Set($0.filter { $0.isForgotten }.map { Int64($0.job.rawValue) }) }
  }

  // MARK: Reading

  func read<Result>(_ body: (SQLiteDatabase) throws -> Result) throws(Refusal) -> Result {
    try file.read(body)
  }

  static let nextBlock = "FROM results WHERE next_task > ?1 ORDER BY next_task LIMIT 1"

  /// The block of results around a task, by ascending task. Empty: there is none.
  func results(around task: TaskNumber, withFiles: Bool) throws -> [TaskEnd] {
    try lastBlock.withLock { block in
      if !block.tasks.contains(task.rawValue) || withFiles && !block.hasFiles {
        (block.tasks, block.ends) = try readBlock(around: task.rawValue, withFiles: withFiles)
        block.hasFiles = withFiles
      }
      return block.ends
    }
  }

  private func readBlock(around task: UInt64, withFiles: Bool) throws -> (Range<UInt64>, [TaskEnd]) {
    let frame = withFiles ? "iif(length(frame_with_files), frame_with_files, frame)" : "frame"
    let blocks: [(Range<UInt64>, [TaskEnd])] = try read { database in
      try database.rows("SELECT first_task, next_task, job, \(frame) \(Self.nextBlock)", [Value(task)]) {
        row in
        let first = UInt64(clamping: row.integer(0))
        let next = UInt64(clamping: row.integer(1))
        guard first <= task else { return (task..<first, []) }
        return (
          first..<max(first, next), try decodeResults(Self.payload(of: row.blob(3), job: row.integer(2)))
        )
      }
    }
    return blocks.first ?? (task..<UInt64.max, [])
  }

  static func payload(of frame: [UInt8], job: Int64, codec: FrameCodec = FrameCodec(cluster: 0)) throws
    -> [UInt8]
  {
    guard let payload = codec.decode(frame, position: UInt64(clamping: job)) else {
      throw SQLiteDatabase.Failure.damage("a record of job number \(job) is unreadable")
    }
    return payload
  }

  /// Adds the needs of the jobs that the core doesn't know.
  func complete(_ needs: FileNeeds) throws(Refusal) -> FileNeeds {
    var result = needs
    result.unknown = []
    // Another master may know these jobs, so their files stay.
    guard isComplete else {
      result.recent += needs.unknown
      return result
    }
    let oldestKept = WallTime.machine.microseconds - needs.keptFor.microseconds
    for id in needs.unknown {
      let lastUse = try read {
        try $0.integer("SELECT last_use FROM jobs WHERE head = 0 AND file_id = ?", [.text(id.text)])
      }
      if lastUse == 0 { result.unknown.append(id) } else if lastUse > oldestKept { result.recent.append(id) }
    }
    return result
  }

  // MARK: Writing

  /// Adds or replaces jobs. `history` falls back to this archive, so a retried job keeps its earlier results.
  func store(_ rows: [ArchiveRow], history: FileHistory) throws {
    let codec = FrameCodec(cluster: 0)
    // The results are read first, because a read can need the writer's lock.
    var statements = StatementSpool(folder: file.folder)
    for row in rows {
      let position = UInt64(row.job.number.rawValue)
      let number = Value(position)
      // An addition has a row of its own if it has returned from the archive, or if its move was called off.
      for part in row.job.movedParts.dropFirst() {
        try statements.add(Self.deleteJob, [Value(part.job.number.rawValue)])
      }
      try Self.describe(row, summary: Self.summary(of: row, history: history)) { try statements.add($0, $1) }
      let record = try codec.encode(encodeArchivedJob(row.job), position: position)
      try statements.add("INSERT INTO records VALUES(?, ?)", [number], blobs: [record])
      for range in row.tasks {
        for first in stride(from: range.first.rawValue, to: range.end.rawValue, by: Self.blockTasks) {
          let next = min(first + UInt64(Self.blockTasks), range.end.rawValue)
          try history.readBatches(of: first..<next) { tasks, ends in
            let hasFiles = ends.contains { $0.detail?.outputs.files.isEmpty == false }
            let short = try codec.encode(encodeResults(ends.map { $0.withoutFiles }), position: position)
            let whole = hasFiles ? try codec.encode(encodeResults(ends), position: position) : []
            let keys = [Value(tasks.upperBound), Value(tasks.lowerBound), number]
            try statements.add("REPLACE INTO results VALUES(?, ?, ?, ?, ?)", keys, blobs: [short, whole])
          }
        }
      }
      try statements.add(Self.measureJob, [number])
    }
    let limits = Dictionary(rows.map { ($0.progress.user, $0.ownerBytesMax) }) { first, _ in first }
    let storedJobs = Set(rows.map { Int64($0.job.number.rawValue) })
    try write { database in
      try statements.run(in: database)
      for (user, limit) in limits where limit < .max {
        try Self.removeOldestJobs(of: user, beyond: limit, sparing: storedJobs, in: database)
      }
    }
  }

  /// Passes the statements for the rows that find and list a job to `run`. They replace all rows of the job.
  static func describe(_ row: ArchiveRow, summary: [UInt8] = [], run: (String, [Value]) throws -> Void) throws
  {
    var job = row.progress
    if !row.job.parts[0].job.spec.files.isDeleted { job.keptUntil = job.ended }
    let number: Value = Value(row.job.number.rawValue)
    let progress: [UInt8] = try Reeve_Api_V1_Job(job).serializedBytes()
    // A search for the unsuccessful tasks of a job must find skipped ones, too.
    let state = row.job.isAddition && job.counts[.skipped] > 0 ? "cancelled" : job.shown
    let last = row.job.parts[row.job.parts.count - 1]
    let place =
      row.job.isAddition
      ? [Value(row.job.head.rawValue), Value(last.nextTask.rawValue), Value(last.nextPosition)]
      : [Value(0), Value(0), Value(0)]
    let texts = "\(job.name)\(state)\(job.ended.microseconds)\(Int64(clamping: job.reasons.rawValue))"
    let columns: [Value] = [
      number, .text(job.user), .text(job.id.text), .text(job.name), .text(state),
      .integer(job.submitted.microseconds), .integer(job.ended.microseconds), Value(job.reasons.rawValue),
      .text(row.fileID.text), .integer(row.lastUse.microseconds), .blob(progress),
      .integer(checksum(progress + texts.utf8)), .integer(checksum(summary)), .blob(summary),
    ]
    try run(
      "REPLACE INTO jobs VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 1, ?, 0, ?, ?, ?, ?, ?, ?)",
      columns + place
    )
    for name in row.names { try run("REPLACE INTO names VALUES(?, ?)", [number, .text(name)]) }
  }

  static let measureJob = """
    UPDATE jobs SET bytes = \(rowBytes) + length(progress) + coalesce(length(summary), 0)
      + (SELECT length(frame) FROM records WHERE job = ?1)
      + (SELECT coalesce(sum(3 * length(name)), 0) FROM names WHERE job = ?1)
      + (SELECT coalesce(sum(\(rowBytes) + length(frame) + coalesce(length(frame_with_files), 0)), 0)
        FROM results WHERE job = ?1) WHERE number = ?1
    """

  /// Lets jobs expire early, so that a user's history neither fills the disk nor blocks new jobs.
  private static func removeOldestJobs(
    of user: String,
    beyond limit: Int64,
    sparing spared: Set<Int64>,
    in database: SQLiteDatabase
  ) throws {
    var excess = try database.integer("SELECT sum(bytes) FROM jobs WHERE user = ?", [.text(user)]) - limit
    guard excess > 0 else { return }
    let oldest = try database.rows(
      "SELECT number, bytes FROM jobs WHERE user = ? AND is_current ORDER BY last_use LIMIT ?",
      [.text(user), Value(Int(excess) / rowBytes + 1 + spared.count)]
    ) { (number: $0.integer(0), bytes: $0.integer(1)) }
    for job in oldest where excess > 0 && !spared.contains(job.number) {
      try database.run(deleteJob, [.integer(job.number)])
      excess -= job.bytes
    }
  }

  /// Keeps a durable entry for the next write, if it forgets a job or brings one back.
  func enqueue(_ entry: JournalEntry) {
    switch entry {
    case .jobsForgotten(let numbers):
      unwritten.withLock { $0 += numbers.map { (job: $0, isForgotten: true) } }
    case .jobUnarchived(let job):
      unwritten.withLock { $0 += job.rowNumbers.map { (job: $0, isForgotten: false) } }
    default: break
    }
  }

  /// Repeats the leader's writes for an entry. `state` is the state before the entry.
  func replay(_ entry: JournalEntry, on state: ClusterState, history: FileHistory) throws {
    switch entry {
    case .jobsArchived(let numbers): try store(numbers.map { state.archiveRow(of: $0) }, history: history)
    case .termBegan: try reconcile(with: state)
    case .jobsForgotten:
      enqueue(entry)
      try flush()
    default: break
    }
  }

  var hasUnwritten: Bool { unwritten.withLock { !$0.isEmpty } }

  /// Writes all entries that are waiting. Don't call it on `queue`.
  func flush() throws { try queue.sync { try write { _ in } } }

  /// Marks the jobs that are in the core, and removes those that a restore has lost.
  func reconcile(with state: ClusterState) throws(Refusal) {
    try write { database in
      try database.run("DELETE FROM jobs WHERE number >= ?", [Value(state.jobs.next.rawValue)])
      try database.run("UPDATE jobs SET is_current = 1 WHERE NOT is_current")
      let last = try database.integer("SELECT max(number) FROM jobs")
      for job in state.jobs.jobs {
        guard job.number.rawValue <= last else { break }
        try database.run(Self.markReturned, [Value(job.number.rawValue)])
      }
    }
  }

  static let markReturned = "UPDATE jobs SET is_current = 0 WHERE number = ?"
  private static let deleteJob = "DELETE FROM jobs WHERE number = ?1 OR head > 0 AND head = ?1"

  /// Removes the jobs whose last use is longer ago than `time`.
  func expire(after time: TimeSpan) throws(Refusal) {
    let cutoff = WallTime.machine.microseconds - time.microseconds
    // Each kind has its own index.
    for kind in ["head > 0", "head = 0"] {
      // Small transactions need little free space.
      let oldest = "SELECT number FROM jobs WHERE \(kind) AND last_use < ? AND is_current LIMIT 1000"
      var count: Int64 = 0
      repeat {
        try write { database in
          try database.run("DELETE FROM jobs WHERE number IN (\(oldest))", [.integer(cutoff)])
          count = try database.integer("SELECT changes()")
        }
      } while count > 0
    }
  }

  /// Adds the jobs of another archive. A job that was used later here stays as it is.
  /// - Parameters:
  ///   - path: The other archive.
  ///   - isLatest: Whether it is the leader's. If that is complete, it replaces all jobs.
  /// - Throws: If the other archive has an unknown version, or this one can't be written.
  func merge(_ path: String, isLatest: Bool) throws {
    try ArchiveMigration(of: path)?.run()
    try file.write { try $0.run("ATTACH ? AS other", [.text(path)]) }
    defer { try? file.write { try $0.run("DETACH other") } }
    try write { database in
      if try database.integer("SELECT is_complete FROM other.status") == 1 {
        try database.run(Self.completion)
        if isLatest { try database.run("DELETE FROM main.jobs") }
      } else if isLatest, try database.integer("SELECT is_complete FROM main.status") == 1 {
        return
      } else {
        try database.run("DELETE FROM other.jobs WHERE number <= (SELECT outdated FROM other.status)")
      }
      try database.run(
        script: """
          DELETE FROM main.jobs AS own WHERE last_use <= (SELECT last_use FROM other.jobs WHERE number = own.number);
          INSERT OR IGNORE INTO main.jobs SELECT * FROM other.jobs;
          INSERT OR IGNORE INTO main.records SELECT * FROM other.records;
          INSERT OR IGNORE INTO main.names SELECT * FROM other.names;
          INSERT OR IGNORE INTO main.results SELECT * FROM other.results WHERE job NOT IN (SELECT job FROM main.results)
          """
      )
    }
  }

  /// Runs `body` in one transaction, after the entries that are waiting.
  func write(_ body: (SQLiteDatabase) throws -> Void) throws(Refusal) {
    defer { lastBlock.withLock { $0 = (0..<0, [], false) } }
    try file.write { database in
      let changes = unwritten.withLock { $0 }
      try database.transaction {
        for (job, isForgotten) in changes {
          try database.run(
            isForgotten ? Self.deleteJob : Self.markReturned,
            [Value(job.rawValue)]
          )
        }
        try body(database)
      }
      unwritten.withLock { $0.removeFirst(changes.count) }
    }
  }
}

func encodeResults(_ ends: [TaskEnd]) throws -> [UInt8] {
  try encodeGroup(ends.isEmpty ? [] : [.ended(ends)], at: .none)
}

func decodeResults(_ payload: [UInt8]) throws -> [TaskEnd] {
  if case .ended(let ends)? = try decodeGroup(payload).entries.first { ends } else { [] }
}
