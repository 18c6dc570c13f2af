/// Thresholds for giving tasks more memory than they requested.
package enum MemoryGrowth {
  /// Usage above which a task will soon need more memory: 80 %.
  package static func nearlyFull(_ memory: Int64) -> Int64 { memory / 5 * 4 }
}

// Memory for retries of tasks that ran out of memory. It doubles each time, up to `memoryMax`.
extension TaskTemplate {
  /// Bytes for each retry, ascending. Empty: the task may not exceed its request.
  package var memorySteps: [Int64] {
    guard let memoryMax, resources.memory > 0 else { return [] }
    var steps: [Int64] = []
    var memory = resources.memory
    while memory < memoryMax {
      memory = memory > memoryMax / 2 ? memoryMax : 2 * memory
      steps.append(memory)
    }
    return steps
  }

  /// Chooses the next memory step for a task that ran out of memory.
  /// - Parameter peak: the highest known memory usage in bytes.
  /// - Returns: the first step that `peak` wouldn't nearly fill, or the last step, counted from 1. 0: none is left.
  package func memoryStep(forPeak peak: Int64) -> UInt8 {
    let steps = memorySteps
    return UInt8(steps.firstIndex { peak < MemoryGrowth.nearlyFull($0) }.map { $0 + 1 } ?? steps.count)
  }

  /// The change that gives a task the memory of a step, counted from 1.
  package func change(forMemoryStep step: UInt8) -> ResourceChange {
    ResourceChange(memory: memorySteps.prefix(Int(step)).last.map { .to($0) })
  }
}
