import Glibc

/// The resources of this machine that its tasks can use.
package struct Machine: Equatable, Sendable {
  /// CPUs that this process may use, limited by the quota of its cgroup. In thousandths of a CPU.
  package var cpuMillis: Int
  /// The machine's memory, or the cgroup's limit if that is lower.
  package var memoryBytes: UInt64
  /// The size of the file system of the node's directory. The part that is free changes.
  package var diskBytes: UInt64
  /// Changes with every boot. PIDs are only valid together with it.
  package var bootID: String
  package var hostname: String

  /// The ID of the running boot.
  package static let currentBootID = trimmed(Files.text("/proc/sys/kernel/random/boot_id") ?? "")

  /// Reads the resources from the kernel. A limit that can't be read doesn't apply.
  /// - Parameters:
  ///   - directory: a directory on the file system whose size counts.
  ///   - root: the directory that contains `proc` and `sys`.
  /// - Returns: the resources, limited by the cgroups of this process.
  /// - Throws: if the size of the memory or the disk can't be read.
  package static func discover(directory: String, root: String = "") throws(FileError) -> Machine {
    let groups = ControlGroups(root: root)
    let allowedMillis = allowedCPUs(root) * 1000
    let memory = try memoryTotal(root)
    return Machine(
      cpuMillis: max(1, min(allowedMillis, groups.cpuMillis ?? allowedMillis)),
      memoryBytes: min(memory, groups.memoryBytes ?? memory),
      diskBytes: try capacityBytes(of: directory),
      bootID: trimmed(Files.text("\(root)/proc/sys/kernel/random/boot_id") ?? ""),
      hostname: trimmed(Files.text("\(root)/proc/sys/kernel/hostname") ?? "localhost")
    )
  }

  /// Returns the size of the file system that contains a directory.
  package static func capacityBytes(of directory: String) throws(FileError) -> UInt64 {
    var fileSystemStatus = statvfs()
    guard statvfs(directory, &fileSystemStatus) == 0 else {
      throw FileError(action: "get the size of \(directory)", errno: errno)
    }
    return UInt64(fileSystemStatus.f_blocks) * UInt64(fileSystemStatus.f_frsize)
  }

  /// The number of processes and threads that the kernel allows.
  package static func processesMax(root: String = "") -> Int {
    let limits = ["pid_max", "threads-max"].compactMap {
      Int(trimmed(Files.text("\(root)/proc/sys/kernel/\($0)") ?? ""))
    }
    // The kernel's own default.
    return limits.min() ?? 32_768
  }

  /// Counts the CPUs that this process may use.
  private static func allowedCPUs(_ root: String) -> Int {
    let usable = processors(of: "self", root: root)
    return usable.isEmpty ? max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) : usable.count
  }

  /// Returns the numbers of the CPUs that are online and in the affinity mask of a process, sorted. Empty:
  /// the kernel doesn't say.
  ///
  /// Reads files of the kernel, because Swift can't import the C library's call.
  package static func processors(of process: String, root: String = "") -> [Int] {
    let status = (Files.text("\(root)/proc/\(process)/status") ?? "").split(separator: "\n")
    let line = status.first { $0.hasPrefix("Cpus_allowed_list:") }
    let allowedProcessors = line.map { parseNumberList($0.drop { $0 != ":" }.dropFirst()) }
    let online = Files.text("\(root)/sys/devices/system/cpu/online").map { parseNumberList($0[...]) }
    return (allowedProcessors.map { $0.intersection(online ?? $0) } ?? online ?? []).sorted()
  }

  /// Parses a list of the kernel, such as `0-3,8`.
  private static func parseNumberList(_ list: Substring) -> Set<Int> {
    var result: Set<Int> = []
    for part in list.split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
      let ends = part.split(separator: "-").compactMap { Int($0) }
      if let first = ends.first, let last = ends.last, first <= last { result.formUnion(first...last) }
    }
    return result
  }

  private static func memoryTotal(_ root: String) throws(FileError) -> UInt64 {
    guard let total = memory("MemTotal:", in: Files.text("\(root)/proc/meminfo") ?? "") else {
      throw FileError(action: "read MemTotal in \(root)/proc/meminfo", errno: EINVAL)
    }
    return total
  }

  /// Returns the bytes after a key of `/proc/meminfo`.
  static func memory(_ word: String, in text: String) -> UInt64? {
    let line = text.split(separator: "\n").first { $0.hasPrefix(word) }
    return line?.split(separator: " ").dropFirst().first.flatMap { UInt64($0) }.map { $0 << 10 }
  }
}

private func trimmed(_ text: String) -> String { String(text.prefix { $0 != "\n" }) }
