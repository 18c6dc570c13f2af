import ReeveAPI
import ReeveCore
import ReeveModel
import ReeveReplication
import SwiftProtobuf

// A summary caches the records of a small job, because its definition takes much longer to decode.
extension JobArchive {
  /// With more tasks, the definition costs less than they do.
  private static let summaryTasksMax = 100
  /// With this size, a batch fits into one response.
  private static let summaryBytesMax = 8 << 10
  private static let summaryBatch = 400

  /// Empty: the job is too large, or has several rows.
  static func summary(of row: ArchiveRow, history: FileHistory) throws -> [UInt8] {
    guard row.progress.counts.total <= summaryTasksMax, !row.job.isAddition,
      row.job.parts[0].archivedAdditions.isEmpty
    else { return [] }
    var query = SpanQuery()
    var message = Reeve_Api_V1_StreamRecordsResponse()
    query.since = WallTime.none
    let page = ArchivedSpans(row.job).page(for: query)
    message.records = try .init(page.spans, history: history)
    let bytes: [UInt8] = try message.serializedBytes()
    return page.next == nil && bytes.count <= summaryBytesMax ? bytes : []
  }

  /// The lowest number of the jobs that may have ended at a time or later. `nil`: none has.
  func firstJob(endedSince time: WallTime) throws(Refusal) -> JobNumber? {
    let sql = "SELECT min(number) FROM jobs INDEXED BY jobs_last_use WHERE head = 0 AND last_use >= ?"
    let number = try read { try $0.integer(sql, [Value(time.microseconds)]) }
    return number > 0 ? JobNumber(.init(clamping: number)) : nil
  }

  /// The matching jobs among a batch from `query.job` on. This includes jobs that are back in the core.
  /// - Returns: the jobs with their intact summaries, and the start of the next batch.
  func summaries(for query: SpanQuery) throws(Refusal) -> (jobs: [(JobNumber, [UInt8]?)], next: JobNumber?) {
    let forgotten = forgotten
    let sql = """
      SELECT number, user, name, submitted, ended, summary, summary_checksum FROM jobs INDEXED BY jobs_whole
      WHERE head = 0 AND number >= ?1 AND +number > (SELECT iif(is_complete = 1, 0, outdated) FROM status)
        AND (?2 = '' OR ?2 = user) AND (?3 = '' OR ?3 = name COLLATE NOCASE) AND +submitted < ?4 AND ended >= ?5
      ORDER BY number LIMIT \(Self.summaryBatch)
      """
    let values: [Value] = [
      Value(query.job.rawValue), .text(query.users.count == 1 ? query.users.joined() : ""),
      .text(query.names.count == 1 && query.names.joined().allSatisfy(\.isASCII) ? query.names.joined() : ""),
      Value(query.until.microseconds),
      Value(query.since?.microseconds ?? 0),
    ]
    return try read { database in
      var jobs: [(JobNumber, [UInt8]?)] = []
      let numbers: [Int64] = try database.rows(sql, values) { row in
        let number = row.integer(0)
        let submitted = WallTime(microseconds: row.integer(3))
        let ended = WallTime(microseconds: row.integer(4))
        if !forgotten.contains(number),
          query.admits(user: row.text(1), name: row.text(2), submitted: submitted, ended: ended)
        {
          let bytes = row.blob(5)
          jobs.append(
            (
              JobNumber(.init(clamping: number)),
              !bytes.isEmpty && Self.checksum(bytes) == row.integer(6) ? bytes : nil
            )
          )
        }
        return number
      }
      return (
        jobs,
        numbers.count < Self.summaryBatch ? nil : numbers.last.map { JobNumber(.init(clamping: $0 + 1)) }
      )
    }
  }
}
