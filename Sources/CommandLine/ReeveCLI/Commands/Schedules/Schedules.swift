import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Schedules: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schedules",
    abstract: "Submit jobs at recurring times",
    discussion: """
      Examples:
        reeve schedules set nightly --cron '0 2 * * *' -f job.yaml  Run a job each night
        reeve schedules show nightly                                See its runs
      """,
    subcommands: [
      ListSchedules.self, SetSchedule.self, ShowSchedule.self, PauseSchedule.self, ResumeSchedule.self,
      RunSchedule.self, RemoveSchedule.self,
    ],
    defaultSubcommand: ListSchedules.self
  )
}

struct ListSchedules: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List schedules with their next and last runs"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let output = ListOutput<ScheduleRow>(list.format)
    try await connection.with { client in
      var request = Reeve_Api_V1_ListSchedulesRequest()
      repeat {
        let page = try await client.call { [request] in
          try await $0.jobs.listSchedules(request, options: $0.options)
        }
        output.page(page.schedules.map { ScheduleRow($0) })
        request.pageToken = page.nextPageToken
      } while !request.pageToken.isEmpty
    }
    output.end()
    return ExitStatus.done
  }
}

/// The arguments of a command for one schedule.
struct ScheduleTarget: ParsableArguments {
  @Argument(help: "Name of the schedule")
  var name: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func call<Response: Sendable>(
    _ method:
      @escaping @Sendable (ClusterClient.Services, Reeve_Api_V1_ScheduleRequest) async throws -> Response
  ) async throws -> Response {
    let request = Reeve_Api_V1_ScheduleRequest.with { $0.name = name }
    return try await connection.change(fields: ["name": ""]) { try await method($0, request) }
  }
}

extension JSONOption {
  func report(_ schedule: Reeve_Api_V1_Schedule, _ verb: String) {
    let next = schedule.nextTimes.first.map { "next run at \($0) (\(schedule.timeZone))" }
    let line = "schedule \(schedule.name) \(verb): \(next ?? "no runs while it is paused")"
    report(ScheduleRow(schedule).fields, line: line)
  }
}

struct ShowSchedule: Command {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Show a schedule and its runs"
  )

  @OptionGroup var target: ScheduleTarget

  @concurrent func perform() async throws -> Int32 {
    let schedule = try await target.call { try await $0.jobs.getSchedule($1, options: $0.options) }
    target.output.report(ScheduleRow(schedule).fields, line: String(ScheduleRow(schedule).page.dropLast()))
    return ExitStatus.done
  }
}

struct PauseSchedule: Command {
  static let configuration = CommandConfiguration(
    commandName: "pause",
    abstract: "Skip the runs of a schedule"
  )

  @OptionGroup var target: ScheduleTarget

  @concurrent func perform() async throws -> Int32 {
    let schedule = try await target.call { try await $0.jobs.pauseSchedule($1, options: $0.options) }
    target.output.report(schedule, "paused")
    return ExitStatus.done
  }
}

struct ResumeSchedule: Command {
  static let configuration = CommandConfiguration(
    commandName: "resume",
    abstract: "Continue a paused schedule"
  )

  @OptionGroup var target: ScheduleTarget

  @concurrent func perform() async throws -> Int32 {
    let schedule = try await target.call { try await $0.jobs.resumeSchedule($1, options: $0.options) }
    target.output.report(schedule, "resumed")
    return ExitStatus.done
  }
}

struct RunSchedule: Command {
  static let configuration = CommandConfiguration(commandName: "run", abstract: "Submit a schedule's job now")

  @OptionGroup var target: ScheduleTarget

  @concurrent func perform() async throws -> Int32 {
    let job = try await target.call { try await $0.jobs.runSchedule($1, options: $0.options) }
    target.output.report([Field("id", .text(job.jobID))], line: "submitted job \(job.jobID)")
    return ExitStatus.done
  }
}

struct RemoveSchedule: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a schedule, but not its jobs"
  )

  @OptionGroup var target: ScheduleTarget

  @concurrent func perform() async throws -> Int32 {
    _ = try await target.call { try await $0.jobs.deleteSchedule($1, options: $0.options) }
    target.output.report([Field("name", .text(target.name))], line: "schedule \(target.name) removed")
    return ExitStatus.done
  }
}
