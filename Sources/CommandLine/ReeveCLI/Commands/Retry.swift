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
        reeve retry nightly                Run the failed tasks of a job again
        reeve retry nightly --memory 8GiB  Give them more memory
        reeve retry --cancelled nightly    Also run its cancelled tasks

      Tasks that never ran because of the failures run, too, with their own resources. So do completed tasks \
      if a power cut may have destroyed their files. A retried task keeps its ID, waits for its dependencies \
      again, and gets its full number of retries.

      The command stays as you submitted it, and so does the text of a submitted script. To change it, \
      use `reeve submit --resume`.
      """
  )

  @Flag(help: "Retry failed tasks (the default)")
  var failed = false

  @Flag(help: "Also retry cancelled tasks, and those of a stopped job")
  var cancelled = false

  @Flag(help: "Also repeat completed tasks, and replace their outputs")
  var completed = false

  @Flag(help: "Wait for the end of the whole jobs, as `reeve wait` does")
  var wait = false

  @OptionGroup var request: RequestOptions
  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    for selector in selection.selectors.unpacked { selector.noticeSkippedArchive() }
    let command = TaskChange.retry(alsoCancelled: cancelled, alsoCompleted: completed, change: request.change)
    let status = try await selection.execute(
      command,
      output,
      nothing: "nothing to retry: no selected task has failed, or its dependency needs a retry first"
    ) {
      "running again: \($0) (same command\(request.change.isEmpty ? " and settings" : ", new resources"))"
    }
    guard wait else { return status }
    return try await selection.connection.with { client in
      // The tasks that depend on the selected ones run, too.
      var jobs: Set<String> = []
      for selector in try await selection.selectors.resolve(client, user: selection.user) {
        try await client.readPages(.init(selector, pageSize: selector.label == nil ? 1 : 1_000)) { tasks in
          jobs.formUnion(tasks.map(\.jobID))
          return tasks.isEmpty || selector.label != nil
        }
      }
      let wait = SelectionWait(printsJSON: output.json)
      return try await wait.perform(for: jobs.sorted().map { TaskSelector(job: $0) }, client)
    }
  }
}
