import ReeveModel

// Estimates of the master's memory, which count towards `UserLimits.storedBytes`.
//
// Each adds the rows in the master's tables to the size on the wire.

/// The header and the allocation of a text.
private let textBytes = 32

extension JobSpec {
  /// It leaves out the ID and the notes about files, because these change after the submission.
  var storedBytes: Int {
    var bytes = 1_536 + wireBytesMax - id.text.utf8.count - (hasFiles ? files.wireBytesMax : 0)
    bytes += count / 2 + 48 * entryCount + 4 * arguments.strings.count
    bytes += 12 * dependencies.count + 128 * (externalDependencies.count + arrays.count + labels.count)
    // An open job has an index of its names.
    if isOpen || !addition.isEmpty { bytes += 96 * entryCount + taskNames.bytes.count }
    for array in arrays { bytes += 4 * array.values.count }
    for i in templates.indices {
      bytes += TaskTemplate.rowBytes + textBytes * templates[i].textCount
      let inherited = templates[i].inheritedEnvironment
      if i == 0 || inherited != templates[i - 1].inheritedEnvironment { bytes += textBytes * inherited.count }
    }
    return bytes
  }

  /// The size of the job with the tables that the master derives from it.
  var submittedBytes: Int {
    let references = hasDependencies ? (try? OutputReferences(of: self))?.storedBytes ?? 0 : 0
    return storedBytes + references + max(outputBytes, files.values.values.reduce(0) { $0 + $1.storedBytes })
  }
}

extension Job {
  func computeDefinitionBytes() -> Int {
    // A framework may leave all results unacknowledged.
    spec.storedBytes + references.storedBytes + constraints.storedBytes
      + (framework == .batch ? 0 : 64 * count)
  }
}

extension ArchivedJob {
  var storedBytes: Int {
    parts.reduce(outputs.storedBytes) { $0 + $1.job.spec.storedBytes }
  }
}

extension TaskTemplate {
  /// A template in its job and in the state, with a shape and a lane.
  static var rowBytes: Int { 1_536 }

  /// A resized template shares its texts with its base. A script for Slurm has its own list of variables.
  var resizedBytes: Int {
    Self.rowBytes + (isForSlurm ? MemoryLayout<Variable>.stride * environment.count : 0)
  }

  fileprivate var textCount: Int {
    let variables = 2 * (environment.count + labels.count)
    let words = command.count + secrets.count + inputs.count + outputs.count
    return (constraints + preferences).reduce(variables + words) { $0 + $1.values.count }
  }
}

extension [AttributeConstraint] {
  fileprivate var storedBytes: Int { reduce(wireBytesMax) { $0 + textBytes * $1.values.count } }
}

extension Shape {
  var storedBytes: Int { 512 + constraints.storedBytes + placement.units.wireBytesMax }
}

extension ShapeDemand {
  var storedBytes: Int {
    (racks + inputs).reduce(256 + shape.storedBytes + preferences.storedBytes) {
      $0 + textBytes + $1.utf8.count
    }
  }
}

extension TaskOutputs {
  var storedBytes: Int {
    files.reduce(64 + JobSpec.bytesMax(of: values) + textBytes * values.count + lineage.storedBytes) {
      $0 + WrittenFile.storedBytes(of: $1.path)
    }
  }
}

extension OutputBlock {
  /// A block in the table, and the headers and the free space of its buffers.
  static let overheadBytes = 384

  var storedBytes: Int {
    forms.reduce(Self.overheadBytes + lengths.count + bytes.count) {
      $0 + WrittenFile.storedBytes(of: $1.text)
    }
  }
}

extension OutputRecords {
  var storedBytes: Int {
    blocks.reduce(0) { $0 + $1.storedBytes } + rows.reduce(0) { $0 + $1.value.storedBytes }
  }
}

extension Lineage {
  /// The usual size of the sources. A flat rate lets the submission count them, so that no task fails for them later.
  static let sourceBytes = 96

  var storedBytes: Int { sources.isEmpty ? 0 : Self.sourceBytes }
}

extension WrittenFile {
  /// The record and its row in the `WriterIndex`.
  static func storedBytes(of path: String) -> Int { 160 + path.utf8.count }
}

extension RetryState {
  var storedBytes: Int { 192 + 128 * pastAttempts.count }
}
