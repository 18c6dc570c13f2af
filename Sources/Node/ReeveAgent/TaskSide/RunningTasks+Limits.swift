import ReeveModel
import ReeveNode
import ReeveRuntime

extension RunningTasks {
  /// Notes the first process of an attempt.
  func started(_ attempt: AttemptID, _ pid: Int32) {
    inputs.started(attempt)
    _ = running.change(attempt) { $0.pid = pid }
  }

  /// Ends the input, the requests and the connections of an attempt. `nil`: it wasn't running.
  @discardableResult func remove(_ attempt: AttemptID) -> AttemptMetadata? {
    let metadata = running.remove(attempt)
    inputs.ended(attempt)
    requestHandler.ended(attempt)
    requestHandler.callers.ended(attempt)
    return metadata
  }

  /// Chooses the processors to which an attempt is pinned. Empty: the kernel chooses them all the time.
  func pin(_ attempt: AttemptID, _ resources: Resources) -> [Int] {
    guard let pins else { return [] }
    return pins.choose(
      for: resources.cpuMillis,
      besides: running.all.filter { $0.key != attempt }.map(\.value.processors)
    )
  }

  /// Changes the resources of an attempt.
  /// - Returns: The changed limits, and the metadata for the supervisor. `nil`: the attempt has ended.
  func resize(_ attempt: AttemptID, to resources: Resources, timeLimit: TimeSpan?, limits kind: TaskLimits)
    -> (
      limits: ProcessLimits, metadata: AttemptMetadata
    )?
  {
    guard let oldMetadata = running[attempt] else { return nil }
    var limits = kind.limits(of: resources)
    if oldMetadata.isExclusive { limits.cpuLimitMillis = 0 }
    // If the memory stays the same, its limit does, too. Otherwise a task without a limit would get one.
    let hasNewLimit = resources.memory != oldMetadata.resources.memory
    if !hasNewLimit { limits.memory = 0 }
    var processors = oldMetadata.processors
    if let pins, !oldMetadata.isExclusive, resources.cpuMillis != oldMetadata.resources.cpuMillis {
      processors = pin(attempt, resources)
      limits.processors = pins.change(from: oldMetadata.processors, to: processors)
    }
    // The attempt may have started or ended meanwhile.
    let new = running.change(attempt) { metadata in
      metadata.resources = resources
      if let timeLimit { metadata.timeLimit = timeLimit }
      metadata.processors = processors
      if hasNewLimit { metadata.hasMemoryLimit = true }
    }
    return new.map { (limits, $0) }
  }
}

extension AttemptMetadata {
  /// Adds the pins of a process that an earlier agent has started.
  func recovering(_ pins: ProcessorPins?) -> AttemptMetadata {
    guard let pins, let pid else { return self }
    var metadata = self
    metadata.processors = pins.recover(pid)
    return metadata
  }
}

extension ProcessorPins {
  /// The pins for the tasks of an agent. `nil`: they aren't pinned.
  init?(_ options: AgentOptions) {
    guard options.limits == .hard else { return nil }
    self.init(
      Machine.processors(of: "self"),
      node: options.membership.node,
      cpuMillis: options.membership.resources.cpuMillis
    )
  }
}
