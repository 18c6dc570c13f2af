import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import SwiftProtobuf

struct Retry: Command {
  static let configuration = CommandConfiguration(
    commandName: "retry",
    abstract: "Run failed tasks again",
    discussion: """
      Examples:
        reeve retry nightly              Run the failed tasks of a job again
        reeve retry --cancelled nightly  Also run its cancelled tasks

      Tasks that never ran because of the failures run, too. Completed tasks run again only if a \
      power cut may have destroyed their files. A retried task keeps its ID, waits for its dependencies \
      again, and gets its full number of retries.

      The command and the settings stay as you submitted them, and so does the text of a submitted script. To \
      change them, submit a new job.
      """
  )

  @Flag(help: "Retry failed tasks (the default)")
  var failed = false

  @Flag(help: "Also retry cancelled tasks, and those of a stopped job")
  var cancelled = false

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let command = TaskChange.retry(alsoCancelled: cancelled)
    return try await selection.execute(
      command,
      output,
      nothing: "nothing to retry: no selected task has failed"
    ) {
      "running again: \($0) (same command and settings)"
    }
  }
}
