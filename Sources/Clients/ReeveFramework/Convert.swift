import ReeveModel
import ReeveWire

// Converts between the public types and those of ReeveModel.

extension Resources {
  init(_ model: ReeveModel.Resources) {
    self.init(cpus: Double(model.cpuMillis) / 1_000, memory: model.memory, disk: model.disk)
  }
}

/// Returns how many slices of each offer the tasks use. The master computes this the same way.
func slices(of offers: [Offer], takenBy tasks: [FrameworkTask]) -> [Int] {
  var packing = SlicePacking(offers.map { (ReeveModel.Resources($0.shape), $0.count) })
  // Ignores tasks that don't fit, because the master then rejects the call.
  _ = packing.put(tasks.map { (size: ReeveModel.Resources($0.resources), count: 1) })
  return packing.used
}

extension ReeveModel.Resources {
  /// Rounds up to thousandths of a core. The master rejects values that are out of range.
  init(_ amounts: Resources) {
    let millis = (amounts.cpus * 1_000).rounded(.up)
    self.init(
      cpuMillis: millis.isFinite ? Int64(max(-1, min(millis, 1e15))) : -1,
      memory: amounts.memory,
      disk: amounts.disk
    )
  }
}

extension Duration {
  /// Whole microseconds. If they overflow, the result is `Int64.max`.
  var microseconds: Int64 {
    let (seconds, attoseconds) = components
    let (micros, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000)
    return overflow ? Int64.max : micros + attoseconds / 1_000_000_000_000
  }
}

extension Offer {
  init(_ model: FrameworkOffer) {
    self.init(
      id: model.id.rawValue,
      key: model.key,
      shape: Resources(model.resources),
      count: model.count,
      rack: model.rack,
      node: model.node,
      expires: .microseconds(model.expires.microseconds)
    )
  }
}

extension TaskUpdate {
  init(_ model: ReeveModel.TaskUpdate) {
    self.init(
      task: model.task,
      state: State(model.state),
      reason: model.reason.code,
      status: model.status,
      node: model.node
    )
  }
}

extension TaskUpdate.State {
  fileprivate init(_ model: TaskState?) {
    self =
      switch model {
      case nil: .unknown
      case .blocked, .queued: .queued
      case .assigned: .assigned
      case .running: .running
      case .succeeded: .succeeded
      case .failed: .failed
      case .cancelled, .skipped: .cancelled
      }
  }
}

extension FrameworkError {
  init(_ refusal: Refusal) {
    self.init(code: refusal.code.rawValue, field: refusal.field, message: refusal.text)
  }
}

extension Reeve_V1_Demand {
  init(_ demands: [Demand]) {
    self.init()
    shapes = demands.filter { $0.count > 0 }.map { demand in
      Reeve_V1_ShapeDemand(
        ShapeDemand(
          key: demand.key,
          resources: ReeveModel.Resources(demand.shape),
          constraints: demand.constraints.map {
            AttributeConstraint($0.attribute, in: $0.values, isNegated: $0.isNegated)
          },
          count: demand.count,
          racks: demand.racks,
          wait: TimeSpan(microseconds: demand.wait.microseconds),
          isPinned: demand.pinned
        )
      )
    }
  }
}

extension JobSpec {
  /// Creates a template for tasks that only differ in their command.
  init(_ tasks: [FrameworkTask], of framework: String, addition: String) {
    self.init(id: JobID(framework))
    self.addition = addition
    var indices: [TaskTemplate: Int] = [:]
    for task in tasks {
      let template = TaskTemplate(task)
      let index = indices[template] ?? templates.count
      if indices.updateValue(index, forKey: template) == nil { templates.append(template) }
      append(name: task.id, template: index, arguments: task.command, after: [])
    }
  }
}

extension TaskTemplate {
  fileprivate init(_ task: FrameworkTask) {
    self.init(resources: ReeveModel.Resources(task.resources))
    environment = task.environment.sorted { $0.key < $1.key }.map {
      Variable(name: $0.key, value: $0.value)
    }
    timeLimit = task.timeLimit.map { TimeSpan(microseconds: $0.microseconds) }
    retry = RetryRule(limit: UInt16(clamping: task.retries), delay: .seconds(1))
  }
}
