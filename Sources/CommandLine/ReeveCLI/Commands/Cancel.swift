import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Cancel: Command {
  static let configuration = CommandConfiguration(
    commandName: "cancel",
    abstract: "Cancel jobs or tasks",
    discussion: """
      Examples:
        reeve cancel last                     Cancel your newest job
        reeve cancel nightly.10-20            Cancel some tasks of an array
        reeve cancel nightly --state pending  Let running tasks finish

      Running tasks get SIGTERM, and SIGKILL after their grace period. Tasks that have ended don't change.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.cancel, output, nothing: "nothing to cancel: all selected tasks have ended") {
      "cancelling \($0)"
    }
  }
}

struct Hold: Command {
  static let configuration = CommandConfiguration(
    commandName: "hold",
    abstract: "Keep tasks from starting until you release them",
    discussion: """
      Example:
        reeve hold nightly  Start no more tasks of this job

      Running tasks continue, and so do tasks that are already starting. `reeve release` ends the hold.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.hold, output, nothing: "nothing to hold: no selected task is pending") {
      "holding \($0)"
    }
  }
}

struct Release: Command {
  static let configuration = CommandConfiguration(
    commandName: "release",
    abstract: "Let held tasks start",
    discussion: """
      Example:
        reeve release nightly  Let all held tasks of this job start
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.release, output, nothing: "nothing to release: no selected task is held") {
      "released \($0)"
    }
  }
}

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

/// Options that select the tasks for a command.
struct SelectionOptions: ParsableArguments {
  @Argument(help: Selector.help)
  var selectors: [Selector]

  @Option(help: "Only tasks in this state")
  var state: ShownState?

  @Option(help: "Only tasks of this user")
  var user: String?

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    for selector in selectors.unpacked { try selector.check() }
    // The API takes an empty name for all users.
    if user == "" { throw UsageError("--user is empty", hint: "name a user, or leave the option out") }
  }

  /// The selection in a message, such as `job 12` or `job 12 and 3 others`.
  var names: String {
    let selectors = selectors.unpacked
    let first = selectors.first.map { $0.isWholeJob ? "job \($0.text)" : $0.text } ?? ""
    return selectors.count > 1 ? "\(first) and \(Amounts.count(selectors.count - 1, "other"))" : first
  }

  /// Sends the command, and prints how many tasks it applies to.
  func execute(
    _ order: TaskChange,
    _ output: JSONOption,
    nothing: String,
    _ line: (_ tasks: String) -> String
  ) async throws -> Int32 {
    let count = try await connection.with { client in
      let selectors = try await selectors.resolve(client, state: state, user: user)
      let count = try await client.apply(order, to: selectors)
      if case .priority = order, count > 0, !output.json { await client.noticeIgnoredPriorities() }
      return count
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: count == 0 ? nothing : line(Amounts.count(count, "task"))
    )
    return ExitStatus.done
  }
}
