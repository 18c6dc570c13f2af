import ReeveAPI
import ReeveCore
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension JobArchive {
  /// Whether an archived job can have one of these states. Empty: any state.
  static func hasJobs(in states: Set<String>) -> Bool {
    states.isEmpty || !states.isSubset(of: ["pending", "running"])
  }

  /// The warnings for a list of archived jobs.
  var listWarnings: [String] {
    isComplete ? [] : ["the leader's archive is incomplete, so finished jobs may be missing from this list"]
  }

  /// Returns up to `filter.limit` jobs, the newest first.
  /// - Parameters:
  ///   - filter: Its `job` and `state` are ignored.
  ///   - states: States as users see them. Empty: all.
  ///   - text: A part of the ID or name. The case of ASCII letters is ignored.
  ///   - first: The lowest job number.
  /// - Returns: Jobs with their end as `filesExpireTime`, unless their files were deleted.
  /// - Throws: If the archive can't be read.
  func search(_ filter: Query.JobFilter, states: Set<String>, text: String, from first: UInt64)
    throws(Refusal) -> [ListedJob]
  {
    guard Self.hasJobs(in: states) else { return [] }
    let forgotten = forgotten.map { " \($0) " }.joined()
    return try read { database in
      // Numbers follow the order of submission, so a period is a range of numbers.
      let since = Value(filter.period.lowerBound.microseconds)
      let until = Value(filter.period.upperBound.microseconds)
      let oldest = try database.integer(
        "SELECT number FROM jobs WHERE head = 0 AND submitted >= ? ORDER BY submitted, number LIMIT 1",
        [since]
      )
      let newest = try database.integer(
        "SELECT number FROM jobs WHERE head = 0 AND submitted < ? ORDER BY submitted DESC, number DESC LIMIT 1",
        [until]
      )
      guard oldest > 0, newest > 0 else { return [] }
      // Without a period, no job is left out because the clock was set back.
      let low = max(first, filter.period.lowerBound.microseconds == .min ? 0 : UInt64(oldest))
      let high = min(
        filter.before &- 1,
        filter.period.upperBound.microseconds == .max ? UInt64.max : UInt64(newest)
      )
      // The search for recent jobs reads all of them, but a first page mostly needs none.
      let lastArchived = try database.integer(
        "SELECT max(number) FROM jobs INDEXED BY jobs_whole WHERE head = 0"
      )
      guard low <= lastArchived else { return [] }
      let index = filter.user == nil ? "jobs_whole" : "jobs_user"
      var sql =
        "SELECT \(Self.checkedColumns) FROM jobs INDEXED BY \(index) WHERE head = 0 AND number BETWEEN ?1 AND ?2"
      var values = [Value(low), Value(high)]
      func require(_ condition: String, _ arguments: Value...) {
        sql += " AND \(condition)"
        values += arguments
      }
      if !filter.all {
        let cutoff = Value(WallTime.machine.microseconds - MasterCore.Settings().recent.microseconds)
        let used =
          "SELECT number FROM jobs INDEXED BY jobs_last_use WHERE head = 0 AND last_use >= ? AND number BETWEEN ?1 AND ?2"
        require("number IN (\(used)) AND ended >= ?", cutoff, cutoff)
      }
      if !forgotten.isEmpty { require("NOT instr(?, ' ' || number || ' ')", .text(forgotten)) }
      require("+number > (SELECT iif(is_complete = 1, 0, outdated) FROM status)")
      if let user = filter.user { require("user = ?", .text(user)) }
      if !states.isEmpty { require("instr(?, state)", .text(states.joined(separator: " "))) }
      if !filter.reasons.isEmpty { require("reasons & ?", Value(filter.reasons.rawValue)) }
      if !text.isEmpty {
        require("(instr(lower(id), lower(?)) OR instr(lower(name), lower(?)))", .text(text), .text(text))
      }
      if let label = filter.label {
        // A message contains the encoding of each of its labels.
        let message = Reeve_Api_V1_Job.with { $0.labels = [label.name: label.value] }
        require("instr(progress, ?)", .blob(try message.serializedBytes()))
      }
      require("is_current AND submitted >= ? AND submitted < ?", since, until)
      return try database.rows(sql + " ORDER BY number DESC LIMIT ?", values + [Value(filter.limit)]) { row in
        let bytes = try Self.progress(in: row)
        return ListedJob(
          number: UInt64(clamping: row.integer(0)),
          message: try Reeve_Api_V1_Job(serializedBytes: bytes),
          bytes: bytes.count
        )
      }
    }
  }
}
