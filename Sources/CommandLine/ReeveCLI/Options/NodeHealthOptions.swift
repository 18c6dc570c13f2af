import ArgumentParser
import Glibc
import ReeveAgent
import ReeveModel
import ReeveRuntime

/// Options for the health checks, prolog and epilog of nodes. They also apply to agents that this process starts.
struct NodeHealthOptions: ParsableArguments {
  @Option(
    name: .customLong("health-check"),
    help: ArgumentHelp(
      "Shell command that checks the node",
      discussion: "If it fails, the node gets no tasks. Its last line of output is the reason.",
      valueName: "command"
    )
  )
  var probe: String?

  @Option(
    name: .customLong("health-interval"),
    help: ArgumentHelp("Time between two checks of the node (default: 10s)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var interval: TimeSpan?

  @Option(
    name: .customLong("health-timeout"),
    help: ArgumentHelp(
      "Time limit for --health-check (default: 10s)",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var timeout: TimeSpan?

  @Option(
    name: .customLong("min-free-disk"),
    help: ArgumentHelp(
      "Free disk space that a node needs to get tasks",
      discussion: "The default is 1GiB, or 5 % of a small disk. 0B turns the check off.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var minFreeDisk: Int64?

  @Option(
    help: ArgumentHelp(
      "Shell command that the agent runs before each task",
      discussion: "If it fails, the node is drained, and the task runs elsewhere.",
      valueName: "command"
    )
  )
  var prolog: String?

  @Option(
    help: ArgumentHelp(
      "Shell command that the agent runs after each task",
      discussion: "If it fails, the node is drained.",
      valueName: "command"
    )
  )
  var epilog: String?

  @Option(
    help: ArgumentHelp("Time limit for --prolog and for --epilog (default: 5m)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var hookTimeout: TimeSpan?

  private var commands: [(String, String?)] {
    [("--health-check", probe), ("--prolog", prolog), ("--epilog", epilog)]
  }

  private var times: [(String, TimeSpan?)] {
    [("--health-interval", interval), ("--health-timeout", timeout), ("--hook-timeout", hookTimeout)]
  }

  func validate() throws {
    for case (let name, let command?) in commands {
      if command.allSatisfy(\.isWhitespace) {
        throw UsageError("\(name) is empty", hint: "give a shell command, such as 'test -d /scratch'")
      }
      do { try FileTrust.check(command: command, field: name) } catch {
        throw UsageError("\(error.field): \(error.message)", hint: error.hint)
      }
    }
    if let prolog { try Self.checkExecutable(prolog, option: "--prolog") }
    if let epilog { try Self.checkExecutable(epilog, option: "--epilog") }
    for case (let name, let time?) in times where time < .milliseconds(100) {
      throw UsageError.outOfRange(name, Quantity.text(time), use: "100ms or more")
    }
    if hookTimeout != nil, prolog == nil, epilog == nil {
      throw UsageError("--hook-timeout needs a program to limit", hint: "add --prolog or --epilog")
    }
  }

  /// Checks a command that is only an absolute path. Others are left to the shell.
  private static func checkExecutable(_ command: String, option: String) throws {
    let punctuation: Set<Character> = ["/", ".", "_", "-", "+", "@"]
    let isPlain = command.allSatisfy { $0.isLetter || $0.isNumber || punctuation.contains($0) }
    guard isPlain, command.hasPrefix("/") else { return }
    var fileStatus = stat()
    guard stat(command, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG else {
      throw UsageError("\(option): file \"\(command)\" not found", hint: "give the path of a program")
    }
    guard access(command, X_OK) == 0 else {
      throw UsageError("\(option): \"\(command)\" isn't executable", hint: "run `chmod +x \(command)`")
    }
  }

  private var given: [(name: String, value: String)] {
    var values = commands
    for case (let name, let time?) in times { values.append((name, "\(time.microseconds)us")) }
    values.append(("--min-free-disk", minFreeDisk.map { "\($0)B" }))
    return values.compactMap { name, value in value.map { (name: name, value: $0) } }
  }

  /// The names of the given options.
  var names: [String] { given.map(\.name) }

  /// The options for another process of this program.
  var arguments: [String] { given.flatMap { [$0.name, $0.value] } }

  var options: HealthOptions {
    var options = HealthOptions(
      probe: probe,
      interval: interval ?? .seconds(10),
      timeout: timeout ?? .seconds(10),
      minFreeDisk: minFreeDisk
    )
    options.hooks[.prolog] = prolog
    options.hooks[.epilog] = epilog
    if let hookTimeout { options.hookTimeout = hookTimeout }
    return options
  }
}
