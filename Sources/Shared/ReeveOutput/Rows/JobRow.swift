package import ReeveModel

/// A job in `reeve ps` and `reeve show`.
package struct JobRow: Row {
  package let job: JobProgress

  package init(_ job: JobProgress) { self.job = job }

  package var selector: String { job.id.text }
  package var state: String { job.shown }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    let end = ExitReport(job)
    let reason = job.counts.total == 1 && job.ended != .none ? Value.word(job.reason.code) : .null
    return [
      Field("id", .text(job.id.text)),
      Field("name", .text(job.name)),
      Field("user", .text(job.user)),
      Field("labels", .variables(job.labels)),
      Field("state", .text(job.shown)),
      Field("submitted", .time(job.submitted)),
      Field("ended", .time(job.ended)),
    ] + job.counts.fields + [
      Field("open", .flag(job.isOpen)),
      Field("reason", reason),
      Field("exitCode", end.codeValue),
      Field("signal", end.signalValue),
      Field("skipped", .integer(job.skipped)),
      Field("keptUntil", .time(job.keptUntil)),
      Field("dependencyFailed", .integer(job.dependencyFailures)),
      Field("nodeLocalStarts", .integer(job.locality.nodeLocal)),
      Field("rackLocalStarts", .integer(job.locality.rackLocal)),
      Field("remoteStarts", .integer(job.locality.remote)),
      Field("remoteBytes", .integer(job.locality.remoteBytes)),
      Field("powerCutTasks", job.hitByPowerCut > 0 ? .integer(job.hitByPowerCut) : .null),
    ]
  }

  package static var columns: [Table.Column] {
    ["JOB", "NAME", "STATE"].map { Table.Column($0) }
      + ["DONE", "FAILED", "AGE", "TIME"].map { Table.Column($0, isNumber: true) }
  }

  package static var wideColumns: [Table.Column] {
    ["PENDING", "RUNNING", "CANCELLED", "SKIPPED"].map { Table.Column($0, isNumber: true) }
      + ["USER", "SUBMITTED", "ENDED", "LABELS"].map { Table.Column($0) }
  }

  package func cells(at now: WallTime) -> [String] {
    [
      job.id.text, Cell.word(job.name), job.shown, "\(job.counts[.succeeded])/\(job.counts.total)",
      "\(job.ownFailures)", Cell.length(from: job.submitted, to: .none, now: now),
      Cell.length(from: job.submitted, to: job.ended, now: now),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      "\(job.counts.pending)", "\(job.counts.running)", "\(job.counts[.cancelled])", "\(job.skipped)",
      job.user,
      Cell.time(job.submitted), Cell.time(job.ended), Cell.words(job.labels.map { "\($0.name)=\($0.value)" }),
    ]
  }
}

extension ExitReport {
  var codeValue: Value { code.map { .integer(Int($0)) } ?? .null }
  var signalValue: Value { signal.map { .integer(Int($0)) } ?? .null }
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

extension TaskCounts {
  /// The counts by the states that users see, followed by the internal states.
  var fields: [Field] {
    [
      Field("tasks", .integer(total)),
      Field("pending", .integer(pending)),
      Field("running", .integer(running)),
      Field("completed", .integer(self[.succeeded])),
      Field("failed", .integer(self[.failed])),
      Field("cancelled", .integer(shownCancelled)),
      Field("blocked", .integer(self[.blocked])),
      Field("queued", .integer(self[.queued])),
      Field("assigned", .integer(self[.assigned])),
    ]
  }
}
