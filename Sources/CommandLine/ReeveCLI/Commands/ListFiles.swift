import ArgumentParser
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct ListFiles: Command {
  static let configuration = CommandConfiguration(
    commandName: "ls",
    abstract: "List the files in a task's sandbox",
    discussion: """
      Examples:
        reeve ls JOB/TASK          List all files, also while the task runs
        reeve ls JOB/TASK results  List one directory
        reeve ls JOB.17 '*.csv'    List the files that match a pattern
      """
  )

  @Argument(
    help: Selector.taskHelp
  )
  var selector: Selector

  @Argument(help: SandboxPath.help, transform: SandboxPath.init(parsing:))
  var path: SandboxPath?

  @Option(help: AttemptChoice.help)
  var attempt: AttemptChoice?

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try selector.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      // `sandbox` asks for the details if it needs them. For running tasks, they cost a call to the node.
      let task = try await client.task(try await selector.resolve(client), details: attempt != nil)
      let files = try await client.connection.files(
        in: try await client.sandbox(of: task, attempt),
        path: path?.text
      )
      guard !files.isEmpty else { throw task.emptySandbox }
      let output = ListOutput<TaskFileRow>(list.format)
      output.page(files.map { TaskFileRow($0) })
      output.end()
      return ExitStatus.done
    }
  }
}

/// A path in a sandbox on the command line.
struct SandboxPath: Sendable {
  static let help = ArgumentHelp("A file, directory or pattern in the sandbox", valueName: "path")

  /// `nil`: the whole sandbox.
  let text: String?

  /// Accepts `./` and a slash at the end, because shells complete paths like that.
  init(parsing argument: String) throws {
    let parts = argument.split(separator: "/").filter { $0 != "." }
    guard !argument.isEmpty, !argument.hasPrefix("/"), !parts.contains("..") else {
      throw UsageError(
        "invalid sandbox path \(argument.quoted)",
        hint: "use a relative path without .., such as results/a.csv"
      )
    }
    text = parts.isEmpty ? nil : parts.joined(separator: "/")
  }
}
