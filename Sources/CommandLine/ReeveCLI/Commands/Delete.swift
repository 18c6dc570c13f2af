import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Delete: Verb {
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
      try await client.order(.deleteFiles, try await jobs.resolve(client))
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: "deleted the files of \(Amounts.count(count, "task"))"
    )
    return ExitStatus.done
  }
}
