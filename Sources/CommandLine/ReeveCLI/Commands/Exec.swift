import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Exec: Command {
  static let configuration = CommandConfiguration(
    commandName: "exec",
    abstract: "Run a command inside a running task",
    usage: "reeve exec [options] <selector> -- <command> [<argument>...]",
    discussion: """
      Examples:
        reeve exec JOB/TASK -- nvidia-smi       Look at the GPUs of a task
        reeve exec --pty JOB/TASK -- bash       Open a shell in a task
        reeve exec JOB --node-rank 1 -- uptime  Use the second node of a task

      The command gets the task's user, directory, variables and container, and shares its limits. \
      Standard input and Ctrl-C are passed on.

      The exit code is that of the command, or 128 + n if signal n ended it. It is 127 or 126 if the \
      command can't be started, and 125 if the task or the connection ended first.
      """
  )

  @Argument(help: Selector.taskHelp)
  var selector: Selector

  @Flag(help: "Run the command in a terminal, such as for a shell")
  var pty = false

  @Option(help: ArgumentHelp("Node of a task on several nodes, counted from 0", valueName: "n"))
  var nodeRank: Int32 = 0

  @Flag(
    name: [.customShort("n"), .customLong("no-stdin")],
    help: "Don't read standard input, such as in a loop over lines"
  )
  var ignoresInput = false

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after `--`")
  var command: [String] = []

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try selector.check()
    if command.isEmpty { throw UsageError("missing command", hint: "use `reeve exec JOB/TASK -- COMMAND`") }
    if pty, ignoresInput { throw UsageError.conflict("--pty", "--no-stdin") }
    if pty { try LocalTerminal.require() }
  }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let task = try await client.task(try await selector.resolve(client), details: false)
      let start = Reeve_Api_V1_ExecStart.with {
        $0.jobID = task.jobID
        $0.taskID = task.taskID
        $0.nodeRank = nodeRank
        $0.command = command
      }
      let remote = RemoteCommand(client, hasTerminal: pty, readsInput: !ignoresInput)
      do { return try await remote.perform(start) } catch var refusal as Refusal {
        refusal.field = refusal.field == "start.node_rank" ? "--node-rank" : ""
        throw refusal
      }
    }
  }
}
