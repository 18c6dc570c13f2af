import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct Show: Command {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Show the state and the details of a job or a task",
    discussion: """
      Examples:
        reeve show last                Show your newest job
        reeve show nightly.17          Show a task of an array
        reeve show nightly.17 -o wide  Show all fields of the task

      If a job has only one task, the summary shows that task.
      """
  )

  @Argument(
    help: ArgumentHelp(
      "JOB, JOB/TASK, or JOB.17 (of an array)",
      discussion: "`last` is your newest job.",
      valueName: "job[/task]"
    )
  )
  var selector: Selector

  @Flag(help: "Show the time of each step of a task")
  var timeline = false

  enum Format: String, ExpressibleByArgument, CaseIterable { case wide, json }

  @Option(
    name: [.customShort("o"), .customLong("format")],
    help: ArgumentHelp("Print all fields instead of the summary", valueName: "format")
  )
  var format: Format?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  private var isJSON: Bool { output.json || format == .json }
  private var isSummary: Bool { format == nil && !output.json }

  func validate() throws { try selector.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await selector.resolve(client)
      if timeline {
        let steps = Timeline(try await client.task(selector, details: true))
        StandardOutput.write(isJSON ? JSON.line(.object(steps.fields)) + "\n" : steps.text)
        return ExitStatus.done
      }
      let jobs = try await client.wholeJobs([selector]) ?? []
      // People who ask for a job with a single command want to see that command.
      if let job = jobs.first,
        !isSummary || job.taskCounts.total != 1 || job.open || job.frameworkFailure != nil
      {
        try await show(job, client)
      } else {
        let task = try await client.task(selector, details: true)
        let messages = jobs.isEmpty ? [] : try await client.messages(of: task.jobID)
        try await show(task, of: client.job(task.jobID), messages.map { MessageRow($0) }, client)
      }
      return ExitStatus.done
    }
  }

  private func show(_ job: Reeve_Api_V1_Job, _ client: ClusterClient) async throws {
    let messages = try await client.messages(of: job.jobID).map { MessageRow($0) }
    let deliveries = messages.isEmpty ? [] : [Field("messages", .list(messages.map { .object($0.fields) }))]
    let forecast = job.hasEndTime ? [] : await forecastFields(of: job, client)
    let failures = job.taskCounts.ownFailures > 0 ? try await client.failures(of: job.jobID) : .init()
    guard isSummary else {
      let groups = isJSON ? failures.fields : []
      return show(JobRow(job).fields + groups + deliveries + forecast, cancelledBy: job.cancellingUsers)
    }
    let cause = job.frameworkFailure.map { [Field("message", .word("its framework \($0)"))] } ?? []
    let summary = Summary(job, failures: failures).adding(messages)
    StandardOutput.write(summary.adding(belowState: cause + forecast).text)
  }

  private func show(
    _ task: Reeve_Api_V1_Task,
    of job: Reeve_Api_V1_Job,
    _ messages: [MessageRow],
    _ client: ClusterClient
  ) async {
    let forecast = task.state.isTerminal ? [] : await forecastFields(of: job, task: task, client)
    guard !isSummary else {
      let summary = Summary(task, of: job, at: BootClock().now().wall)
      return StandardOutput.write(summary.adding(messages).adding(belowState: forecast).text)
    }
    let fields =
      TaskRow(task, labels: job.labels).fields + [Field("keptUntil", .time(job.filesExpireTime.wall))]
    show(fields + forecast, cancelledBy: [task.details.cancellingUser].filter { !$0.isEmpty })
  }

  private func forecastFields(
    of job: Reeve_Api_V1_Job,
    task: Reeve_Api_V1_Task? = nil,
    _ client: ClusterClient
  ) async
    -> [Field]
  {
    let target = (job: job.jobID, task: task?.taskID ?? "")
    guard var forecast = await client.availableForecasts(of: [target]).first else {
      return [Field("forecast", isJSON ? .null : .word("Not ready. Repeat the command in a few seconds."))]
    }
    if isJSON { return [Field("forecast", .object(forecast.fields))] }
    // After the start, only the end matters.
    if (task?.state.shown ?? job.state.shown) != "pending" { forecast.clearStart() }
    return [Field("forecast", .word(forecast.sentences(at: BootClock().now().wall).joined(separator: "\n")))]
  }

  private func show(_ fields: [Field], cancelledBy users: [String]) {
    if isJSON {
      let extraFields = users.isEmpty ? [] : [Field("cancelledBy", .strings(users))]
      StandardOutput.write(JSON.pretty(.object(fields + extraFields)) + "\n")
    } else {
      let extraFields =
        users.isEmpty ? [] : [Field("note", .text("cancelled by " + users.joined(separator: ", ")))]
      StandardOutput.write(Sheet.text(fields + extraFields))
    }
    StandardOutput.flush()
  }
}
