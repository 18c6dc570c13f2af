import Glibc
import ReeveCore
import ReeveModel
import ReeveRuntime

/// The command `srun` and the variables that describe the node, for scripts for Slurm.
struct SlurmCommands: Sendable {
  /// Only scripts for Slurm have this variable.
  static let mark = "SLURM_JOB_ID"

  /// The variables that depend on the node. Those of the task replace them.
  let variables: [String]
  let directory: String
  /// Whether this machine also has the `srun` of Slurm.
  private let hasOtherSrun: Bool

  /// - Parameters:
  ///   - data: The node's directory.
  ///   - cpuMillis: The CPUs of the node. Scripts with a node for themselves may use all of them.
  init(in data: String, cpuMillis: Int64) {
    directory = data + "/slurm"
    let searchPath = "/usr/bin:/usr/local/bin:" + (getenv("PATH").map { String(cString: $0) } ?? "")
    hasOtherSrun = searchPath.split(separator: ":").contains { access("\($0)/srun", X_OK) == 0 }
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
  /// Login shells set the `PATH` anew, so Bash also gets a handler for missing commands. Only a function can hide
  /// another `srun`. It is the last choice, because `kill $!` doesn't reach its program.
  func prependingToPath(by variables: [String], of spawn: AgentEffect.Spawn) -> [String] {
    let path = "PATH="
    let variables = variables.map { variable in
      variable.hasPrefix(path) ? "\(path)\(directory):\(variable.dropFirst(path.count))" : variable
    }
    let program = "\(directory)/srun".replacing("'", with: #"'\''"#)
    var functions = [
      #"BASH_FUNC_command_not_found_handle%%=() {  [ "$1" != srun ] || exec '\#(program)' "${@:2}"; "#
        + #"echo "$0: line ${BASH_LINENO-1}: $1: command not found" >&2; return 127; }"#
    ]
    if hasOtherSrun, spawn.mayChangePath { functions.append("BASH_FUNC_srun%%=() {  '\(program)' \"$@\"\n}") }
    return functions.overridden(by: variables)
  }
}

extension AgentEffect.Spawn {
  /// Whether the command or its script contains a text.
  func mentions(_ text: String) -> Bool {
    (template.command + arguments).contains { strstr($0, text) != nil }
  }

  fileprivate var mayChangePath: Bool {
    ["PATH=", "sh -", "source ", "\n. ", " . ", "module ", "ml "].contains(where: mentions)
  }
}

extension TaskTemplate {
  /// `nil`: the script requests only one process per node.
  var cpusOfEachSlurmProcess: Int64? {
    slurmCount("SLURM_TASKS_PER_NODE") > 1 ? slurmCount("SLURM_CPUS_PER_TASK") : nil
  }
}
