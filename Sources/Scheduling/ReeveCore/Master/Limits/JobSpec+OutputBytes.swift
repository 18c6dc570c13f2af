import ReeveModel

// The memory that the records of a job's declared outputs will take. A job should be rejected before it has run for hours.
extension JobSpec {
  var outputBytes: Int {
    guard templates.contains(where: { !$0.outputs.isEmpty }) else { return 0 }
    let rowSizes = templates.map(rowBytes(of:))
    var packings: [UInt32: PackedOutputs?] = [:]
    var bytes = (0..<entryCount).reduce(0) { $0 + rowSizes[Int(taskTemplates[$1])] }
    for array in arrays {
      let number = taskTemplates[Int(array.entry)]
      let rowSize = rowSizes[Int(number)]
      guard rowSize > 0 else { continue }
      let packing = packings[number] ?? PackedOutputs(templates[Int(number)].outputs)
      packings[number] = packing
      let sources = sourceCount(ofEntry: Int(array.entry))
      for run in array.runs { bytes += packing?.bytes(of: run, sources: sources) ?? Int(run.count) * rowSize }
      bytes -= rowSize
    }
    return bytes
  }

  /// The size of a task's record outside a block.
  private func rowBytes(of template: TaskTemplate) -> Int {
    guard !template.outputs.isEmpty else { return 0 }
    let mayRead = hasDependencies || template.readsFiles
    let base = TaskOutputs().storedBytes + (mayRead ? Lineage.sourceBytes : 0)
    return template.outputs.reduce(base) { $0 + WrittenFile.storedBytes(of: $1) }
  }

  /// Guesses the sources in the lineage of an entry's tasks: one for each entry before it in the graph.
  ///
  /// An entry of another job counts twice, because its source is longer.
  private func sourceCount(ofEntry entry: Int) -> Int {
    var entries = [entry]
    var foreignCount = 0
    for i in 0..<Lineage.sourcesMax where i < entries.count {
      foreignCount += outerRange(entries[i]).count
      for target in dependencies[dependencyRange(entries[i])].prefix(Lineage.sourcesMax)
      where entries.count <= Lineage.sourcesMax && !entries.contains(Int(target)) {
        entries.append(Int(target))
      }
    }
    let least = templates[Int(taskTemplates[entry])].readsFiles ? 1 : 0
    return min(max(least, entries.count - 1 + 2 * foreignCount), Lineage.sourcesMax)
  }
}

extension TaskTemplate {
  fileprivate var readsFiles: Bool { inputs.contains { !DataName.isUpload($0) } }
}

/// Declared outputs whose paths differ between the tasks of an array only in the index.
private struct PackedOutputs {
  /// For each path, the size of its form, and the numbers in it.
  private var paths: [(formBytes: Int, numberCount: Int)] = []

  // The parts of a `PackedRecord` with usual distances.
  private static let recordBytes = 5
  private static let fileBytes = 9
  private static let sourceBytes = 7

  /// `nil`: the paths are too many, or differ in more.
  init?(_ outputs: [String]) {
    guard outputs.count <= OutputBlock.filesMax else { return nil }
    for output in outputs {
      let path = PathPattern.ownPath(of: output) ?? output
      guard let form = Self.form(of: path, index: 1_123), form == Self.form(of: path, index: 1_456),
        !PathPattern.hasWildcard(form.text), !form.text.utf8.contains(UInt8(ascii: "%"))
      else { return nil }
      paths.append((WrittenFile.storedBytes(of: form.text), PathForm.all(of: form.path(index: 0)).count - 1))
    }
  }

  private static func form(of path: String, index: UInt32) -> PathForm? {
    let placeholders = Placeholders(
      job: JobID("1234"),
      task: "task.\(index)",
      attempt: .none,
      index: index,
      value: nil
    )
    return PathForm(of: placeholders.expand(path), index: Int(index))
  }

  /// `nil`: the records don't fit into blocks.
  func bytes(of run: TaskArray.IndexRun, sources: Int) -> Int? {
    let count = Int(run.count)
    let record = Self.recordBytes + Self.fileBytes * paths.count + Self.sourceBytes * sources
    guard count >= OutputBlock.tasksMin, record <= OutputBlock.recordBytesMax else { return nil }
    let blockCount = (count + OutputBlock.tasksMax - 1) / OutputBlock.tasksMax
    let periods = count * Int(run.step) / PathForm.period + 1
    // In each period, each number causes a form: it changes, or it happens to equal the index. So do short indices.
    let formCounts = paths.map { min(count, blockCount + 2 + $0.numberCount * periods) }
    guard formCounts.reduce(0, +) <= blockCount * OutputBlock.formsMax else { return nil }
    let formBytes = zip(paths, formCounts).reduce(0) { $0 + $1.0.formBytes * $1.1 }
    return count * record + blockCount * OutputBlock.overheadBytes + formBytes
  }
}
