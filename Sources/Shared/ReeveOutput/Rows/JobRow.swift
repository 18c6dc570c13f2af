package import ReeveAPI
package import ReeveModel

/// A job in `reeve ps` and `reeve show`.
package struct JobRow: Row {
  package let job: Reeve_Api_V1_Job
  private var showsUser = false
  private var isWide = false

  package init(_ job: Reeve_Api_V1_Job) { self.job = job }

  /// The rows of a list. A table names the users, unless all jobs belong to `user`. A wide one always does.
  package static func rows(of jobs: [Reeve_Api_V1_Job], for user: String, _ format: Format) -> [JobRow] {
    let showsUser = format == .table && jobs.contains { $0.user != user }
    return jobs.map {
      var row = JobRow($0)
      row.showsUser = showsUser
      row.isWide = format == .wide
      return row
    }
  }

  package static var optionalColumns: [String] { ["USER", "HOLDS"] }
  package var optionalCells: [String] { [showsUser ? job.user : "", heldText] }

  /// The fullest resource of the running tasks. A wide table has all that they hold.
  private var heldText: String {
    guard job.hasOccupancy else { return "" }
    let amounts = isWide ? job.occupancy.resources.filter { $0.reserved > 0 } : [job.occupancy.fullest]
    return amounts.map(\.text).joined(separator: ", ")
  }

  package var selector: String { job.jobID }
  package var state: String { job.state.shown }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("id", .text(job.jobID)),
      Field("name", .text(job.name)),
      Field("user", .text(job.user)),
      Field("labels", .variables(job.labels)),
      Field("state", .text(job.state.shown)),
      Field("submitted", .time(job.createTime.wall)),
      Field("ended", .time(job.endTime.wall)),
    ] + job.taskCounts.fields + [
      Field("open", .flag(job.open)),
      Field("reason", .word(job.failure.code)),
      Field("exitCode", job.exitCodeValue),
      Field("signal", job.signalValue),
      Field("skipped", .integer(job.taskCounts.skipped)),
      Field("keptUntil", .time(job.filesExpireTime.wall)),
      Field("dependencyFailed", .integer(job.taskCounts.dependencyFailed)),
      Field("nodeLocalStarts", .integer(job.locality.nodeLocalStarts)),
      Field("rackLocalStarts", .integer(job.locality.rackLocalStarts)),
      Field("remoteStarts", .integer(job.locality.remoteStarts)),
      Field("remoteBytes", .integer(job.locality.remoteBytes)),
      Field("powerCutTasks", job.powerCutTaskCount > 0 ? .integer(job.powerCutTaskCount) : .null),
      Field("progress", job.hasProgress ? .object(job.progress.fields) : .null),
      Field("lostOutputRepeats", .integer(job.lostOutputRepeats)),
      Field("changedInputRepeats", .integer(job.changedInputRepeats)),
      Field("requeues", .integer(job.requeues)),
      Field("role", .word(job.role)),
      Field("dataWarnings", .list(job.dataWarnings.map { .text($0) })),
      Field("number", .integer(job.number)),
      Field("comment", .word(job.comment)),
    ]
  }

  package static var columns: [Table.Column] {
    ["JOB", "NAME", "STATE"].map { Table.Column($0) }
      + ["DONE", "FAILED", "AGE", "TIME"].map { Table.Column($0, isNumber: true) }
  }

  package static var wideColumns: [Table.Column] {
    ["PENDING", "RUNNING", "CANCELLED", "SKIPPED"].map { Table.Column($0, isNumber: true) }
      + ["USER", "ROLE", "SUBMITTED", "ENDED", "LABELS"].map { Table.Column($0) }
  }

  package func cells(at now: WallTime) -> [String] {
    [
      job.jobID, Cell.word(job.name), job.state.shown,
      job.hasProgress ? job.progress.text : "\(job.taskCounts.completed)/\(job.taskCounts.total)",
      job.hasProgress ? "\(job.progress.failed)" : "\(job.taskCounts.ownFailures)",
      Cell.length(from: job.createTime.wall, to: .none, now: now),
      Cell.length(from: job.createTime.wall, to: job.endTime.wall, now: now),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      "\(job.taskCounts.pending)", "\(job.taskCounts.running)", "\(job.taskCounts.stopped)",
      "\(job.taskCounts.skipped)",
      job.user, Cell.word(job.role),
      Cell.time(job.createTime.wall), Cell.time(job.endTime.wall),
      Cell.words(job.labels.sortedByKey.map { "\($0.key)=\($0.value)" }),
    ]
  }
}

/// Formats cells that several tables use.
enum Cell {
  static func length(from start: WallTime, to end: WallTime, now: WallTime) -> String {
    if start == .none { return "-" }
    let last = end == .none ? now : end
    return Amounts.span(TimeSpan(microseconds: last.microseconds - start.microseconds))
  }

  static func time(_ time: WallTime) -> String { time == .none ? "-" : Timestamp.text(time) }
  static func words(_ words: [String]) -> String { words.isEmpty ? "-" : words.joined(separator: ",") }
  static func word(_ word: String) -> String { word.isEmpty ? "-" : word }
}

extension Reeve_Api_V1_TaskCounts {
  /// The counts by the states that users see, followed by the internal states.
  var fields: [Field] {
    [
      Field("tasks", .integer(total)),
      Field("pending", .integer(pending)),
      Field("running", .integer(running)),
      Field("completed", .integer(completed)),
      Field("failed", .integer(failed)),
      Field("cancelled", .integer(cancelled)),
      Field("blocked", .integer(blocked)),
      Field("queued", .integer(queued)),
      Field("assigned", .integer(pending - blocked - queued)),
    ]
  }
}

extension Reeve_Api_V1_Job {
  /// Says how many tasks Reeve has repeated, and why. Empty: none.
  package var repeatsText: String {
    let causes = [
      (requeues, "an attempt was interrupted"), (lostOutputRepeats, "an output was lost"),
      (changedInputRepeats, "an input had changed"),
    ]
    return causes.filter { count, _ in count > 0 }
      .map { count, cause in "\(Amounts.count(Int(count), "task")) ran again because \(cause)" }
      .joined(separator: ", and ")
  }
}

extension Reeve_Api_V1_JobProgress {
  var text: String { "\(completed)/\(total) \(unit)" }
  var sentence: String { "\(text), \(running) running, \(failed) failed" }

  fileprivate var fields: [Field] {
    [
      Field("unit", .text(unit)), Field("total", .integer(total)), Field("running", .integer(running)),
      Field("completed", .integer(completed)), Field("failed", .integer(failed)),
    ]
  }
}
