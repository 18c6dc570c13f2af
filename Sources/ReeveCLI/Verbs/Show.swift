import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Show: Verb {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Print all details of a job or a task"
  )

  @Argument(
    help: ArgumentHelp(
      "JOB, JOB/TASK, or JOB.17 of its array; `last` is your newest job",
      valueName: "job[/task]"
    )
  )
  var what: Selector

  @Flag(help: "The time of each step of a task, as long as it is known")
  var timeline = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try what.check()
  }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await what.resolve(client)
      if timeline {
        let steps = Timeline(try await client.task(selector, details: true))
        StandardOutput.write(output.json ? JSON.line(.object(steps.fields)) + "\n" : steps.text)
        return ExitStatus.done
      }
      let jobs = selector.task == nil && selector.label == nil ? try await self.jobs(selector, client) : []
      if let job = jobs.first {
        show(JobRow(job).fields, cancelledBy: job.cancelledBy)
      } else {
        let task = try await client.task(selector, details: true)
        let job = try await client.job(task.job)
        let fields = TaskRow(task, labels: job.labels).fields + [Field("keptUntil", .time(job.keptUntil))]
        show(fields, cancelledBy: [task.details?.cancelledBy ?? ""].filter { !$0.isEmpty })
      }
      return ExitStatus.done
    }
  }

  /// Finds the job with this ID. Empty: there is none, but the text may name a task of an array.
  private func jobs(_ selector: TaskSelector, _ client: ReeveClient) async throws -> [JobProgress] {
    do {
      return [try await client.job(JobID(selector.job))]
    } catch let refusal as Refusal
      where refusal.code == .notFound && TaskSelector.indexed(selector.job) != nil
    {
      return []
    }
  }

  private func show(_ fields: [Field], cancelledBy users: [String]) {
    if output.json {
      let more = users.isEmpty ? [] : [Field("cancelledBy", .strings(users))]
      StandardOutput.write(JSON.pretty(.object(fields + more)) + "\n")
    } else {
      let more = users.isEmpty ? [] : [Field("note", .text("cancelled by " + users.joined(separator: ", ")))]
      StandardOutput.write(Sheet.text(fields + more))
    }
    StandardOutput.flush()
  }
}
