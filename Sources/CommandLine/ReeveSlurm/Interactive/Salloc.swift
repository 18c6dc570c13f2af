import Glibc
import ReeveClient
import ReeveConsole
import ReeveJobFile

/// Runs a shell or a command on the first node of a new job.
enum Salloc: SlurmCommand {
  enum ShellOption: String, GetoptOption {
    case quiet = "quiet|Q"
    case noBell = "no-bell"
  }

  typealias Option = AllocationOption<ShellOption>
  static let usage = "[OPTIONS] [COMMAND [ARGUMENT...]]"
  static let startsProgram = true

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    var request = SlurmRequest()
    try request.read(variablesWithPrefix: "SALLOC_")
    try request.read(words: arguments.words(where: \.describesJob))
    let job = try await InteractiveJob(
      request,
      command: arguments.operands.isEmpty
        ? [ClusterAddress.variable("SHELL") ?? "/bin/sh"] : arguments.operands,
      called: "interactive",
      kind: .allocation,
      isQuiet: arguments.has(.specific(.quiet)),
      on: cluster
    )
    // A terminal would mix the streams that the user has redirected, and stop a command in the background.
    let isInteractive =
      tcgetpgrp(STDIN_FILENO) == getpgrp() && StandardOutput.isTerminal && StandardError.isTerminal
    return try await job.run(inTerminal: isInteractive, readsInput: true)
  }
}
