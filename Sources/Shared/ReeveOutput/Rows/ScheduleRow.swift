package import ReeveAPI
package import ReeveModel

/// A line of `reeve schedules list`, and the page of `reeve schedules show`.
package struct ScheduleRow: Row {
  private let schedule: Reeve_Api_V1_Schedule

  package init(_ schedule: Reeve_Api_V1_Schedule) { self.schedule = schedule }

  package var selector: String { schedule.name }
  package var state: String { schedule.paused ? "paused" : "active" }
  package static var stateColumn: Int { 1 }

  private var settings: [Field] {
    [
      Field("name", .text(selector)), Field("user", .text(schedule.user)), Field("state", .text(state)),
      Field("cron", .text(schedule.cron)), Field("zone", .text(schedule.timeZone)),
      Field("overlap", .text("\(schedule.overlap)")),
      Field("catchUp", .word(schedule.hasCatchUp ? Quantity.text(schedule.catchUp.span) : "")),
    ]
  }

  package var fields: [Field] {
    let runs: [Value] = schedule.runs.map { .object($0.fields) }
    return settings + [Field("next", .strings(schedule.nextTimes)), Field("runs", .list(runs))]
  }

  package static var columns: [Table.Column] {
    ["NAME", "STATE", "CRON", "ZONE", "NEXT", "LAST", "RESULT", "JOB"].map { Table.Column($0) }
  }
  package static var wideColumns: [Table.Column] { ["OVERLAP", "REASON"].map { Table.Column($0) } }

  package func cells(at now: WallTime) -> [String] {
    let last = schedule.runs.first
    let times: [String?] = [schedule.nextTimes.first, last?.planned, last?.resultCell, last?.jobID]
    return [selector, state, schedule.cron, schedule.timeZone] + times.map { Cell.word($0 ?? "") }
  }

  package func wideCells(at now: WallTime) -> [String] {
    ["\(schedule.overlap)", Cell.word(schedule.runs.first?.reason ?? "")]
  }

  private var notify: Field {
    let rule = schedule.spec.notify
    var text: String = rule.events.map { $0.shown }.joined(separator: ", ")
    if !rule.recipients.isEmpty { text += " to " + rule.recipients.joined(separator: ", ") }
    if !rule.channel.isEmpty { text += " (channel \(rule.channel))" }
    return Field("notify", .text(text))
  }

  package var page: String {
    let tasks = schedule.spec.tasks
    let command: [String] = tasks.count == 1 ? tasks[0].command : []
    let job =
      command.isEmpty
      ? Field("tasks", .strings(tasks.map { $0.taskID })) : Field("command", .strings(command))
    let sheet = Sheet.text(
      settings + [job, notify, Field("next", .text(schedule.nextTimes.joined(separator: "\n")))]
    )
    var table = Table(["PLANNED", "RESULT", "JOB", "REASON"].map { Table.Column($0) })
    return schedule.runs.isEmpty ? sheet : sheet + "\n" + table.page(schedule.runs.map { $0.cells })
  }
}

extension Reeve_Api_V1_ScheduleRun {
  fileprivate var result: String {
    switch outcome {
    case .submitted: jobState == .unspecified ? "ended" : "\(jobState)"
    case .missed, .rejected: "failed"
    default: "\(outcome)"
    }
  }

  /// The result, with the cause of a failure that has no job.
  fileprivate var resultCell: String {
    outcome == .missed || outcome == .rejected ? "\(result) (\(outcome))" : result
  }

  fileprivate var fields: [Field] {
    [
      Field("planned", .text(planned)), Field("lastPlanned", .word(lastPlanned)),
      Field("manual", .flag(manual)),
      Field("outcome", .text("\(outcome)")), Field("result", .text(result)), Field("job", .word(jobID)),
      Field("reason", .word(reason)),
    ]
  }

  fileprivate var cells: [String] {
    let notes = [lastPlanned.isEmpty ? "" : "all up to \(lastPlanned)", reason]
    let time: String = manual ? "\(planned) (by hand)" : planned
    return [
      time, resultCell, Cell.word(jobID), Cell.word(notes.filter { !$0.isEmpty }.joined(separator: ": ")),
    ]
  }
}
