import FoundationEssentials
package import ReeveModel
import SwiftProtobuf

extension TaskOutputs {
  /// Encodes the values for the agent's files.
  package func encoded() throws -> [UInt8] { try Reeve_V1_TaskOutputs(self).serializedBytes() }
  package init(bytes: [UInt8]) throws {
    try self.init("values", wire: Reeve_V1_TaskOutputs(serializedBytes: bytes))
  }

  package init(_ field: String, wire: Reeve_V1_TaskOutputs) throws(WireError) {
    do throws(Refusal) { try self.init(wire.values.map { TaskTemplate.Variable(wire: $0) }) } catch {
      throw WireError(field, error.message)
    }
    set(files: wire.files.map { WrittenFile(wire: $0) })
    if wire.hasLineage { lineage = try Lineage("\(field).lineage", wire: wire.lineage) }
  }
}

extension Lineage {
  fileprivate init(_ field: String, wire: Reeve_V1_Lineage) throws(WireError) {
    try check(
      field,
      [wire.identity] + wire.sources.flatMap { [$0.first, $0.count] },
      bits: Limits.numberBits
    )
    self.init()
    identity = wire.identity == 0 ? nil : TaskNumber(wire.identity)
    since = AttemptID(wire.since)
    resumedDigest = wire.resumedDigest
    sources = wire.sources.map {
      let tasks = TaskNumber($0.first)..<TaskNumber($0.first + $0.count)
      return Source(tasks: tasks, since: AttemptID($0.since), until: AttemptID($0.until))
    }
  }
}

extension Reeve_V1_Lineage {
  fileprivate init(_ lineage: Lineage) {
    self.init()
    identity = lineage.identity?.rawValue ?? 0
    since = lineage.since.rawValue
    resumedDigest = lineage.resumedDigest
    sources = lineage.sources.map { source in
      var wire = Reeve_V1_LineageSource()
      wire.first = source.tasks.lowerBound.rawValue
      wire.count = source.tasks.upperBound.rawValue - wire.first
      wire.since = source.since.rawValue
      wire.until = source.until.rawValue
      return wire
    }
  }
}

extension WrittenFile {
  package init(wire: Reeve_V1_WrittenFile) {
    self.init(path: wire.path, origin: AttemptID(wire.origin), digest: wire.digest, isDeclared: wire.declared)
    distantReaders = wire.distantReaders.map { TaskNumber($0) }
    isOutdated = wire.outdated
  }
}

extension Reeve_V1_WrittenFile {
  package init(_ file: WrittenFile) {
    self.init()
    path = file.path
    origin = file.origin.rawValue
    digest = file.digest
    declared = file.isDeclared
    distantReaders = file.distantReaders.map { $0.rawValue }
    outdated = file.isOutdated
  }
}

extension Reeve_V1_TaskOutputs {
  package init(_ outputs: TaskOutputs) {
    self.init()
    values = outputs.values.map { Reeve_V1_Variable($0) }
    files = outputs.files.map { Reeve_V1_WrittenFile($0) }
    if outputs.lineage != Lineage() { lineage = Reeve_V1_Lineage(outputs.lineage) }
  }
}

extension Reeve_V1_LaunchOutputs {
  init(_ outputs: LaunchBatch.LaunchOutputs) {
    self.init()
    place = UInt32(outputs.lines.lowerBound)
    more = UInt32(outputs.lines.count - 1)
    values = outputs.values.map { output in
      var wire = Reeve_V1_ReferredOutput()
      wire.name = output.name
      wire.value = output.value
      wire.problem = output.problem
      return wire
    }
  }
}

extension [ReferredOutput] {
  init(wire: [Reeve_V1_ReferredOutput]) {
    self = wire.map { ReferredOutput(name: $0.name, value: $0.value, problem: $0.problem) }
  }
}

extension Reeve_V1_SnapshotOutputs {
  init(_ records: OutputRecords) {
    self.init()
    tasks = records.rows.map { $0.task.rawValue }
    outputs = records.rows.map { Reeve_V1_TaskOutputs($0.value) }
    blocks = records.blocks.map { Reeve_V1_OutputBlock($0) }
  }
}

extension OutputRecords {
  init(wire: Reeve_V1_SnapshotOutputs) throws(WireError) {
    let tasks = wire.tasks
    let outputs = wire.outputs
    try check("outputs", length: outputs.count, is: tasks.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    self.init()
    rows.reserveCapacity(tasks.count)
    for i in tasks.indices {
      let values = try TaskOutputs("outputs[\(i)]", wire: outputs[i])
      rows.append(NumberedTask(task: TaskNumber(tasks[i]), value: values))
    }
    for block in wire.blocks { blocks.append(try OutputBlock(wire: block)) }
  }
}

extension Reeve_V1_OutputBlock {
  fileprivate init(_ block: OutputBlock) {
    self.init()
    firstTask = block.extent.tasks.first.rawValue
    firstIndex = block.extent.firstIndex
    step = block.extent.step
    baseAttempt = block.baseAttempt.rawValue
    forms = block.forms.map { $0.text }
    lengths = Data(block.lengths)
    records = Data(block.bytes)
  }
}

extension OutputBlock {
  fileprivate init(wire: Reeve_V1_OutputBlock) throws(WireError) {
    let first = TaskNumber(try check("blocks.first_task", number: wire.firstTask))
    let tasks = TaskRange(first: first, count: UInt32(clamping: wire.lengths.count))
    let block = OutputBlock(
      Extent(tasks: tasks, firstIndex: wire.firstIndex, step: wire.step),
      baseAttempt: AttemptID(wire.baseAttempt),
      forms: wire.forms.map { PathForm(text: $0) },
      lengths: [UInt8](wire.lengths),
      bytes: [UInt8](wire.records)
    )
    guard let block else { throw WireError("blocks", "the parts of a block don't fit together") }
    self = block
  }
}

extension Reeve_V1_FilesRecorded {
  init(_ written: [WrittenFile], _ newLineage: Lineage?, of number: TaskNumber) {
    self.init()
    task = number.rawValue
    files = written.map { Reeve_V1_WrittenFile($0) }
    if let newLineage { lineage = Reeve_V1_Lineage(newLineage) }
  }
}

extension JournalEntry {
  init(files wire: Reeve_V1_FilesRecorded) throws(WireError) {
    try check("files_recorded.task", [wire.task], bits: Limits.numberBits)
    let lineage = wire.hasLineage ? try Lineage("files_recorded.lineage", wire: wire.lineage) : nil
    self = .filesRecorded(TaskNumber(wire.task), wire.files.map { WrittenFile(wire: $0) }, lineage)
  }
}
