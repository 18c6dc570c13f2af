/// Finds cycles in the dependencies of a job, with Kahn's algorithm.
///
/// Tasks without dependents are removed until none is left. If tasks remain, there is a cycle. The algorithm
/// needs neither reverse edges nor recursion, so a chain may have ten million tasks.
package struct DependencyGraph {
  private let job: JobSpec

  /// Uses the dependencies of `job`. Its columns must already be validated.
  package init(of job: JobSpec) { self.job = job }

  /// Finds a cycle as indices of entries. Each waits for the next, and the last for the first.
  ///
  /// The lowest index comes first. `nil`: there is no cycle.
  /// - Complexity: O(tasks + edges). If tasks only wait for earlier ones, one pass over the edges.
  package func cycle() -> [Int]? {
    if pointsBackOnly { return nil }
    let unmetCounts = removeLeaves()
    guard let start = unmetCounts.firstIndex(where: { $0 > 0 }) else { return nil }
    return circle(from: start, within: unmetCounts)
  }

  /// Throws a refusal that shows the cycle, if there is one.
  package func validate() throws(Refusal) {
    if let cycle = cycle() {
      throw Refusal(
        .cycle,
        field: "tasks[\(cycle[0])].after",
        "dependency cycle: \(path(cycle))",
        hint: "remove one of these dependencies"
      )
    }
  }

  /// Formats a cycle as `a → b → a`. The middle of a long one is left out.
  private func path(_ cycle: [Int]) -> String {
    var names = cycle.prefix(12).map { job.taskNames[$0] }
    if cycle.count > 12 {
      names[10] = "(\(cycle.count - 11) more)"
      names[11] = job.taskNames[cycle[cycle.count - 1]]
    }
    return (names + [job.taskNames[cycle[0]]]).joined(separator: " → ")
  }

  private var pointsBackOnly: Bool {
    for task in 0..<job.entryCount {
      for edge in job.dependencyRange(task) where job.dependencies[edge] >= task { return false }
    }
    return true
  }

  /// Removes tasks without dependents, and returns how many dependents each task has left.
  private func removeLeaves() -> [UInt32] {
    var unmetCounts = [UInt32](repeating: 0, count: job.entryCount)
    for dependency in job.dependencies { unmetCounts[Int(dependency)] += 1 }
    var free = unmetCounts.indices.filter { unmetCounts[$0] == 0 }
    while let task = free.popLast() {
      for edge in job.dependencyRange(task) {
        let dependency = Int(job.dependencies[edge])
        unmetCounts[dependency] -= 1
        if unmetCounts[dependency] == 0 { free.append(dependency) }
      }
    }
    return unmetCounts
  }

  /// Follows remaining dependents until a task repeats. Each remaining task has at least one.
  private func circle(from start: Int, within unmetCounts: [UInt32]) -> [Int] {
    var waiter = [Int](repeating: -1, count: job.entryCount)
    for task in 0..<job.entryCount where unmetCounts[task] > 0 {
      for edge in job.dependencyRange(task) { waiter[Int(job.dependencies[edge])] = task }
    }
    var seenAt = [Int](repeating: -1, count: job.entryCount)
    var walked: [Int] = []
    var task = start
    while seenAt[task] < 0 {
      seenAt[task] = walked.count
      walked.append(task)
      task = waiter[task]
    }
    let circle = Array(walked[seenAt[task]...].reversed())
    let first = circle.indices.min { circle[$0] < circle[$1] } ?? 0
    return Array(circle[first...] + circle[..<first])
  }
}
