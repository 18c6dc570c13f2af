import FoundationEssentials
package import ReeveModel

extension Reeve_V1_Variable {
  package init(_ variable: TaskTemplate.Variable) {
    self.init()
    name = variable.name
    value = variable.value
  }
}

extension TaskTemplate.Variable {
  package init(wire: Reeve_V1_Variable) {
    self.init(name: wire.name, value: wire.value)
  }
}

extension Reeve_V1_AttributeConstraint {
  package init(_ constraint: AttributeConstraint) {
    self.init()
    attribute = constraint.attribute
    values = constraint.values
    not = constraint.isNegated
  }
}

extension AttributeConstraint {
  package init(wire: Reeve_V1_AttributeConstraint) {
    self.init(wire.attribute, in: wire.values, isNegated: wire.not)
  }
}

extension Reeve_V1_OutputFiles {
  init(_ files: OutputFiles) {
    self.init()
    stdout = files.stdout ?? ""
    stderr = files.stderr ?? ""
    append = files.appends
  }
}

extension OutputFiles {
  init(wire: Reeve_V1_OutputFiles) {
    self.init(
      stdout: wire.stdout.isEmpty ? nil : wire.stdout,
      stderr: wire.stderr.isEmpty ? nil : wire.stderr,
      appends: wire.append
    )
  }
}

extension Reeve_V1_TaskTemplate {
  package init(_ template: TaskTemplate) { self.init(template, after: nil) }

  /// - Parameters:
  ///   - template: the template.
  ///   - previous: the template before it in the same job. Inherited variables that both have aren't
  ///     repeated.
  fileprivate init(_ template: TaskTemplate, after previous: TaskTemplate?) {
    self.init()
    command = template.command
    environment = template.environment.map { Reeve_V1_Variable($0) }
    secrets = template.secrets
    inheritsAlike =
      !template.inheritedEnvironment.isEmpty
      && template.inheritedEnvironment == previous?.inheritedEnvironment
    if !inheritsAlike { inheritedEnvironment = template.inheritedEnvironment.map { Reeve_V1_Variable($0) } }
    if case .bytes(let bytes) = template.standardInput { standardInput = Data(bytes) }
    streamsInput = template.standardInput == .stream
    terminal = template.hasTerminal
    umaskPlusOne = template.umask.map { $0 + 1 } ?? 0
    resources = Reeve_V1_Resources(template.resources)
    memoryLimit = template.memoryLimit ?? 0
    memoryMax = template.memoryMax ?? 0
    constraints = template.constraints.map { Reeve_V1_AttributeConstraint($0) }
    if template.placement != .none { placement = Reeve_V1_PlacementRequest(template.placement) }
    otherNodes = UInt32(clamping: template.nodes - 1)
    preferences = template.preferences.map { Reeve_V1_AttributeConstraint($0) }
    sameRack = template.sameRack
    ranksPerNode = UInt32(clamping: template.ranksPerNode ?? 0)
    timeLimitMicros = template.timeLimit?.microseconds ?? 0
    deadlineMicros = template.deadline?.microseconds ?? 0
    beginMicros = template.beginTime?.microseconds ?? 0
    graceMicros = template.grace.microseconds
    priority = template.priority
    directory = template.directory ?? ""
    if template.outputFiles != .none { outputFiles = Reeve_V1_OutputFiles(template.outputFiles) }
    onNodeLoss = UInt32(template.onNodeLoss.rawValue)
    labels = template.labels.map { Reeve_V1_Variable($0) }
    inputs = template.inputs
    outputs = template.outputs
    if template.retry != RetryRule() { retry = Reeve_V1_RetryRule(template.retry) }
    if let warning = template.warning { self.warning = Reeve_V1_TimeWarning(warning) }
    if let container = template.container { self.container = Reeve_V1_ContainerSpec(container) }
    if let rule = template.checkpoint { checkpoint = Reeve_V1_CheckpointRule(rule) }
  }
}

extension Reeve_V1_CheckpointRule {
  init(_ rule: CheckpointRule) {
    self.init()
    directory = rule.directory
    intervalMicros = rule.interval.microseconds
    if let warning = rule.warning { self.warning = Reeve_V1_TimeWarning(warning) }
  }
}

extension Reeve_V1_TimeWarning {
  init(_ warning: TimeWarning) {
    self.init()
    signal = warning.signal
    forCommand = warning.isForCommand
    beforeMicros = warning.before.microseconds
  }
}

extension TimeWarning {
  init(wire: Reeve_V1_TimeWarning) throws(WireError) {
    self.init(signal: wire.signal, before: try TimeSpan("before_micros", wire: wire.beforeMicros))
    isForCommand = wire.forCommand
  }
}

extension CheckpointRule {
  init(wire: Reeve_V1_CheckpointRule) throws(WireError) {
    self.init(
      directory: wire.directory,
      interval: try TimeSpan("interval_micros", wire: wire.intervalMicros),
      warning: wire.hasWarning
        ? try part("warning") { () throws(WireError) in try TimeWarning(wire: wire.warning) } : nil
    )
  }
}

extension Reeve_V1_RetryRule {
  fileprivate init(_ rule: RetryRule) {
    self.init()
    limit = UInt32(rule.limit)
    delayMicros = rule.delay.microseconds
    exitCodes = Data(rule.exitCodes)
    reasons = Data(rule.reasons.map(\.rawValue))
  }
}

extension RetryRule {
  fileprivate init(wire: Reeve_V1_RetryRule) throws(WireError) {
    guard let limit = UInt16(exactly: wire.limit) else {
      throw WireError("limit", "\(wire.limit) is more than \(UInt16.max)")
    }
    self.init(
      limit: limit,
      delay: try TimeSpan("delay_micros", wire: wire.delayMicros),
      exitCodes: [UInt8](wire.exitCodes),
      reasons: try cases("reasons", wire.reasons)
    )
  }
}

extension TaskTemplate {
  /// Checks only sizes. The scheduler checks the order of names and whether any node can run the task.
  package init(wire: Reeve_V1_TaskTemplate) throws(WireError) {
    guard let onNodeLoss = UInt8(exactly: wire.onNodeLoss).flatMap(NodeLossChoice.init(rawValue:)) else {
      throw WireError("on_node_loss", "unknown value \(wire.onNodeLoss)")
    }
    self.init(
      command: wire.command,
      environment: wire.environment.map { Variable(wire: $0) },
      secrets: wire.secrets,
      inheritedEnvironment: wire.inheritedEnvironment.map { Variable(wire: $0) },
      umask: wire.umaskPlusOne == 0 ? nil : wire.umaskPlusOne - 1,
      hasTerminal: wire.terminal,
      standardInput: TaskInput(wire: wire),
      resources: try Resources("resources", wire: wire.resources, in: Limits.amounts),
      memoryLimit: wire.memoryLimit > 0 ? wire.memoryLimit : nil,
      memoryMax: wire.memoryMax > 0 ? wire.memoryMax : nil,
      constraints: wire.constraints.map { AttributeConstraint(wire: $0) },
      preferences: wire.preferences.map { AttributeConstraint(wire: $0) },
      placement: try PlacementRequest("placement", wire: wire.placement),
      nodes: Int(wire.otherNodes) + 1,
      sameRack: wire.sameRack,
      ranksPerNode: wire.ranksPerNode == 0 ? nil : Int(wire.ranksPerNode),
      timeLimit: try TimeSpan.limit("time_limit_micros", wire: wire.timeLimitMicros),
      deadline: try TimeSpan.limit("deadline_micros", wire: wire.deadlineMicros),
      beginTime: wire.beginMicros == 0 ? nil : try WallTime("begin_micros", wire: wire.beginMicros),
      grace: try TimeSpan("grace_micros", wire: wire.graceMicros),
      priority: wire.priority,
      onNodeLoss: onNodeLoss,
      directory: wire.directory.isEmpty ? nil : wire.directory,
      outputFiles: OutputFiles(wire: wire.outputFiles),
      retry: wire.hasRetry
        ? try part("retry") { () throws(WireError) in try RetryRule(wire: wire.retry) } : RetryRule(),
      warning: wire.hasWarning
        ? try part("warning") { () throws(WireError) in try TimeWarning(wire: wire.warning) } : nil,
      labels: wire.labels.map { Variable(wire: $0) },
      inputs: wire.inputs,
      outputs: wire.outputs,
      checkpoint: wire.hasCheckpoint
        ? try part("checkpoint") { () throws(WireError) in try CheckpointRule(wire: wire.checkpoint) } : nil,
      container: wire.hasContainer ? try ContainerSpec("container", wire: wire.container) : nil
    )
  }
}

extension TaskInput {
  fileprivate init(wire: Reeve_V1_TaskTemplate) {
    self =
      if wire.streamsInput { .stream } else if wire.standardInput.isEmpty { .empty } else {
        .bytes([UInt8](wire.standardInput))
      }
  }
}

extension [TaskTemplate] {
  /// Decodes the templates of a job. Those that inherit the same variables share them in memory.
  init(wire: [Reeve_V1_TaskTemplate]) throws(WireError) {
    self = try parts("templates", wire, TaskTemplate.init(wire:))
    for i in indices where wire[i].inheritsAlike {
      guard i > 0 else {
        throw WireError("templates[0].inherits_alike", "the first template has no template to inherit from")
      }
      self[i].inheritedEnvironment = self[i - 1].inheritedEnvironment
    }
  }
}

extension [Reeve_V1_TaskTemplate] {
  init(_ templates: [TaskTemplate]) {
    self = templates.indices.map { i in
      Reeve_V1_TaskTemplate(templates[i], after: i > 0 ? templates[i - 1] : nil)
    }
  }
}

extension Reeve_V1_NumberedTemplate {
  package init(_ numbered: NumberedTemplate) {
    self.init()
    number = numbered.number.rawValue
    job = numbered.job.text
    if numbered.fileID != numbered.job { fileID = numbered.fileID.text }
    role = numbered.role.rawValue
    user = numbered.user
    template = Reeve_V1_TaskTemplate(numbered.template)
  }
}

extension NumberedTemplate {
  package init(wire: Reeve_V1_NumberedTemplate) throws(WireError) {
    self.init(
      number: TemplateNumber(wire.number),
      job: JobID(wire.job),
      fileID: wire.fileID.isEmpty ? nil : JobID(wire.fileID),
      role: RoleNumber(wire.role),
      user: wire.user,
      template: try part("template") { () throws(WireError) in try TaskTemplate(wire: wire.template) }
    )
  }
}
