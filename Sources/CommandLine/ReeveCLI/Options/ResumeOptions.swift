import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// The options with which a job reuses the results of an earlier one.
struct ResumeOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Reuse the unchanged, completed tasks of this job",
      discussion: "With --dry-run, you see why the other tasks would run.",
      valueName: "job"
    )
  )
  var resume: Selector?

  @Option(help: ArgumentHelp("With --resume, run this task or array again (repeatable)", valueName: "step"))
  var rerun: [String] = []

  func check() throws {
    try resume?.check()
    try resume?.checkWholeJob("submit --resume")
    if resume == nil, !rerun.isEmpty { throw UsageError("--rerun needs --resume", hint: "add --resume JOB") }
  }

  /// `nil`: no job is resumed.
  func message(isDryRun: Bool, _ client: ClusterClient) async throws -> Reeve_Api_V1_ResumeOptions? {
    guard let id = try await resume?.jobID(client) else { return nil }
    return .with {
      $0.jobID = id.text
      $0.rerun = rerun
      $0.dryRun = isDryRun
    }
  }
}

extension Reeve_Api_V1_ResumeReport {
  var fields: [Field] {
    let rows: [Value] = reasons.map {
      .object([Field("task", .text($0.taskID)), Field("reason", .text($0.reason))])
    }
    return [
      Field("reused", .integer(reusedTaskCount)), Field("toRun", .integer(runTaskCount)),
      Field("reasons", .list(rows)), Field("warnings", .strings(warnings)),
      Field("renamedJob", .word(renamedJobID)),
    ]
  }

  var text: String {
    var table = Table([Table.Column("TASK"), Table.Column("REASON")])
    var text = reasons.isEmpty ? "" : table.page(reasons.map { [$0.taskID, $0.reason] })
    if !reasons.isEmpty, reasons.count < runTaskCount {
      text += "and \(Int(runTaskCount) - reasons.count) more\n"
    }
    if !renamedJobID.isEmpty { text += "the earlier job now has the ID \(renamedJobID)\n" }
    return text + "\(reusedTaskCount) reused, \(runTaskCount) to run"
  }

  func reportWarnings() {
    guard reusedTaskCount > 0 || reasons.isEmpty else { return }
    let hint =
      reusedTaskCount > 0 ? "to run a step again, add --rerun STEP" : "--dry-run shows all reasons beforehand"
    for warning in warnings {
      StandardError.notice(
        warning,
        hint: warning == warnings.last ? hint : ""
      )
    }
  }
}
