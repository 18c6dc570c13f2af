import ReeveModel

/// The tasks that a search along dependencies has reached. An array costs as much as its ranges, not its tasks.
struct VisitedTasks {
  private var singleTasks: Set<TaskNumber> = []
  /// By the first task of the array.
  private var arrays: [TaskNumber: RunLengthMap<Bool>] = [:]

  /// Adds some tasks of one entry.
  /// - Returns: those that are new.
  mutating func insert(_ taskIndices: Range<Int>, of job: JobNumber, in jobs: JobTable) -> [Range<Int>] {
    guard let array = jobs[job].layout.array(at: taskIndices.lowerBound) else {
      return singleTasks.insert(jobs[job].task(taskIndices.lowerBound)).inserted ? [taskIndices] : []
    }
    let first = jobs[job].task(jobs[job].layout.arrays[array].start)
    let added = arrays[first, default: RunLengthMap()].ranges(in: taskIndices) { $0 == nil }
    arrays[first, default: RunLengthMap()].set(added, to: true)
    return added
  }
}

extension RunLengthMap {
  /// The parts of a range whose value satisfies a condition.
  func ranges(in range: Range<Int>, where isWanted: (Value?) -> Bool) -> [Range<Int>] {
    var ranges = [Range<Int>]()
    var start = range.lowerBound
    while start < range.upperBound {
      let (value, indices) = run(in: start..<range.upperBound)
      if isWanted(value) { ranges.append(indices) }
      start = indices.upperBound
    }
    return ranges
  }
}
