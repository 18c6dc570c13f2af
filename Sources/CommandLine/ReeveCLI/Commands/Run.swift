import ArgumentParser
import ReeveClient
import ReeveModel

struct Run: Command {
  static let configuration = CommandConfiguration(
    commandName: "run",
    abstract: "Run a command and show its output",
    usage: "reeve run [options] -- <command> [<argument>...]",
    discussion: """
      Examples:
        reeve run -- python3 job.py           Run in the current directory
        reeve run -c 2 -m 4GiB -- ./simulate  Request CPUs and memory
        reeve run --upload -- make test       Run in a copy of this directory
        reeve run --image alpine -- uname -a  Run in a container
        reeve run --pty -- bash               Open a shell on a node

      With a job file in place of the command, it acts as `reeve submit --wait`.

      Standard input is passed on. Ctrl-C, SIGTERM and SIGHUP cancel the command, unless you use --keep.

      The exit code is that of the command, or 128 + n if signal n ended it. It is 127 or 126 if the \
      command can't be started, and 125 if it didn't run to its end or its output is incomplete.
      """
  )

  @OptionGroup var task: TaskOptions
  @OptionGroup var files: UploadOptions

  @Flag(
    name: [.customShort("n"), .customLong("no-stdin")],
    help: "Don't read standard input, such as in a loop over lines"
  )
  var ignoresInput = false

  @Flag(help: "Run the command in a terminal, such as for a shell")
  var pty = false

  @Flag(help: "Keep the command running if `reeve run` is interrupted")
  var keep = false

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after `--`")
  var command: [String] = []

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    var options = task
    options.after = try await task.namedDependencies(connection)
    let upload = try files.read(for: &options)
    var job = try options.job(command: command)
    job.localFiles = LocalFileSearch.files(of: job, effort: .brief)
    if pty {
      try checkTerminal()
      job.templates[0].hasTerminal = true
      job.templates[0].onNodeLoss = task.onNodeLoss ?? .fail
    }
    let input = ignoresInput || pty ? StandardInput.InputHead() : try StandardInput.head()
    job.templates[0].standardInput = input.isWhole ? TaskInput(input.bytes) : .stream
    try job.validate()
    try job.validatePlaceholders()
    try upload?.add(to: &job)
    LikelyMistake.engine(in: job)?.report()
    return try await connection.with { [job] client in
      try await upload?.send(client)
      let directory = files.upload ?? job.templates[0].directory
      let foreground = RunJob(job: job, localDirectory: directory, isKept: keep, client: client)
      return try await RunSession(foreground, input, keepsJob: keep, client).perform()
    }
  }

  private func checkTerminal() throws(UsageError) {
    if keep || ignoresInput { throw .conflict("--pty", keep ? "--keep" : "--no-stdin") }
    if command.isEmpty { throw UsageError("--pty needs a command", hint: "add one, such as `-- sh`") }
    try LocalTerminal.require()
  }
}
