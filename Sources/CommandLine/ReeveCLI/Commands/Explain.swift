import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Explain: Verb {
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
  var what: Selector

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try what.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await what.resolve(client)
      do {
        show(try await client.explain(selector))
      } catch let refusal as Refusal where refusal.code == .invalid && what.isWholeJob {
        // The master explains only single tasks.
        let job = try await client.job(JobID(selector.job))
        guard job.counts.total > 1 else { throw refusal }
        show(try await client.explain(TaskSelector(job: job.id, task: try await Self.task(of: job, client))))
        if !output.json {
          StandardError.notice(
            "job \(job.id) has \(Amounts.count(job.counts.total - 1, "other task"))",
            hint: "list all tasks with `reeve ps \(job.id)`"
          )
        }
      }
      return ExitStatus.done
    }
  }

  private func show(_ explanation: Explanation) {
    let sheet = ExplanationSheet(explanation)
    StandardOutput.write(output.json ? JSON.pretty(.object(sheet.fields)) + "\n" : sheet.text)
    StandardOutput.flush()
  }

  /// The name of the first task that failed by itself, or else of the first pending task, or else of the first.
  private static func task(of job: JobProgress, _ client: ReeveClient) async throws -> String {
    if job.ownFailures > 0, let name = try await FailureReport.names(1, of: job, client).first { return name }
    do {
      let pending = TaskSelector(job: job.id.text, state: ShownState.pending.rawValue)
      return try await client.firstTasks(1, of: pending)[0].name
    } catch let refusal as Refusal where refusal.code == .notFound {
      return try await client.firstTasks(1, of: TaskSelector(job: job.id))[0].name
    }
  }
}
