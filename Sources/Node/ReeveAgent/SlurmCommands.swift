import Glibc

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
    let host = Self.hostName
    // `mpirun` compares these names with that of the machine, so the node's name in Reeve isn't enough.
    variables =
      ["SLURM_CPUS_ON_NODE=\(cpus)", "SLURM_JOB_CPUS_PER_NODE=\(cpus)"]
      + ["SLURMD_NODENAME", "SLURM_JOB_NODELIST", "SLURM_NODELIST"].map { "\($0)=\(host)" }
    guard let programs = TaskEnvironment.programs else { return }
    mkdir(directory, 0o755)
    // Tasks may have another user, and this process any umask.
    chmod(directory, 0o755)
    // `reeve` runs a step if it is started by this name. Tasks may use the old link until the new one exists.
    let link = "\(directory)/srun"
    unlink(link + ".new")
    symlink("\(programs)/reeve", link + ".new")
    rename(link + ".new", link)
  }

  private static var hostName: String {
    var name = [CChar](repeating: 0, count: 65)
    guard gethostname(&name, 64) == 0 else { return "localhost" }
    return name.withUnsafeBufferPointer { $0.baseAddress.map { String(cString: $0) } ?? "localhost" }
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
