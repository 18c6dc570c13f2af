/// New resources or other settings for a task.
package struct ResourceChange: Hashable, Sendable {
  package enum Amount: Hashable, Sendable {
    case to(Int64)
    /// Adds the amount to the current one. Negative: subtracts.
    case by(Int64)

    /// Parses `4GiB`, `+2GiB` or `-500m`. `amount` parses the text after the sign.
    package init(
      parsing text: String,
      _ amount: (String) throws(Refusal) -> Int64
    ) throws(Refusal) {
      switch text.first {
      case "+": self = .by(try amount(String(text.dropFirst())))
      case "-": self = .by(-(try amount(String(text.dropFirst()))))
      default: self = .to(try amount(text))
      }
    }

    fileprivate func applied(to oldAmount: Int64) -> Int64 {
      switch self {
      case .to(let newAmount): newAmount
      case .by(let increase): oldAmount + increase
      }
    }
  }

  /// Thousandths of a core. `nil`: unchanged.
  package var cpuMillis: Amount?
  /// Bytes. `nil`: unchanged.
  package var memory: Amount?
  /// Bytes. `nil`: unchanged.
  package var disk: Amount?
  /// The time limit in microseconds. `nil`: unchanged.
  package var time: Amount?
  /// Thousandths of a GPU on each node. `nil`: unchanged.
  package var gpuMillis: Int64?
  /// `nil`: unchanged.
  package var nodes: Int?
  /// The attribute whose constraints are removed. `nil`: none.
  package var droppedConstraint: String?
  /// `nil`: unchanged.
  package var beginTime: WallTime?
  /// Each one replaces those with its attribute and its sign. One without values only removes them.
  package var constraints: [AttributeConstraint] = []
  /// Sorted by name. They replace those with the same names.
  package var variables: [TaskTemplate.Variable] = []

  package init(cpuMillis: Amount? = nil, memory: Amount? = nil, disk: Amount? = nil, time: Amount? = nil) {
    self.cpuMillis = cpuMillis
    self.memory = memory
    self.disk = disk
    self.time = time
  }

  package var isEmpty: Bool { self == ResourceChange() }
  /// Whether more than the time limit changes.
  package var affectsResources: Bool { self != ResourceChange(time: time) }
  /// Whether a setting changes that a running attempt must keep.
  package var affectsPlacement: Bool { gpuMillis != nil || nodes != nil || droppedConstraint != nil }
  /// Whether a setting changes that a running attempt can get, too.
  package var affectsAmounts: Bool { [cpuMillis, memory, disk, time].contains { $0 != nil } }

  /// Whether applying the change twice has another result than applying it once.
  package var isRelative: Bool {
    [cpuMillis, memory, disk, time].contains { if case .by = $0 { true } else { false } }
  }

  /// The new time limit. `nil`: none.
  package func timeLimit(replacing oldLimit: TimeSpan?) -> TimeSpan? {
    time.map { TimeSpan(microseconds: $0.applied(to: oldLimit?.microseconds ?? 0)) } ?? oldLimit
  }

  /// Rejects a change that makes a template invalid, or that doesn't apply to it.
  package func validate(for template: TaskTemplate) throws(Refusal) {
    try validateTime(replacing: template.timeLimit, warning: template.warning)
    if nodes != nil, template.isForSlurm {
      let problem = "a script for Slurm keeps its number of nodes"
      throw Refusal(.conflict, field: "nodes", problem, hint: "submit it again with other options")
    }
    if let name = droppedConstraint,
      !template.constraints.contains(where: { $0.attribute == name && !$0.isAboutTimeLeft })
    {
      let problem = "the task has no constraint on \(name.quoted) that can be dropped"
      throw Refusal(.conflict, field: "constraint", problem, hint: "name only the attribute, such as zone")
    }
    let changed = template.resized(by: self)
    try changed.resources.validate(at: "")
    try changed.validateCombination(at: "")
  }

  /// Rejects a time limit that a task with these settings can't get.
  package func validateTime(replacing oldLimit: TimeSpan?, warning: TimeWarning?) throws(Refusal) {
    guard let time, let limit = timeLimit(replacing: oldLimit) else { return }
    if case .by = time, oldLimit == nil {
      throw Refusal(
        .conflict,
        field: "time",
        "the task has no time limit to change",
        hint: "set one, such as 2h"
      )
    }
    let least = warning?.before ?? .zero
    if limit <= least || limit > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: "time",
        "time limit \(Quantity.text(limit)) is out of range",
        hint:
          "use more than \(warning == nil ? "" : "the warning time of ")\(Quantity.text(least)), and at most ten years"
      )
    }
  }

  package func applied(to oldResources: Resources) -> Resources {
    Resources(
      cpuMillis: cpuMillis?.applied(to: oldResources.cpuMillis) ?? oldResources.cpuMillis,
      memory: memory?.applied(to: oldResources.memory) ?? oldResources.memory,
      disk: disk?.applied(to: oldResources.disk) ?? oldResources.disk
    )
  }
}

/// A template that was derived from another one after the submission of its job.
package struct ResizedTemplate: Hashable, Sendable {
  package var number: TemplateNumber
  package var base: TemplateNumber
  package var change: ResourceChange

  package init(number: TemplateNumber, base: TemplateNumber, change: ResourceChange) {
    self.number = number
    self.base = base
    self.change = change
  }
}

extension TaskTemplate {
  /// Copies the template with other resources. New memory is also the limit, as in a submission.
  package func resized(by change: ResourceChange) -> TaskTemplate {
    var template = self
    template.resources = change.applied(to: resources)
    template.timeLimit = change.timeLimit(replacing: timeLimit)
    if change.memory != nil {
      let memory = template.resources.memory
      template.memoryLimit = memory > 0 ? memory : nil
      template.memoryMax = memory > 0 ? memoryMax.map { max($0, memory) } : nil
    }
    if let millis = change.gpuMillis {
      template.placement.units.setGPUs(millis > 0 ? CustomResourceAmount(gpuMillis: millis) : nil)
    }
    template.nodes = change.nodes ?? nodes
    if let name = change.droppedConstraint { template.constraints.removeAll { $0.attribute == name } }
    template.beginTime = change.beginTime ?? beginTime
    for new in change.constraints {
      template.constraints.removeAll { $0.attribute == new.attribute && $0.isNegated == new.isNegated }
      if !new.values.isEmpty { template.constraints = (template.constraints + [new]).normalised }
    }
    for new in change.variables {
      template.environment.removeAll { $0.name == new.name }
      template.environment.insert(new, at: template.environment.count { $0.name < new.name })
    }
    template.updateSlurmAmounts(after: change)
    // A constraint that follows from the time limit changes with it.
    guard change.time != nil, let timeLimit,
      let index = template.constraints.firstIndex(
        of: AttributeConstraint(NodeLifetime.attribute, in: [Quantity.text(timeLimit)])
      )
    else { return template }
    template.constraints.remove(at: index)
    return template.needingTimeLeft
  }
}
