import ReeveRuntime
import ArgumentParser
import ReeveOutput
import ReeveSlurm

struct SlurmTools: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "slurm",
    abstract: "Use sbatch, squeue and the other commands of Slurm",
    discussion: """
      Examples:
        reeve slurm install ~/.local/bin  Install the commands for yourself
      """,
    subcommands: [InstallSlurmCommands.self]
  )
}

struct InstallSlurmCommands: Command {
  static let configuration = CommandConfiguration(
    commandName: "install",
    abstract: "Install the commands of Slurm in a directory",
    discussion: """
      Examples:
        reeve slurm install ~/.local/bin    Install them for yourself
        reeve slurm install /usr/local/bin  Install them for all users

      The commands are links to this program. They remember the variables that lead to your cluster, such as \
      REEVE_DATA. The commands of a real Slurm are never replaced.
      """
  )

  @Argument(help: "Directory for the commands, usually one in your PATH", completion: .directory)
  var directory: String

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try SlurmInstallation.install(Executable.path, in: directory)
    output.report(
      [Field("directory", .text(directory)), Field("commands", .strings(SlurmProgram.names))],
      line: "installed in \(directory): \(SlurmProgram.names.joined(separator: " "))"
    )
    return ExitStatus.done
  }
}
