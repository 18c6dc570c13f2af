import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Delete: Command {
  static let configuration = CommandConfiguration(
    commandName: "delete",
    abstract: "Delete the output and the files of finished jobs",
    discussion: """
      Examples:
        reeve delete nightly           Free the disk space of this job
        reeve delete --forget nightly  Also remove it from all lists

      Reeve deletes the files by itself 30 days after the end of a job. See --keep-finished of `reeve up` and \
      `reeve server`.

      Published files are deleted, too. The files of --stdout and --stderr stay. Without --forget, \
      the job stays in `reeve ps`, and `reeve logs` still prints the last lines of failed tasks.
      """
  )

  @Argument(
    help: ArgumentHelp("Jobs that have ended", discussion: "`last` is your newest job.", valueName: "job")
  )
  var jobs: [Selector]

  @Flag(
    help: ArgumentHelp(
      "Also remove the jobs and their results",
      discussion: "You can then use their IDs again. They still count in `reeve usage`."
    )
  )
  var forget = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { for job in jobs.unpacked { try job.check() } }

  @concurrent func perform() async throws -> Int32 {
    for job in jobs.unpacked { try job.checkWholeJob("delete") }
    let response = try await connection.with { client in
      let ids = try await jobs.resolve(client).map(\.job)
      return try await client.change {
        try await $0.jobs.batchDeleteJobs(
          .with {
            $0.jobIds = ids
            $0.forget = forget
          },
          options: $0.options
        )
      }
    }
    let count = Int(response.taskCount)
    for warning in response.warnings { StandardError.notice(warning) }
    let verb = response.warnings.isEmpty ? "deleted" : "released"
    output.report(
      [Field("ordered", .integer(count))],
      line:
        "\(verb) the files \(forget ? "and records " : "")of \(Amounts.count(count, "task"))"
    )
    return ExitStatus.done
  }
}
