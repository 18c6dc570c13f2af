import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Logs: Verb {
  static let configuration = CommandConfiguration(
    commandName: "logs",
    abstract: "Print the output of tasks",
    discussion: """
      reeve logs JOB                  all tasks, each line with its task
      reeve logs --failed JOB         only failed tasks
      reeve logs -f --tail 10 JOB.17  the last 10 lines of a task, and new ones

      Standard error goes to standard error, unless you select it alone. The exit code is 1 if no line \
      matches --grep.
      """
  )

  @Flag(name: .shortAndLong, help: "Follow until all selected tasks have ended")
  var follow = false

  @Option(
    name: [.customShort("n"), .long],
    help: ArgumentHelp("Start with the last lines of each stream", valueName: "lines")
  )
  var tail: Int?

  @Flag(help: "Only failed tasks")
  var failed = false

  @Option(help: ArgumentHelp("Only lines that match this, as in grep -E", valueName: "pattern"))
  var grep: String?

  @Flag(help: "Only standard output")
  var stdout = false

  @Flag(help: "Only standard error")
  var stderr = false

  @Option(help: AttemptChoice.help)
  var attempt: AttemptChoice?

  @Flag(help: "Leave out the task names before the lines")
  var noPrefix = false

  @Argument(help: ArgumentHelp(Selector.help, valueName: "tasks"))
  var what: Selector

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try what.check()
    guard let tail else { return }
    guard tail >= 0 else { throw ValidationError("--tail \(tail) is negative. Use --tail 10, for example.") }
    guard tail > 0 || follow else {
      throw ValidationError("--tail 0 shows only new lines, so it needs -f.")
    }
  }

  @concurrent func perform() async throws -> Int32 {
    var format = LogLines.Format()
    format.tail = tail
    format.pattern = try grep.map { text throws(Refusal) in try LinePattern(text, field: "--grep") }
    return try await connection.with { [format] client in
      var reader = LogReader(
        client: client,
        what: try await what.resolve(client),
        format: format,
        outagePolicy: follow ? .announced { StandardError.write($0 + "\n") } : try connection.outagePolicy
      )
      reader.streams = stdout == stderr ? .both : stdout ? .stdout : .stderr
      (reader.follows, reader.isOnlyFailed, reader.attempt) = (follow, failed, attempt)
      reader.withNames = !noPrefix
      return try await reader.read()
    }
  }
}

extension AttemptChoice: ExpressibleByArgument {
  static let help = ArgumentHelp(
    "An earlier attempt: 1 is the first (default: the latest)",
    valueName: "number"
  )

  package init?(argument: String) { self.init(text: argument) }
}
