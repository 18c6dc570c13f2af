import Glibc

/// Finds the processes of a running task.
enum TaskProcesses {
  /// The members of the task's control group. Without one, the members of its session.
  /// - Parameter first: the task's first process.
  /// - Returns: their IDs, in any order.
  static func all(ofTask first: Int32) -> [Int32] {
    let groups = ControlGroups.directories(ofTask: first)
    guard groups.isEmpty else { return Array(Set(groups.flatMap { members(of: $0, depth: depthMax) })) }
    return ((try? Files.list("/proc")) ?? []).compactMap { Int32($0) }.filter { getsid($0) == first }
  }

  /// Containers are in groups below that of their task.
  private static let depthMax = 4

  private static func members(of group: String, depth: Int) -> [Int32] {
    let directMembers = (Files.text("\(group)/cgroup.procs") ?? "").split(separator: "\n").compactMap {
      Int32($0)
    }
    var fileStatus = stat()
    // A directory has two links, and one for each directory in it.
    guard depth > 0, stat(group, &fileStatus) == 0, fileStatus.st_nlink > 2 else { return directMembers }
    return directMembers
      + ((try? Files.list(group)) ?? []).flatMap { members(of: "\(group)/\($0)", depth: depth - 1) }
  }
}
