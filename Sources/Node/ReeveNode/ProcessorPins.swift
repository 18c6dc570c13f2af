/// Chooses the processors to which tasks are pinned.
///
/// Only tasks that request whole CPUs are pinned. The kernel moves the others to processors with time left.
package struct ProcessorPins: Sendable {
  /// The processors in the order in which tasks get them.
  private let processors: [Int]

  /// - Parameters:
  ///   - processors: the numbers of the processors that tasks can use.
  ///   - node: the name of the node. The nodes of `reeve up` are numbered and share a machine, so each begins
  ///     with another processor.
  ///   - cpuMillis: the thousandths of a CPU that the node offers.
  package init(_ processors: [Int], node: String, cpuMillis: Int64) {
    let number = Int(String(node.reversed().prefix(while: \.isNumber).reversed())) ?? 0
    let start = number.multipliedReportingOverflow(by: Int(clamping: cpuMillis / 1000)).partialValue
    let first = processors.isEmpty ? 0 : Int(start.magnitude % processors.count.magnitude)
    self.processors = Array(processors[first...] + processors[..<first])
  }

  /// Selects the processors for a task. Those that the fewest other tasks have come first.
  /// - Parameters:
  ///   - cpuMillis: the thousandths of a CPU that the task requests.
  ///   - busyProcessors: the processors of each pinned task. Only evaluated if the task can be pinned.
  /// - Returns: the numbers, sorted. Empty: the task isn't pinned.
  package func choose(for cpuMillis: Int64, besides busyProcessors: @autoclosure () -> [[Int]]) -> [Int] {
    let count = Int(clamping: cpuMillis / 1000)
    guard cpuMillis % 1000 == 0, count > 0, count < processors.count else { return [] }
    var tasksByProcessor: [Int: Int] = [:]
    for processor in busyProcessors().joined() { tasksByProcessor[processor, default: 0] += 1 }
    let sortedIndices = processors.indices.sorted { a, b in
      (tasksByProcessor[processors[a], default: 0], a) < (tasksByProcessor[processors[b], default: 0], b)
    }
    return sortedIndices.prefix(count).map { processors[$0] }.sorted()
  }

  /// The pins of a running task, as the kernel has them. Empty: it isn't pinned.
  package func recover(_ pid: Int32) -> [Int] {
    let allowedProcessors = Machine.processors(of: "\(pid)")
    return allowedProcessors.count < processors.count ? allowedProcessors : []
  }

  /// The new pins of a resized task. A task that is no longer pinned gets all processors.
  package func change(from oldProcessors: [Int], to newProcessors: [Int]) -> [Int] {
    newProcessors.isEmpty && !oldProcessors.isEmpty ? processors.sorted() : newProcessors
  }
}
