import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct Explain: Command {
  static let configuration = CommandConfiguration(
    commandName: "explain",
    abstract: "Say why a task is waiting, or why it failed",
    discussion: """
      Examples:
        reeve explain last          Explain your newest job
        reeve explain nightly/join  Explain one task of a workflow

      The first line has a code for scripts. For a queued task, you also see how many tasks are ahead of \
      it. A table shows for each rack how many nodes match, how many are large enough, and how many such \
      tasks fit now.
      """
  )

  @Argument(
    help: ArgumentHelp(
      "JOB/TASK, JOB.17 (of an array), or JOB",
      discussion: "JOB selects its first failed or pending task.",
      valueName: "task"
    )
  )
  var selector: Selector

  @Flag(help: "Look for smaller requests that start the task much earlier")
  var advice = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try selector.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await selector.resolve(client)
      let job = try await client.wholeJobs([selector])?.first
      if let job, let failure = job.frameworkFailure {
        explain(failure, ofFrameworkIn: job)
        return ExitStatus.done
      }
      let first = try await client.firstTasks(2, of: selector)
      guard first.count > 1 else {
        try await explain(first[0].taskID, in: first[0].jobID, client)
        return ExitStatus.done
      }
      guard let job else {
        throw try await Self.severalTasks(selector, first: first[0], client)
      }
      try await explain(Self.task(of: job, client), in: job.jobID, client)
      if !output.json {
        StandardError.notice(
          "job \(job.jobID) has \(Amounts.count(Int(job.taskCounts.total) - 1, "other task"))",
          hint: "list all tasks with `reeve ps \(job.jobID)`"
        )
      }
      return ExitStatus.done
    }
  }

  /// The tasks of such a job are only its workers, and may all have completed.
  private func explain(_ failure: String, ofFrameworkIn job: Reeve_Api_V1_Job) {
    let sentence = "Its framework \(failure). See the output of the program that started it."
    let known = [
      Field("task", .text(job.jobID)), Field("state", .text(job.state.shown)), Field("code", .text("ended")),
      Field("sentence", .text(sentence)),
    ]
    // Scripts find the same keys as for a task.
    let fields = ExplanationSheet(.init()).fields.map { field in
      known.first { $0.name == field.name } ?? field
    }
    let text =
      output.json ? JSON.pretty(.object(fields)) : "\(job.jobID) has ended: \(job.state.shown)\n\(sentence)"
    StandardOutput.write(text + "\n")
  }

  private static func severalTasks(
    _ selector: TaskSelector,
    first: Reeve_Api_V1_Task,
    _ client: ClusterClient
  ) async throws -> Refusal {
    let page = try await client.page(.init(selector, pageSize: .max))
    let count = (page.nextPageToken.isEmpty ? "" : "at least ") + "\(page.tasks.count)"
    return Refusal(
      .invalid,
      field: "task",
      "\(selector.description.quoted) selects \(count) tasks",
      hint: "name one, such as \(first.fullName), or list them with `reeve ps \(first.jobID)`"
    )
  }

  private func explain(_ task: String, in job: String, _ client: ClusterClient) async throws {
    let explanation = try await client.explain(task, in: job)
    // A forecast of a long queue takes seconds.
    if !output.json {
      StandardOutput.write(ExplanationSheet(explanation).reasonText)
      StandardOutput.flush()
    }
    let targets = explanation.task.state.isTerminal ? [] : [(job: job, task: task)]
    let forecast =
      advice
      ? try await client.forecast(of: job, task: task, advice: true)
      : await client.availableForecasts(of: targets, within: ClusterClient.fullWait).first
    let sheet = ExplanationSheet(explanation, forecast: forecast, at: BootClock().now().wall)
    var fields = sheet.fields
    var text = sheet.detailsText
    if advice, let forecast {
      fields += forecast.adviceFields
      text += "\n" + forecast.adviceText(at: BootClock().now().wall)
    }
    StandardOutput.write(output.json ? JSON.pretty(.object(fields)) + "\n" : text)
    StandardOutput.flush()
    if forecast == nil, !targets.isEmpty {
      StandardError.notice("the forecast isn't ready", hint: "repeat the command in a minute")
    }
  }

  /// The name of the first task that failed by itself, or else of the first pending task, or else of the first.
  private static func task(of job: Reeve_Api_V1_Job, _ client: ClusterClient) async throws -> String {
    if job.taskCounts.ownFailures > 0, let name = try await FailureReport.names(1, of: job, client).first {
      return name
    }
    do {
      let pendingSelector = TaskSelector(job: job.jobID, state: ShownState.pending.rawValue)
      return try await client.firstTasks(1, of: pendingSelector)[0].taskID
    } catch let refusal as Refusal where refusal.code == .notFound {
      return try await client.firstTasks(1, of: TaskSelector(job: job.jobID))[0].taskID
    }
  }
}
