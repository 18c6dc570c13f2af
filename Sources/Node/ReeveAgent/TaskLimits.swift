import ReeveNode
import ReeveModel

/// The way in which resources of tasks are limited.
package enum TaskLimits: String, Sendable, CaseIterable {
  /// No limits, and no cgroups.
  case none
  /// Explicitly requested memory is a limit, and so is the memory of the node for all tasks together. CPUs
  /// are shared in proportion to the requests, and the number of processes is limited to protect the machine.
  case soft
  /// Like `soft`, but a task never gets more CPUs than it has requested. If these are whole ones, it is
  /// pinned to them.
  case hard

  /// The maximum number of processes per task. It is far more than programs need and far less than machines
  /// support.
  static let processesMax: UInt64 = 16_384

  /// The limits for a new attempt. `output` is the number of bytes to keep of each stream. 0: all.
  func limits(of template: TaskTemplate, output: UInt64) -> ProcessLimits {
    var limits = limits(of: template.resources)
    if self != .none { limits.memory = UInt64(clamping: template.memoryLimit ?? 0) }
    // No other task could use the rest of the node.
    if template.placement.isExclusive { limits.cpuLimitMillis = 0 }
    limits.output = output
    return limits
  }

  /// The limits for resources that were all requested explicitly.
  func limits(of resources: Resources) -> ProcessLimits {
    guard self != .none else { return ProcessLimits() }
    let cpu = UInt64(clamping: resources.cpuMillis)
    return ProcessLimits(
      memory: UInt64(clamping: resources.memory),
      cpuMillis: max(1, cpu),
      cpuLimitMillis: self == .hard ? cpu : 0,
      processes: Self.processesMax
    )
  }
}
