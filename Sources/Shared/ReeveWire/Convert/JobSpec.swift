import FoundationEssentials
package import ReeveModel
import SwiftProtobuf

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
    role = spec.role
    labels = spec.labels.map { Reeve_V1_Variable($0) }
    templates = [Reeve_V1_TaskTemplate](spec.templates)
    failuresMax = spec.failuresMax
    held = spec.isHeld
    mayWaitForNodes = spec.mayWaitForNodes
    open = spec.isOpen
    singleton = spec.isSingleton
    comment = spec.notes.comment
    submitDirectory = spec.notes.submitDirectory
    scriptPath = spec.notes.scriptPath
    if !spec.notes.notify.isEmpty { notify = Reeve_V1_NotifyRule(spec.notes.notify) }
    addition = spec.addition
    localFilesComplete = spec.localFiles.isComplete
    localFiles = spec.localFiles.stamps.map { stamp in
      .with {
        $0.name = stamp.name
        $0.bytes = stamp.bytes
        $0.changedMicros = stamp.changed.microseconds
      }
    }
    if spec.hasFiles { files = Reeve_V1_JobFiles(spec.files) }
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
    role = wire.role
    failuresMax = wire.failuresMax
    isHeld = wire.held
    mayWaitForNodes = wire.mayWaitForNodes
    isOpen = wire.open
    isSingleton = wire.singleton
    notes = JobNotes(
      comment: wire.comment,
      submitDirectory: wire.submitDirectory,
      scriptPath: wire.scriptPath
    )
    if wire.hasNotify { notes.notify = try NotifyRule(wire: wire.notify) }
    addition = wire.addition
    localFiles.isComplete = wire.localFilesComplete
    localFiles.stamps = wire.localFiles.map {
      LocalFiles.Stamp(name: $0.name, bytes: $0.bytes, changed: WallTime(microseconds: $0.changedMicros))
    }
    if wire.hasFiles { files = try JobFiles(wire: wire.files) }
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

extension RunLengthMap<Int> {
  fileprivate var wire: [Reeve_V1_ReusedTasks] {
    runs.map { run in
      var wire = Reeve_V1_ReusedTasks()
      wire.first = run.first
      wire.count = run.count
      wire.offset = Int64(run.value)
      return wire
    }
  }

  fileprivate init(_ field: String, wire: [Reeve_V1_ReusedTasks]) throws(WireError) {
    let runs = wire.map { ValueRun(first: $0.first, count: $0.count, Int($0.offset)) }
    guard let map = RunLengthMap(runs, end: .max), runs.allSatisfy({ $0.value > -Int($0.first) }) else {
      throw WireError(field, "invalid ranges")
    }
    self = map
  }
}

extension Reeve_V1_JobFiles {
  fileprivate init(_ files: JobFiles) {
    self.init()
    id = files.id?.text ?? ""
    deleted = files.isDeleted
    source = files.source.rawValue
    sourceEndedMicros = files.sourceEnded.microseconds
    reused = files.reused.wire
    counterparts = files.counterparts.wire
    for (taskIndex, outputs) in files.values {
      values[UInt32(taskIndex)] = Data((try? outputs.encoded()) ?? [])
    }
    keptIds = files.keptIDs.map(\.text)
  }
}

extension JobFiles {
  fileprivate init(wire: Reeve_V1_JobFiles) throws(WireError) {
    self.init()
    id = wire.id.isEmpty ? nil : JobID(wire.id)
    isDeleted = wire.deleted
    source = JobNumber(wire.source)
    sourceEnded = WallTime(microseconds: wire.sourceEndedMicros)
    reused = try RunLengthMap("files.reused", wire: wire.reused)
    counterparts = try RunLengthMap("files.counterparts", wire: wire.counterparts)
    for (taskIndex, bytes) in wire.values {
      guard let outputs = try? TaskOutputs(bytes: [UInt8](bytes)) else {
        throw WireError("files.values", "invalid values of task \(taskIndex)")
      }
      values[Int(taskIndex)] = outputs
    }
    keptIDs = wire.keptIds.map { JobID($0) }
  }
}
