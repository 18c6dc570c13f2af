import Glibc
import ReeveConsole

/// Runs the command of Slurm under whose name this process was started.
package enum SlurmProgram {
  private static let commands: [String: any SlurmCommand.Type] = [
    "sacct": Sacct.self, "sacctmgr": Sacctmgr.self, "salloc": Salloc.self, "sbatch": Sbatch.self,
    "scancel": Scancel.self, "scontrol": Scontrol.self, "sinfo": Sinfo.self, "squeue": Squeue.self,
    "srun": Srun.self, "sshare": Sshare.self, "sstat": Sstat.self,
  ]

  /// The version of Slurm that the commands report. Clients choose their options by it.
  static let version = "24.05.0"
  /// The first word of the command line.
  static let path = CommandLine.unsafeArgv[0].map { String(cString: $0) } ?? ""
  static let name = String(path.split(separator: "/").last ?? "")

  package static var names: [String] { commands.keys.sorted() }

  /// Returns only if the process has another name.
  package static func runIfCalled() async {
    guard let command = commands[name] else { return }
    let status = await run(command)
    StandardOutput.close()
    _exit(status)
  }

  /// Writes a line with the command's name to standard error.
  static func notice(_ text: String) { StandardError.write("\(name): \(text)\n") }

  @concurrent private static func run(_ command: any SlurmCommand.Type) async -> Int32 {
    signal(SIGPIPE, SIG_IGN)
    do { return try await command.run(words: try CommandWords.read()) } catch {
      let failure = SlurmError(describing: error)
      failure.report()
      return failure.status
    }
  }
}
