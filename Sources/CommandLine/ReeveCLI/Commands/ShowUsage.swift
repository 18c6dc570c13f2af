import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ShowUsage: Command {
  static let configuration = CommandConfiguration(
    commandName: "usage",
    abstract: "Show requested, used and wasted resources",
    discussion: """
      Examples:
        reeve usage                             Each user in the last 30 days
        reeve usage --by label=team --since 7d  Each team in the last week
        reeve usage nightly                     Compare a job's requests and use

      Failed, lost and preempted attempts are wasted. A period consists of whole days in UTC.
      """
  )

  @Argument(help: ArgumentHelp("Show the steps of this job instead", valueName: "job"))
  var job: Selector?

  @Option(help: ArgumentHelp("List of user, role, label or label=NAME (default: user)", valueName: "groups"))
  var by: String?

  @Option(
    help: ArgumentHelp("Start, such as 7d or 2026-11-01 (default: 30 days before the end)", valueName: "time")
  )
  var since: String?

  @Option(help: ArgumentHelp("End, such as 2026-12-01 for all of November (default: now)", valueName: "time"))
  var until: String?

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard let job else {
      let request = try makeRequest()
      let report = try await connection.with { try await $0.usage(request) }
      return show(report.rows.map { UsageRow($0, in: report) }, summary: report.summary)
    }
    try job.checkWholeJob("usage")
    guard by == nil, since == nil, until == nil else {
      throw UsageError("--by, --since and --until don't apply to one job", hint: "leave them or the job out")
    }
    let usage = try await connection.with { try await $0.usage(of: job.jobID($0).text) }
    return show(usage.steps.map { StepUsageRow($0) }, summary: usage.total.summary)
  }

  private func show<R: Row>(_ rows: [R], summary: String) -> Int32 {
    if list.format == .table || list.format == .wide { StandardOutput.write(summary + "\n\n") }
    let output = ListOutput<R>(list.format)
    output.page(rows)
    output.end()
    return ExitStatus.done
  }

  private func makeRequest() throws -> Reeve_Api_V1_GetUsageRequest {
    var request = Reeve_Api_V1_GetUsageRequest()
    request.groups = (by ?? "user").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    _ = try UsageReport.Grouping(request.groups, field: "--by")
    if let since { request.startTime.seconds = try Self.seconds(since, field: "--since") }
    if let until { request.endTime.seconds = try Self.seconds(until, field: "--until") }
    if let since, try request.startTime.seconds >= Self.seconds(until ?? "now", field: "--until") {
      throw UsageError(
        "--since \(since.quoted) isn't before the end of the period",
        hint: "choose an earlier time"
      )
    }
    return request
  }

  /// A date means a day in UTC. Otherwise the reports of two months would share a day.
  private static func seconds(_ text: String, field: String) throws(Refusal) -> Int64 {
    if text.lowercased() == "today" { return try seconds("now", field: field) / 86_400 * 86_400 }
    if let day = try? PastTime.parse(text + "T00:00Z", field: field) { return day.microseconds / 1_000_000 }
    return try PastTime.parse(text, field: field).microseconds / 1_000_000
  }
}
