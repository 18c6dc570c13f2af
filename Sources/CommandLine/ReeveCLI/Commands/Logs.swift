import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Logs: Command {
  static let configuration = CommandConfiguration(
    commandName: "logs",
    abstract: "Print the output of tasks",
    discussion: """
      Examples:
        reeve logs JOB              Print the output of all tasks
        reeve logs --failed JOB     Print the output of failed tasks
        reeve logs -f -n 10 JOB.17  Print the last 10 lines, and follow new ones

      If you select several tasks, each line starts with the name of its task. A task's standard error \
      goes to standard error, unless you use --stderr. The exit code is 1 if no line matches --grep or --rank.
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

  @Option(help: ArgumentHelp("Only lines that match this pattern, as in grep -E", valueName: "pattern"))
  var grep: String?

  @Option(help: ArgumentHelp("Only lines of this rank of --per-node, counted from 0", valueName: "n"))
  var rank: Int?

  @Flag(help: "Only standard output")
  var stdout = false

  @Flag(help: "Only standard error")
  var stderr = false

  @Option(help: AttemptChoice.help)
  var attempt: AttemptChoice?

  @Flag(help: "Leave out the task names before the lines")
  var noPrefix = false

  @Argument(help: Selector.help)
  var selector: Selector

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try selector.check()
    if let rank, rank < 0 { throw UsageError.outOfRange("--rank", rank, use: "0 or more") }
    guard let tail else { return }
    guard tail >= 0 else { throw UsageError.outOfRange("--tail", tail, use: "0 or more, such as 10") }
    guard tail > 0 || follow else {
      throw UsageError("--tail 0 shows only new lines", hint: "add -f to follow them")
    }
  }

  @concurrent func perform() async throws -> Int32 {
    var format = LogLines.Format()
    format.tail = tail
    format.rank = rank
    format.pattern = try grep.map { text throws(Refusal) in try LinePattern(text, field: "--grep") }
    return try await connection.with { [format] client in
      var reader = LogReader(
        client: client,
        selector: try await selector.resolve(client),
        format: format,
        outagePolicy: follow ? .announced { StandardError.write($0 + "\n") } : try connection.outagePolicy
      )
      reader.streams = stdout == stderr ? .both : stdout ? .stdout : .stderr
      reader.follows = follow
      reader.isOnlyFailed = failed
      reader.attempt = attempt
      reader.withNames = !noPrefix
      return try await reader.read()
    }
  }
}

extension AttemptChoice: ExpressibleByArgument {
  static let help = ArgumentHelp(
    "An earlier attempt: 1 is the first (default: the latest)",
    discussion: "Its ID works, too, such as 1.17.",
    valueName: "number"
  )

  package init?(argument: String) { self.init(text: argument) }
}
