import ReeveModel

// Ranges of similar tasks.
extension Job {
  /// End of the range of tasks like the one at `taskIndex`. They share its template and array.
  func end(ofTasksLike taskIndex: Int, before limit: Int) -> Int {
    let limit = resized.isEmpty ? limit : resized.run(in: taskIndex..<limit).indices.upperBound
    if let array = layout.array(at: taskIndex) { return min(limit, layout.arrays[array].end) }
    if spec.templates.count == 1, layout.arrays.isEmpty { return limit }
    let template = template(at: taskIndex)
    var end = taskIndex + 1
    while end < limit, layout.array(at: end) == nil, self.template(at: end) == template { end += 1 }
    return end
  }

  /// Calls `body` with each range of tasks that have the same state.
  func forEachRun(in taskIndices: Range<Int>, _ body: (TaskState, _ isHeld: Bool, Range<Int>) -> Void) {
    var taskIndex = taskIndices.lowerBound
    while taskIndex < taskIndices.upperBound {
      let run = states.run(in: taskIndex..<taskIndices.upperBound)
      body(run.state, run.isHeld, run.indices)
      taskIndex = run.indices.upperBound
    }
  }

  /// Index of the first task in a range that hasn't ended.
  func firstUnfinished(in taskIndices: Range<Int>) -> Int? {
    var remainingIndices = taskIndices
    while !remainingIndices.isEmpty {
      let run = states.run(in: remainingIndices)
      guard run.state.isTerminal else { return run.indices.lowerBound }
      remainingIndices = run.indices.upperBound..<remainingIndices.upperBound
    }
    return nil
  }

  /// Ranges of tasks whose state satisfies a condition.
  func runs(in taskIndices: Range<Int>, where isWanted: (TaskState, _ isHeld: Bool) -> Bool) -> [TaskRange] {
    var runs: [TaskRange] = []
    forEachRun(in: taskIndices) { state, isHeld, taskIndices in
      if isWanted(state, isHeld) { runs.append(run(taskIndices), joining: true) }
    }
    return runs
  }
}

extension JobTable {
  /// Arrays in all parts of a job.
  func arrays(of head: JobNumber) -> [(part: JobNumber, array: Int)] {
    parts(of: head).flatMap { part in self[part].spec.arrays.indices.map { (part, $0) } }
  }
}
