import Glibc
import ReeveModel
import ReeveRuntime

/// The command `srun` and the variables that describe the node, for scripts for Slurm.
struct SlurmCommands: Sendable {
  /// Only scripts for Slurm have this variable.
  static let mark = "SLURM_JOB_ID"

  /// The variables that depend on the node. Those of the task replace them.
  let variables: [String]
  private let directory: String

  /// - Parameters:
  ///   - data: The node's directory.
  ///   - cpuMillis: The CPUs of the node. Scripts with a node for themselves may use all of them.
  init(in data: String, cpuMillis: Int64) {
    directory = data + "/slurm"
    let cpus = max(1, cpuMillis / 1_000)
    let host = Address.machineName
    // `mpirun` compares these names with that of the machine, so the node's name in Reeve isn't enough.
    variables =
      ["SLURM_CPUS_ON_NODE=\(cpus)", "SLURM_JOB_CPUS_PER_NODE=\(cpus)"]
      + ["SLURMD_NODENAME", "SLURM_JOB_NODELIST", "SLURM_NODELIST"].map { "\($0)=\(host)" }
    mkdir(directory, 0o755)
    // Tasks may have another user, and this process any umask.
    chmod(directory, 0o755)
    // Tasks may use the old link until the new one exists.
    let link = "\(directory)/srun"
    unlink(link + ".new")
    symlink(StepServers.program, link + ".new")
    rename(link + ".new", link)
  }

  /// The first substitute for job IDs. It is far above the numbers of real jobs.
  private static let substituteIDMin: UInt64 = 1_000_000_000

  /// Replaces a job ID that isn't a number, because JAX and Lightning compute a gang's port from it.
  static func withNumericJobID(_ variables: [String], of task: TaskNumber) -> [String] {
    let isNumeric = variables.contains {
      $0.hasPrefix("\(mark)=") && UInt64($0.dropFirst(mark.count + 1)) != nil
    }
    let id = substituteIDMin + task.rawValue
    return isNumeric ? variables : variables.overridden(by: ["\(mark)=\(id)", "SLURM_JOBID=\(id)"])
  }

  /// Puts `srun` before all other programs.
  ///
  /// Login shells set the `PATH` anew, so Bash also gets a function with this name.
  func prependingToPath(by variables: [String]) -> [String] {
    let path = "PATH="
    let function = "BASH_FUNC_srun%%="
    var variables = variables.map { variable in
      variable.hasPrefix(path) ? "\(path)\(directory):\(variable.dropFirst(path.count))" : variable
    }
    if !variables.contains(where: { $0.hasPrefix(function) }) {
      let program = "\(directory)/srun".replacing("'", with: #"'\''"#)
      variables.append("\(function)() {  '\(program)' \"$@\"\n}")
    }
    return variables
  }
}

extension TaskTemplate {
  var isForSlurm: Bool { environment.contains { $0.name == SlurmCommands.mark } }
}
