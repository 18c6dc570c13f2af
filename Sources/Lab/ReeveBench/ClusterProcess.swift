import Glibc

/// A process of a cluster.
struct ClusterProcess: Hashable, Sendable {
  /// The name of its log, such as `master-2`.
  var name: String
  /// The role of the process: `master`, `rack` or `agent`.
  var role: String
  var pid: pid_t

  /// The roles that a process has started, sorted by process ID.
  static func roles(of parent: pid_t) -> [ClusterProcess] {
    guard let directory = opendir("/proc") else { return [] }
    defer { closedir(directory) }
    var roleProcesses: [ClusterProcess] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: entry.pointee.d_name) {
        String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
      }
      guard let pid = pid_t(name), ProcessTimes.parent(of: pid) == parent,
        let arguments = readSmallFile("/proc/\(pid)/cmdline")?.split(separator: "\0"), arguments.count > 1,
        ["master", "rack", "agent"].contains(arguments[1])
      else { continue }
      roleProcesses.append(ClusterProcess(name: logName(of: pid), role: String(arguments[1]), pid: pid))
    }
    return roleProcesses.sorted { $0.pid < $1.pid }
  }

  /// The name of the log to which a process writes, such as `rack-0` for `DIR/log/rack-0.log`.
  private static func logName(of pid: pid_t) -> String {
    var buffer = [CChar](repeating: 0, count: 4_096)
    let count = max(0, readlink("/proc/\(pid)/fd/2", &buffer, buffer.count))
    let path = String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let file = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
    return String(file.prefix { $0 != "." })
  }

  /// The current memory in KiB. 0: the process is gone.
  var memory: Int { status("VmRSS:") }
  /// The largest memory so far, in KiB.
  var memoryPeak: Int { status("VmHWM:") }

  private func status(_ field: String) -> Int {
    let lines = (readSmallFile("/proc/\(pid)/status") ?? "").split(separator: "\n")
    return lines.first { $0.hasPrefix(field) }.flatMap { Int($0.filter(\.isNumber)) } ?? 0
  }
}
