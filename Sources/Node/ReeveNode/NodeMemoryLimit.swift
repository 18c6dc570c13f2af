import Glibc

/// The memory limit of all tasks of a node together, which the kernel enforces.
package enum NodeMemoryLimit {
  /// Sets the limit of the group that contains the control groups of all tasks.
  ///
  /// Files in memory never cause the end of a task, because the kernel frees them first.
  /// - Parameters:
  ///   - offered: the memory that the node offers, in bytes.
  ///   - directory: the node's directory. Its file `groups` lists the groups of the supervisor.
  /// - Throws: if the kernel rejects the limit, for example because the tasks already use more.
  package static func set(_ offered: Int64, in directory: String) throws(FileError) {
    let limit = "\(bytes(offered))"
    for group in (Files.text("\(directory)/groups") ?? "").split(separator: "\n") {
      if exists("\(group)/memory.max") {
        // Swap is no way around the limit. The file is missing if the kernel doesn't count swap.
        try? Files.writeSetting("0", to: "\(group)/memory.swap.max")
        try Files.writeSetting(limit, to: "\(group)/memory.max")
      } else if exists("\(group)/memory.limit_in_bytes") {
        // Before Linux 5.11, a limit doesn't include the groups below without this.
        try? Files.writeSetting("1", to: "\(group)/memory.use_hierarchy")
        // The limit with swap can't be lower than the one without. It is raised first, or lowered last.
        try? Files.writeSetting(limit, to: "\(group)/memory.memsw.limit_in_bytes")
        try Files.writeSetting(limit, to: "\(group)/memory.limit_in_bytes")
        try? Files.writeSetting(limit, to: "\(group)/memory.memsw.limit_in_bytes")
      }
    }
  }

  /// The limit in bytes. It is 3 % higher than the offer, because the kernel needs some memory for the
  /// groups. Otherwise tasks could be killed although each one keeps to its request.
  package static func bytes(_ offered: Int64) -> Int64 { offered + offered / 32 }

  private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
}
