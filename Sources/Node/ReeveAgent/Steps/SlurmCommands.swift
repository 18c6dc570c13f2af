import Glibc
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Slurm's commands and the variables that describe the node, for scripts for Slurm.
struct SlurmCommands: Sendable {
  /// The variables that depend on the node. Those of the task replace them.
  private let nodeVariables: [String]
  let directory: String
  /// The commands of which this machine also has the original.
  private let duplicates: [String]
  /// Steps replace this variable on other nodes, so that shell code can refer to it.
  private static let directoryVariable = "REEVE_SLURM_COMMANDS"
  private static let startupFile = ".bash-env"
  /// The redirection hides these lines from `bash -x`.
  private static let startupText = """
    {
      shopt -q login_shell || return 0
      [[ :$PATH: == *":$\(directoryVariable):"* ]] || PATH=$\(directoryVariable):$PATH
    } 2>/dev/null

    """

  /// Each command with its program. In a job, `srun` only starts steps.
  static let programs = SlurmPrograms.names.map {
    (name: $0, path: $0 == "srun" ? StepServers.program : Executable.beside("reeve"))
  }

  /// - Parameters:
  ///   - data: The node's directory.
  ///   - cpuMillis: The CPUs of the node. Scripts with a node for themselves may use all of them.
  init(in data: String, cpuMillis: Int64) {
    directory = data + "/slurm"
    let searchPath = "/usr/bin:/usr/local/bin:" + (getenv("PATH").map { String(cString: $0) } ?? "")
    duplicates = SlurmPrograms.names.filter { SlurmPrograms.original($0, in: searchPath) != nil }
    let cpus = max(1, cpuMillis / 1_000)
    let host = Address.machineName
    // `mpirun` compares these names with that of the machine, so the node's name in Reeve isn't enough.
    nodeVariables =
      [
        "SLURM_CPUS_ON_NODE=\(cpus)", "SLURM_JOB_CPUS_PER_NODE=\(cpus)",
        "SLURM_CLUSTER_NAME=\(SlurmVariable.clusterName)",
      ]
      + ["SLURMD_NODENAME", "SLURM_JOB_NODELIST", "SLURM_NODELIST"].map { "\($0)=\(host)" }
    mkdir(directory, 0o755)
    // Tasks may have another user, and this process any umask.
    chmod(directory, 0o755)
    for (name, program) in Self.programs { replace(name) { symlink(program, $0) } }
    replace(Self.startupFile) { path in
      let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
      fchmod(file, 0o644)
      write(file, Self.startupText, Self.startupText.utf8.count)
      close(file)
    }
  }

  /// Lets tasks use the old file until the new one exists.
  private func replace(_ name: String, create: (String) -> Void) {
    let draft = "\(directory)/\(name).new"
    unlink(draft)
    create(draft)
    rename(draft, "\(directory)/\(name)")
  }

  /// The variables from the node and from the master. `account` runs the task. `nil`: the agent's user.
  func variables(of spawn: AgentEffect.Spawn, as account: Account?) -> [String] {
    // The template has the serials, if they apply.
    let names = [SlurmVariable.user, .account, .restartCount].map(\.rawValue)
    let fromMaster = spawn.outputs.filter { names.contains($0.name) }.map { "\($0.name)=\($0.value)" }
    let user = account?.user ?? getuid()
    let group = account?.groups.first ?? getgid()
    let gpus =
      spawn.units.gpuIDs.isEmpty ? [] : ["SLURM_JOB_GPUS=\(spawn.units.gpuIDs.joined(separator: ","))"]
    let start = WallTime.machine.wholeSeconds
    // As in Slurm, a job without a time limit seems to end after a year.
    let limit = spawn.template.timeLimit ?? .seconds(365 * 86_400)
    let times = [
      "SLURM_JOB_START_TIME=\(start)", "SLURM_JOB_END_TIME=\(start + limit.microseconds / 1_000_000)",
    ]
    return nodeVariables + fromMaster + gpus + times + ["SLURM_JOB_UID=\(user)", "SLURM_JOB_GID=\(group)"]
  }

  /// Puts the commands before all other programs.
  ///
  /// Login shells set the `PATH` anew, and Bash then reads `BASH_ENV`. Sites and scripts may replace both, so Bash
  /// also gets a handler for missing commands. Only a function can then hide the original of a command. It is the last
  /// choice, because `kill $!` doesn't reach its program.
  func prependingToPath(by variables: [String], of spawn: AgentEffect.Spawn) -> [String] {
    let path = "PATH="
    let variables = variables.map { variable in
      variable.hasPrefix(path) ? "\(path)\(directory):\(variable.dropFirst(path.count))" : variable
    }
    let commands = #""$\#(Self.directoryVariable)""#
    var defaults = [
      "\(Self.directoryVariable)=\(directory)",
      #"BASH_FUNC_command_not_found_handle%%=() {  [ ! -L \#(commands)/"$1" ] || exec \#(commands)/"$@"; "#
        + #"echo "$0: line ${BASH_LINENO-1}: $1: command not found" >&2; return 127; }"#,
    ]
    // An image has the commands in a usual directory, and may need its own startup file.
    if !spawn.template.hasImage {
      defaults.append("BASH_ENV=${\(Self.directoryVariable)-}/\(Self.startupFile)")
    }
    if !duplicates.isEmpty, spawn.mayChangePath {
      defaults += duplicates.map { "BASH_FUNC_\($0)%%=() {  \(commands)/\($0) \"$@\"\n}" }
    }
    return defaults.overridden(by: variables)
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
