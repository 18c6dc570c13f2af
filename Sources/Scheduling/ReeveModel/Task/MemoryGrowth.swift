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
  /// - Parameters:
  ///   - step: the current step, counted from 1. 0: the original request.
  ///   - peak: the highest known memory usage in bytes.
  /// - Returns: the first step that `peak` wouldn't nearly fill, or the last step. `nil`: `step` is the last.
  package func memoryStep(after step: Int, peak: Int64) -> Int? {
    let steps = memorySteps
    guard step < steps.count else { return nil }
    let next = steps[step...].firstIndex { peak < MemoryGrowth.nearlyFull($0) } ?? steps.count - 1
    return next + 1
  }

  /// Copies the template with another amount of memory.
  fileprivate func with(memory: Int64) -> TaskTemplate {
    var template = self
    template.resources.memory = memory
    template.memoryLimit = memory
    return template
  }
}

extension [TaskTemplate] {
  /// The templates, followed by a copy of each for each of its memory steps.
  package var withMemorySteps: [TaskTemplate] {
    guard contains(where: { $0.memoryMax != nil }) else { return self }
    return self + flatMap { template in template.memorySteps.map { template.with(memory: $0) } }
  }
}
