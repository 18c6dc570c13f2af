import ReeveModel

// The tasks through which priorities are inherited.
extension Job {
  func blocked(in taskIndices: Range<Int>) -> [Range<Int>] {
    if taskIndices.count == 1 { return states[taskIndices.lowerBound] == .blocked ? [taskIndices] : [] }
    var blockedRanges: [Range<Int>] = []
    forEachRun(in: taskIndices) { state, _, taskIndices in
      if state == .blocked { blockedRanges.append(taskIndices) }
    }
    return blockedRanges
  }

  /// Blocked tasks with external dependencies, for a job whose tasks all inherited a priority.
  func waitingOutside(_ value: InheritedPriority) -> [InheritedPriorities.BlockedTasks] {
    let entries = spec.externalDependencies.map { Int($0.entry) }
    return zip(entries, [-1] + entries).flatMap {
      $0 == $1 ? [] : waiting(in: layout.indices(ofEntry: $0), value)
    }
  }

  /// Blocked tasks among those that inherited a priority.
  func waiting(in taskIndices: Range<Int>, _ value: InheritedPriority) -> [InheritedPriorities
    .BlockedTasks]
  {
    guard spec.hasDependencies, counts[.blocked] > 0 else { return [] }
    return blocked(in: taskIndices).flatMap { taskIndices -> [InheritedPriorities.BlockedTasks] in
      var blockedTasks: [InheritedPriorities.BlockedTasks] = []
      var taskIndex = taskIndices.lowerBound
      while taskIndex < taskIndices.upperBound {
        let entry = layout.entry(at: taskIndex)
        let entryIndices = layout.indices(ofEntry: entry).clamped(to: taskIndex..<taskIndices.upperBound)
        blockedTasks.append(
          InheritedPriorities.BlockedTasks(value: value, job: number, entry: entry, taskIndices: entryIndices)
        )
        taskIndex = entryIndices.upperBound
      }
      return blockedTasks
    }
  }
}

extension JobTable {
  /// Jobs that contain a target. For a whole open job, these are all its parts.
  func parts(of target: ExternalTarget) -> [JobNumber] {
    target.isWhole ? parts(of: target.job) : [target.job]
  }
}
