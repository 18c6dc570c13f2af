import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct SetSchedule: Command {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Create a schedule, or replace its times and its job",
    usage: """
      reeve schedules set <schedule> --cron <line> [options] -- <command> [<argument>...]
      reeve schedules set <schedule> --cron <line> [options] <script> [<argument>...]
      reeve schedules set <schedule> --cron <line> [options] -f <file>
      """,
    discussion: """
      Examples:
        reeve schedules set nightly --cron '0 2 * * *' --zone Europe/Berlin -f job.yaml
        reeve schedules set report --cron @daily -- ./report.sh %{planned_date}

      Describe the job as for `reeve submit`. Job files, scripts and uploads are read now, and not for \
      each run. With --dry-run, you see the next times.

      An existing schedule keeps its --zone, --overlap and --catch-up, unless you name them.
      """
  )

  enum Overlap: String, CaseIterable, ExpressibleByArgument { case skip, queue, replace }

  @Argument(help: "Name of the schedule")
  var schedule: String

  @Option(
    help: ArgumentHelp("Minute, hour, day, month and day of the week, as in a crontab", valueName: "line")
  )
  var cron: String

  @Option(help: "Time zone, such as Europe/Berlin (default: UTC)")
  var zone: String?

  @Option(help: ArgumentHelp("Action if the last run hasn't ended (default: skip)", valueName: "action"))
  var overlap: Overlap?

  @Option(
    help: ArgumentHelp("Longest delay of a run after an outage (default: unlimited)", valueName: "time")
  )
  var catchUp: String?

  @OptionGroup var options: SubmitOptions

  @Argument(help: "A script with its arguments", completion: .file())
  var script: [String] = []

  @Argument(parsing: .postTerminator, help: "A command after --, with its arguments")
  var command: [String] = []

  @concurrent func perform() async throws -> Int32 {
    let unsuitable: [(String, Bool)] = [
      ("--wait", options.wait), ("--quiet", options.quiet), ("--job", options.opening.job != nil),
      ("--open", options.opening.open), ("--resume", options.resuming.resume != nil),
    ]
    for (option, isGiven) in unsuitable where isGiven { throw UsageError.conflict(option, "a schedule") }
    if zone == "" { throw UsageError("--zone is empty", hint: "use a name such as Europe/Berlin") }
    var submit = Submit()
    submit.options = options
    submit.options.task.environment.append("\(JobSchedule.variable.name)=\(JobSchedule.variable.value)")
    submit.words = script.isEmpty && !command.isEmpty ? ["--"] + command : script + command
    if options.file == nil, script.isEmpty { submit.options.task.name = options.task.name ?? schedule }
    let (job, upload) = try await readJob(of: submit)
    let request = try request(for: job)
    if !options.output.json { (job.optionWarnings() + job.valueWarnings + job.plannedTimeWarnings).report() }
    let result = try await options.connection.with { client in
      if !options.dryRun { try await upload?.send(client, isQuiet: options.output.json) }
      let fields = ["name": "", "cron": "--cron", "time_zone": "--zone", "catch_up": "--catch-up"]
      return try await client.change(fields: fields) {
        try await $0.jobs.setSchedule(request, options: $0.options)
      }
    }
    if options.dryRun {
      options.output.report(ScheduleRow(result).fields, line: result.nextTimes.joined(separator: "\n"))
    } else {
      options.output.report(result, "set")
    }
    return ExitStatus.done
  }

  private func readJob(of submit: Submit) async throws -> (job: JobSpec, upload: Upload?) {
    do { return try await submit.readJob() } catch var error as UsageError {
      let words = "reeve schedules set \(schedule.shellWord) --cron \(cron.shellWord)"
      error.hint = error.hint.replacing("reeve submit", with: words)
      throw error
    }
  }

  private func request(for job: JobSpec) throws -> Reeve_Api_V1_SetScheduleRequest {
    var job = job
    if !script.isEmpty { job.escapeUnknownPlaceholders() }
    // The message would lose some of the settings that a schedule rejects.
    try JobSchedule(name: schedule, cron: CronLine(cron), zone: "", job: job).validateJob()
    var request = Reeve_Api_V1_SetScheduleRequest()
    request.name = schedule
    request.cron = cron
    request.timeZone = zone ?? ""
    request.job.spec = try Reeve_Api_V1_GetJobSpecResponse([job], forOwner: true).spec
    if let overlap { request.overlap = overlap == .skip ? .skip : overlap == .queue ? .queue : .replace }
    if let catchUp {
      let span = try catchUp == "unlimited" ? TimeSpan.zero : Quantity.duration(catchUp, field: "--catch-up")
      if catchUp != "unlimited" { try CredentialRecord.validate(lifetime: span, field: "--catch-up") }
      request.catchUp = Google_Protobuf_Duration(span)
    }
    if options.dryRun { request.previewTime = Google_Protobuf_Timestamp(WallTime.machine) }
    return request
  }
}
