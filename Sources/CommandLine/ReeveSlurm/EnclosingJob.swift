import Glibc
import ReeveClient

/// The job for Slurm in which this process runs. Some clients remove all variables before they call a command.
enum EnclosingJob {
  /// Agents give this variable to all jobs for Slurm.
  private static let mark = "REEVE_SLURM_COMMANDS"
  /// `AT_SECURE` of getauxval(3).
  private static let secureEntry: UInt = 23
  static let clusterVariables = [
    "REEVE_ADDRESS", "REEVE_CLUSTER", "REEVE_DATA", "REEVE_LOGIN_SOCKET", "REEVE_TOKEN_FILE",
  ]

  /// The directory with the node's links for the commands. `nil`: this process is outside of such a job.
  static var commands: String? { variable(mark) }

  /// Returns a variable of this process, or else that of its job.
  static func variable(_ name: String) -> String? { ClusterAddress.variable(name) ?? removedVariables[name] }

  /// The variables of the nearest ancestor in the job. Empty if this process still names a cluster.
  private static let removedVariables: [String: String] = {
    guard clusterVariables.allSatisfy({ ClusterAddress.variable($0) == nil }) else { return [:] }
    for process in sequence(first: "\(getppid())", next: parent) {
      // Under `sudo`, root could read the caller's variables, and would run the caller's programs.
      if hasGainedRights(process) { break }
      var status = stat()
      guard stat("/proc/\(process)/environ", &status) == 0, status.st_uid == geteuid() else { continue }
      let pairs = fields(in: "/proc/\(process)/environ", endedBy: 0).map {
        $0.split(separator: "=", maxSplits: 1)
      }
      let variables = Dictionary(pairs.filter { $0.count == 2 }.map { (String($0[0]), String($0[1])) }) { $1 }
      if variables[mark] != nil { return variables }
    }
    return [:]
  }()

  /// Whether a process has gained rights at its start, as `sudo` does. It belongs to root, but has the caller's variables.
  private static func hasGainedRights(_ process: String) -> Bool {
    guard let file = fopen("/proc/\(process)/auxv", "re") else { return false }
    defer { fclose(file) }
    var entry: [UInt] = [0, 0]
    while fread(&entry, MemoryLayout<UInt>.size, 2, file) == 2 {
      if entry[0] == secureEntry { return entry[1] != 0 }
    }
    return false
  }

  private static func parent(of process: String) -> String? {
    fields(in: "/proc/\(process)/status", endedBy: UInt8(ascii: "\n")).first { $0.hasPrefix("PPid:") }?
      .filter(\.isNumber)
  }

  /// Empty: the process has ended, or belongs to another user.
  private static func fields(in path: String, endedBy end: UInt8) -> [String] {
    guard let file = fopen(path, "re") else { return [] }
    var field = UnsafeMutablePointer<CChar>?.none
    var capacity = 0
    var fields = [String]()
    while getdelim(&field, &capacity, Int32(end), file) > 0, let field {
      fields.append(String(cString: field))
    }
    free(field)
    fclose(file)
    return fields
  }
}
