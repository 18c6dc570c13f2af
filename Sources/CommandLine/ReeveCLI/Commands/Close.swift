import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Close: Command {
  static let configuration = CommandConfiguration(
    commandName: "close",
    abstract: "Close open jobs, so that no more tasks can be added",
    discussion: """
      Example:
        reeve close nightly  Accept no more tasks for this job

      The job ends with its last task. If you cancel an open job, it is closed, too.
      """
  )

  @Argument(
    help: ArgumentHelp(
      "Jobs that were submitted with --open",
      discussion: "`last` is your newest job.",
      valueName: "job"
    )
  )
  var jobs: [Selector]

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { for job in jobs.unpacked { try job.check() } }

  @concurrent func perform() async throws -> Int32 {
    for job in jobs.unpacked { try job.checkWholeJob("close") }
    let count = try await connection.with { client in
      let ids = try await jobs.resolve(client).map(\.job)
      return try await client.change {
        Int(try await $0.jobs.batchCloseJobs(.with { $0.jobIds = ids }, options: $0.options).taskCount)
      }
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: "closed \(Amounts.count(jobs.unpacked.count, "job")) with \(Amounts.count(count, "task"))"
    )
    return ExitStatus.done
  }
}
