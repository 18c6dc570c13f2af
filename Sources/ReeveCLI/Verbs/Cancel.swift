import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Cancel: Verb {
  static let configuration = CommandConfiguration(
    commandName: "cancel",
    abstract: "Cancel jobs or tasks",
    discussion: """
      Running tasks get SIGTERM, and SIGKILL after their grace period. Tasks that have ended stay as they \
      are.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.order(.cancel, output, nothing: "nothing to cancel: nothing of it was left to run") {
      "cancelling \($0)"
    }
  }
}

struct Hold: Verb {
  static let configuration = CommandConfiguration(
    commandName: "hold",
    abstract: "Keep tasks from starting until you release them",
    discussion: "Running tasks continue, and also tasks that a rack is already starting."
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.order(.hold, output, nothing: "nothing to hold: nothing of it waits") {
      "holding \($0)"
    }
  }
}

struct Release: Verb {
  static let configuration = CommandConfiguration(
    commandName: "release",
    abstract: "Let held tasks start"
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.order(.release, output, nothing: "nothing to release: nothing of it is held") {
      "released \($0)"
    }
  }
}

struct Priority: Verb {
  static let configuration = CommandConfiguration(
    commandName: "priority",
    abstract: "Change the priority of tasks",
    usage: "reeve priority <priority> <tasks> ...",
    discussion: """
      A larger value is more urgent. A task is as urgent as the most urgent task that waits for it. \
      Priorities have an effect only under the policy `priority`, which new clusters have.
      """
  )

  @Argument(help: "From -1000000 to 1000000. Write `--` before a negative one")
  var priority: Int32

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    // Both arguments can be numbers. The names show whether they were swapped.
    let names = selection.names
    let nothing = "nothing to change: all tasks of \(names) had ended"
    return try await selection.order(.priority(priority), output, nothing: nothing) {
      "priority \(priority) now applies to \(names) (\($0))"
    }
  }
}

struct Retry: Verb {
  static let configuration = CommandConfiguration(
    commandName: "retry",
    abstract: "Run failed tasks again, and tasks that never ran because of them",
    discussion: "Completed tasks stay as they are. Retried tasks wait for their dependencies again."
  )

  @Flag(help: "Failed tasks (the default)")
  var failed = false

  @Flag(help: "Also cancelled tasks, and those of a stopped job")
  var cancelled = false

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let order = OperatorCommand.retry(alsoCancelled: cancelled)
    return try await selection.order(
      order,
      output,
      nothing: "nothing to run again: no selected task has failed by itself"
    ) {
      "running again: \($0)"
    }
  }
}

struct Close: Verb {
  static let configuration = CommandConfiguration(
    commandName: "close",
    abstract: "Close open jobs, so that no more tasks can be added",
    discussion: "The job ends with its last task. If you cancel an open job, it is closed, too."
  )

  @Argument(help: "Jobs that were submitted with --open; `last` is your newest job")
  var jobs: [Selector]

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { for job in jobs.unpacked { try job.check() } }

  @concurrent func perform() async throws -> Int32 {
    for job in jobs.unpacked { try job.checkWholeJob("close") }
    let count = try await connection.with { client in
      try await client.order(.close, try await jobs.resolve(client))
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: "closed \(Amounts.count(jobs.unpacked.count, "job")) of \(Amounts.count(count, "task"))"
    )
    return ExitStatus.done
  }
}

/// Options that select the tasks for a command.
struct SelectionOptions: ParsableArguments {
  @Argument(help: ArgumentHelp(Selector.help, valueName: "tasks"))
  var what: [Selector]

  @Option(help: "Only tasks in this state")
  var state: ShownState?

  @Option(help: "Only tasks of this user")
  var user: String?

  @OptionGroup var connection: ConnectionOptions

  func validate() throws { for one in what.unpacked { try one.check() } }

  /// The selection in a message, such as `job 12` or `job 12 and 3 others`.
  var names: String {
    let all = what.unpacked
    let first = all.first.map { $0.isWholeJob ? "job \($0.text)" : $0.text } ?? ""
    return all.count > 1 ? "\(first) and \(Amounts.count(all.count - 1, "other"))" : first
  }

  /// Sends the command, and prints how many tasks it applies to.
  func order(
    _ order: OperatorCommand,
    _ output: JSONOption,
    nothing: String,
    _ line: (_ tasks: String) -> String
  ) async throws -> Int32 {
    let count = try await connection.with { client in
      let selectors = try await what.resolve(client, state: state, user: user)
      let count = try await client.order(order, selectors)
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
