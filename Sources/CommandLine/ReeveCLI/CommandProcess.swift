package import ArgumentParser
import Glibc
@_exported import ReeveConsole
import ReeveOutput
import ReeveRuntime

/// A command with an exit status.
package protocol Command: ParsableCommand, Sendable {
  /// - Returns: the exit status.
  @concurrent func perform() async throws -> Int32

  /// Whether the command runs with low CPU priority.
  var yields: Bool { get }
}

extension Command { package var yields: Bool { false } }

extension BatchPolicy {
  /// Whether this batch process should also get a high niceness. Benchmarks set the variable, so that the
  /// master is nearly as fast as on a machine of its own. On a busy machine, such a process would starve.
  static var yieldsFully: Bool { isOwn && getenv("REEVE_YIELD") != nil }
}

/// A process that runs one command.
package enum CommandProcess {
  /// Runs a command of `reeve`.
  package static func reeve() async -> Never {
    await run(Reeve.self, prepare: prepare, parse: parse)
  }

  private static func prepare(_ words: inout [String]) throws {
    try LabProgram.start(for: words)
    words = CommandAliases.expanded(words)
    if let command = words.first, roleCommands.contains(command) { setProcessName("reeve-\(command)") }
    EarlyConnection.begin(for: words)
  }

  private static let roleCommands = ["up", "server", "master", "rack", "agent"]

  /// Sets the name that `top` shows. Otherwise a role that was started through `/proc/self/exe` is called `exe`.
  private static func setProcessName(_ name: String) {
    let file = open("/proc/self/comm", O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { return }
    _ = write(file, name, name.utf8.count)
    close(file)
  }

  /// Runs a command to its end.
  /// - Parameters:
  ///   - root: the root of all commands, for help and errors.
  ///   - prepare: gets the words first, on the main thread, and may change them.
  ///   - parse: makes a command of the words.
  package static func run(
    _ root: any ParsableCommand.Type,
    prepare: (inout [String]) throws -> Void = { _ in },
    parse: @escaping @Sendable ([String]) throws -> any ParsableCommand
  ) async -> Never {
    let words = Result<[String], any Error> {
      var words = try CommandWords.read()
      try prepare(&words)
      return words
    }
    let status = await perform(words, root: root, parse: parse)
    StandardOutput.close()
    // Exits without cleanup, because open connections and running threads have nothing left to do.
    _exit(status)
  }

  @concurrent private static func perform(
    _ words: Result<[String], any Error>,
    root: any ParsableCommand.Type,
    parse: @Sendable ([String]) throws -> any ParsableCommand
  ) async -> Int32 {
    // Writes to a closed pipe then fail with `EPIPE` instead of ending the process.
    signal(SIGPIPE, SIG_IGN)
    do {
      let words = try words.get()
      try ProcessEnvironment.check(for: words.first)
      if words.isEmpty || words[0] == "help" {
        StandardOutput.write(try HelpText.requestedPage(Array(words.dropFirst()), root: root))
        return ExitStatus.done
      }
      var command = try parse(words)
      if let reeveCommand = command as? any Command {
        return try await reeveCommand.yields ? performYielding(reeveCommand) : reeveCommand.perform()
      }
      try command.run()
      return ExitStatus.done
    } catch {
      StandardOutput.flush()
      let report = ErrorReport(error, root: root, words: (try? words.get()) ?? [])
      return report.report(asJSON: ErrorReport.wantsJSON(CommandLine.arguments))
    }
  }

  /// Runs a verb with low CPU priority.
  ///
  /// Dispatch sets the niceness of pool threads by the priority of their tasks, not by the niceness of the
  /// process.
  private static func performYielding(_ reeveCommand: any Command) async throws -> Int32 {
    try await withCheckedThrowingContinuation { continuation in
      // Awaiting the task itself would raise its priority to that of this task.
      Task(priority: .background) {
        do { continuation.resume(returning: try await reeveCommand.perform()) } catch {
          continuation.resume(throwing: error)
        }
      }
    }
  }

  /// Makes a command of the words.
  ///
  /// Frequent verbs are parsed alone, because building the tree of all verbs takes milliseconds. If that
  /// fails, the whole tree is parsed, which gives better error messages.
  private static func parse(_ words: [String]) throws -> any ParsableCommand {
    let words = LongCommandLine.packed(words)
    let commandArguments = Array(words.dropFirst())
    let command: (any ParsableCommand)? =
      switch words.first {
      case "run": try? LongCommandLine.run(commandArguments)
      case "submit": try? LongCommandLine.submit(commandArguments)
      case "wait": try? Wait.parse(commandArguments)
      case "ps": try? Ps.parse(commandArguments)
      case "logs": try? Logs.parse(commandArguments)
      default: nil
      }
    if let command { return command }
    try CommandPath(Reeve.self, words).checkSubcommand(in: words)
    try ForeignWords.check(words)
    let suspects = LongCommandLine.withoutCommand(words)
    if suspects.count < words.count { _ = try Reeve.parseAsRoot(suspects) }
    return try Reeve.parseAsRoot(words)
  }
}
