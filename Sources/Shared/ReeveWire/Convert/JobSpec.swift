package import ReeveModel

extension Reeve_V1_JobSpec {
  package init(_ spec: JobSpec) {
    self.init(head: spec)
    if spec.entryCount > 0 { tasks = Reeve_V1_TaskColumns(spec) }
  }

  /// Encodes everything except the tasks.
  init(head spec: JobSpec) {
    self.init()
    id = spec.id.text
    key = spec.key
    name = spec.name
    user = spec.user
    labels = spec.labels.map { Reeve_V1_Variable($0) }
    templates = [Reeve_V1_TaskTemplate](spec.templates)
    failuresMax = spec.failuresMax
    held = spec.isHeld
    mayWaitForNodes = spec.mayWaitForNodes
    open = spec.isOpen
    addition = spec.addition
    outerDependencies = spec.externalDependencies.map { Reeve_V1_OuterDependency($0) }
  }
}

extension JobSpec {
  package init(wire: Reeve_V1_JobSpec) throws(WireError) {
    try self.init(first: wire)
    try part("tasks") { () throws(WireError) in try checkDependencies() }
  }

  /// Decodes the first chunk of a job. Dependencies are checked later, because they may refer to tasks in
  /// later chunks.
  init(first wire: Reeve_V1_JobSpec) throws(WireError) {
    self.init(
      id: JobID(wire.id),
      name: wire.name,
      user: wire.user,
      labels: wire.labels.map { TaskTemplate.Variable(wire: $0) }
    )
    key = wire.key
    failuresMax = wire.failuresMax
    isHeld = wire.held
    mayWaitForNodes = wire.mayWaitForNodes
    isOpen = wire.open
    addition = wire.addition
    templates = try [TaskTemplate](wire: wire.templates)
    externalDependencies = try parts(
      "outer_dependencies",
      wire.outerDependencies,
      ExternalDependency.init(wire:)
    )
    do { try append(wire: wire.tasks) } catch { throw error.inside("tasks") }
  }
}

extension Reeve_V1_OuterDependency {
  fileprivate init(_ external: ExternalDependency) {
    self.init()
    entry = external.entry
    job = external.job.text
    task = external.task
    kind = UInt32(external.kind.code)
  }
}

extension ExternalDependency {
  fileprivate init(wire: Reeve_V1_OuterDependency) throws(WireError) {
    guard let kind = UInt8(exactly: wire.kind).flatMap(DependencyKind.init(code:)) else {
      throw WireError("kind", "unknown value \(wire.kind)")
    }
    self.init(entry: wire.entry, job: JobID(wire.job), task: wire.task, kind)
  }
}
