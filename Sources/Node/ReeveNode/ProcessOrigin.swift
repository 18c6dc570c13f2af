/// The kernel's facts about a process that show which task has started it.
///
/// The first process of a task leads a session. Processes of other tasks can't join that session.
package struct ProcessOrigin: Sendable {
  /// The sessions of the process and of its ancestors.
  private var sessions: Set<Int32> = []
  private let groups: String?

  /// A task can make its process tree deep, so that reading all ancestors would take long.
  private static let ancestorsMax = 64

  package init(of pid: Int32) {
    groups = Self.groups(of: pid)
    var next = pid
    for _ in 0..<Self.ancestorsMax {
      guard let status = ProcessStatus(of: next) else { break }
      sessions.insert(status.session)
      next = status.parent
    }
  }

  /// Finds the task that has started the process.
  ///
  /// A daemon has left its session and its parent. Only its control group still shows its task.
  /// - Parameter tasks: the first process of each task.
  /// - Returns: `nil` if the process belongs to none of them.
  package func task<ID>(among tasks: [ID: Int32]) -> ID? {
    (tasks.first { sessions.contains($0.value) } ?? tasks.first { isInOwnGroups(of: $0.value) })?.key
  }

  private func isInOwnGroups(of first: Int32) -> Bool {
    guard let lines = groups?.split(separator: "\n"), let firstGroups = Self.groups(of: first),
      let parent = ProcessStatus(of: first)?.parent,
      let parentGroups = Self.groups(of: parent)?.split(separator: "\n")
    else { return false }
    // Tasks without limits all stay in the groups of their supervisor. Containers are in groups below the task's.
    let ownMemberships = firstGroups.split(separator: "\n").filter { !parentGroups.contains($0) }
    return !ownMemberships.isEmpty
      && ownMemberships.allSatisfy { group in lines.contains { $0 == group || $0.hasPrefix(group + "/") } }
  }

  private static func groups(of pid: Int32) -> String? { Files.text("/proc/\(pid)/cgroup") }
}
