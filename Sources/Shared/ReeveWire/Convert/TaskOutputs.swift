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
  }
}

extension WrittenFile {
  package init(wire: Reeve_V1_WrittenFile) {
    self.init(path: wire.path, origin: AttemptID(wire.origin), digest: wire.digest, isDeclared: wire.declared)
    (distantReaders, isOutdated) = (wire.distantReaders.map { TaskNumber($0) }, wire.outdated)
  }
}

extension Reeve_V1_WrittenFile {
  package init(_ file: WrittenFile) {
    self.init()
    (path, origin, digest) = (file.path, file.origin.rawValue, file.digest)
    (declared, distantReaders, outdated) = (
      file.isDeclared, file.distantReaders.map { $0.rawValue }, file.isOutdated
    )
  }
}

extension Reeve_V1_TaskOutputs {
  package init(_ outputs: TaskOutputs) {
    self.init()
    values = outputs.values.map { Reeve_V1_Variable($0) }
    files = outputs.files.map { Reeve_V1_WrittenFile($0) }
  }
}

extension Reeve_V1_LaunchOutputs {
  init(_ outputs: LaunchBatch.LaunchOutputs) {
    self.init()
    place = UInt32(outputs.lines.lowerBound)
    more = UInt32(outputs.lines.count - 1)
    values = outputs.values.map { output in
      var wire = Reeve_V1_ReferredOutput()
      (wire.name, wire.value, wire.problem) = (output.name, output.value, output.problem)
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
  init(_ rows: [NumberedTask<TaskOutputs>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    outputs = rows.map { Reeve_V1_TaskOutputs($0.value) }
  }
}

extension Array where Element == NumberedTask<TaskOutputs> {
  init(wire: Reeve_V1_SnapshotOutputs) throws(WireError) {
    let (tasks, outputs) = (wire.tasks, wire.outputs)
    try check("outputs", length: outputs.count, is: tasks.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    self = []
    reserveCapacity(tasks.count)
    for i in tasks.indices {
      let values = try TaskOutputs("outputs[\(i)]", wire: outputs[i])
      append(NumberedTask(task: TaskNumber(tasks[i]), value: values))
    }
  }
}

extension Reeve_V1_FilesRecorded {
  init(_ written: [WrittenFile], of number: TaskNumber) {
    self.init()
    (task, files) = (number.rawValue, written.map { Reeve_V1_WrittenFile($0) })
  }
}

extension JournalEntry {
  init(files wire: Reeve_V1_FilesRecorded) throws(WireError) {
    try check("files_recorded.task", [wire.task], bits: Limits.numberBits)
    self = .filesRecorded(TaskNumber(wire.task), wire.files.map { WrittenFile(wire: $0) })
  }
}
