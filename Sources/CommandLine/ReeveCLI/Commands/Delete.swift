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
      Example:
        reeve delete nightly  Free the disk space of this job

      Reeve does this by itself 30 days after the end of a job. See --keep-finished of `reeve up` and \
      `reeve server`.

      Published files are deleted, too. The files of --stdout and --stderr stay, and so does the job in \
      `reeve ps`. `reeve logs` still prints the last lines of failed tasks.
      """
  )

  @Argument(
    help: ArgumentHelp("Jobs that have ended", discussion: "`last` is your newest job.", valueName: "job")
  )
  var jobs: [Selector]

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { for job in jobs.unpacked { try job.check() } }

  @concurrent func perform() async throws -> Int32 {
    for job in jobs.unpacked { try job.checkWholeJob("delete") }
    let count = try await connection.with { client in
      let ids = try await jobs.resolve(client).map(\.job)
      return try await client.change {
        Int(try await $0.jobs.batchDeleteJobs(.with { $0.jobIds = ids }, options: $0.options).taskCount)
      }
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: "deleted the files of \(Amounts.count(count, "task"))"
    )
    return ExitStatus.done
  }
}
