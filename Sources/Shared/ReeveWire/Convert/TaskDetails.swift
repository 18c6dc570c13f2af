import FoundationEssentials
import ReeveModel

extension Reeve_V1_TaskDetails {
  init(_ details: TaskView.Details, at index: UInt32) {
    self.init()
    self.place = index
    command = details.command
    environment = details.environment.map { Reeve_V1_Variable($0) }
    after = details.after
    cancelledBy = details.cancelledBy
    if let own = details.container { container = Reeve_V1_ContainerSpec(own) }
    if let value = details.value { self.value = [value] }
    attempts = details.attempts.map { Reeve_V1_AttemptView($0) }
    durableMicros = details.durable.microseconds
    queuedMicros = details.queued.microseconds
    if let source = details.prioritySource { prioritySource = Reeve_V1_PrioritySource(source) }
    if let found = details.live { live = Reeve_V1_LiveUse(found) }
    guard let end = details.end else { return }
    message = end.message
    stdoutTail = Data(end.stdoutTail)
    stderrTail = Data(end.stderrTail)
    outputs = end.outputs.values.map { Reeve_V1_Variable($0) }
  }
}

extension TaskView.Details {
  /// Decodes details. `end` is `nil` if all its fields are empty.
  init(wire: Reeve_V1_TaskDetails) throws(WireError) {
    var end = TaskEnd.Detail(
      message: wire.message,
      stdoutTail: wire.stdoutTail,
      stderrTail: wire.stderrTail
    )
    end.outputs = try TaskOutputs("outputs", wire: wire.outputs)
    self.init(
      command: wire.command,
      environment: wire.environment.map { TaskTemplate.Variable(wire: $0) },
      after: wire.after,
      end: end == TaskEnd.Detail() ? nil : end,
      attempts: try parts("attempts", wire.attempts, AttemptView.init(wire:))
    )
    durable = try WallTime("durable_micros", wire: wire.durableMicros)
    queued = try WallTime("queued_micros", wire: wire.queuedMicros)
    prioritySource = wire.hasPrioritySource ? TaskView.PrioritySource(wire: wire.prioritySource) : nil
    value = wire.value.first
    cancelledBy = wire.cancelledBy
    if wire.hasContainer { container = try ContainerSpec("container", wire: wire.container) }
    if wire.hasLive { live = LiveUse(wire: wire.live) }
  }
}

extension Reeve_V1_PrioritySource {
  init(_ source: TaskView.PrioritySource) {
    self.init()
    (priority, task) = (source.priority, source.task)
  }
}

extension TaskView.PrioritySource {
  init(wire: Reeve_V1_PrioritySource) { self.init(priority: wire.priority, task: wire.task) }
}
