package import ReeveModel

/// The files of tasks, and the values that other tasks refer to or may refer to later.
///
/// The tasks of arrays are packed into blocks. Other tasks, and outputs that don't fit there, have a row each.
/// All ranges must be distinct, and `head` is the first part of the tasks' job.
package struct OutputTable: Equatable, Sendable {
  /// In the order of their tasks. None is empty.
  private(set) var blocks: [OutputBlock] = []
  private(set) var rows: [TaskNumber: TaskOutputs] = [:]
  /// The first tasks of the blocks with each `PathForm`.
  private(set) var blocksByForm = WriterIndex()
  private(set) var rowsByPath = WriterIndex()
  /// The estimated memory of all records.
  package private(set) var storedBytes = 0

  package init() {}

  package var isEmpty: Bool { blocks.isEmpty && rows.isEmpty }

  package subscript(task: TaskNumber) -> TaskOutputs? {
    rows[task] ?? blockIndex(of: task).flatMap { blocks[$0][task] }
  }

  /// Costs less than the whole record.
  package func lineage(of task: TaskNumber) -> Lineage? {
    rows[task]?.lineage ?? blockIndex(of: task).flatMap { blocks[$0].lineage(of: task) }
  }

  /// The tasks in some ranges that have a record, in ascending order.
  package func tasks(in ranges: [TaskRange]) -> [TaskNumber] {
    let packed = blockIndices(in: ranges).flatMap { blocks[$0].tasks.filter(ranges.hasTask) }
    let others = ClusterState.rows(of: ranges, in: rows).map { $0.task }
    return others.isEmpty ? packed : (packed + others).sorted()
  }

  package var allRecords: OutputRecords {
    let rows = rows.map { NumberedTask(task: $0.key, value: $0.value) }
    return OutputRecords(blocks: blocks, rows: rows.sorted { $0.task < $1.task })
  }

  /// The records of some tasks. Those in a block with other tasks become rows.
  package func records(of ranges: [TaskRange]) -> OutputRecords {
    var records = OutputRecords(rows: ClusterState.rows(of: ranges, in: rows))
    for i in blockIndices(in: ranges) {
      if ranges.covers(blocks[i].extent.tasks) {
        records.blocks.append(blocks[i])
      } else {
        records.rows += blocks[i].rows.filter { ranges.hasTask($0.task) }
      }
    }
    records.rows.sort { $0.task < $1.task }
    return records
  }

  // MARK: Changes

  /// Replaces the record of a task. Without an extent, it gets no new block.
  package mutating func set(
    _ outputs: TaskOutputs?,
    of task: TaskNumber,
    in head: JobNumber,
    extent: OutputBlock.Extent?
  ) {
    var isPacked = false
    if let i = blockIndex(of: task) {
      isPacked = set(outputs, of: task, inBlock: i, head)
    } else if let outputs, let extent {
      var block = OutputBlock(extent, baseAttempt: outputs.files.first?.origin ?? .none)
      isPacked = block.set(outputs, of: task)
      if isPacked { insert(block, in: head) }
    }
    setRow(isPacked ? nil : outputs, of: task, in: head)
  }

  /// Adds or replaces some files of a task. A row changes in place, because it can have thousands.
  package mutating func record(
    _ files: [WrittenFile],
    _ lineage: Lineage?,
    of task: TaskNumber,
    in head: JobNumber,
    extent: OutputBlock.Extent?
  ) {
    guard let earlierLineage = rows[task]?.lineage else {
      var outputs = self[task] ?? TaskOutputs()
      outputs.set(files: files)
      outputs.lineage = lineage ?? outputs.lineage
      return set(outputs, of: task, in: head, extent: extent)
    }
    for file in files {
      // Equal paths can have different lengths.
      let earlierPath = rows[task]?.file(at: file.path)?.path
      if earlierPath == nil { rowsByPath.insert(task, for: file.path, in: head) }
      storedBytes += WrittenFile.storedBytes(of: file.path)
      storedBytes -= earlierPath.map(WrittenFile.storedBytes(of:)) ?? 0
    }
    rows[task]?.set(files: files)
    guard let lineage else { return }
    storedBytes += lineage.storedBytes - earlierLineage.storedBytes
    rows[task]?.lineage = lineage
  }

  package mutating func outdateFiles(of ranges: [TaskRange]) {
    for task in ClusterState.rows(of: ranges, in: rows).map({ $0.task }) { rows[task]?.outdateFiles() }
    for range in ranges {
      for i in blockIndices(in: range) { blocks[i].outdateFiles(in: range) }
    }
  }

  package mutating func remove(_ range: TaskRange, in head: JobNumber) {
    // The last writers of a path are the cheapest to remove.
    for row in ClusterState.rows(of: [range], in: rows).reversed() { setRow(nil, of: row.task, in: head) }
    for i in blockIndices(in: range).reversed() where ![range].covers(blocks[i].extent.tasks) {
      for task in blocks[i].tasks.filter([range].hasTask) { _ = set(nil, of: task, inBlock: i, head) }
    }
    let covered = blockIndices(in: range).filter { [range].covers(blocks[$0].extent.tasks) }
    if let first = covered.first { removeBlocks(first..<first + covered.count, in: head) }
  }

  /// Adds a block of `records(of:)` as it is. Its tasks must have no records.
  package mutating func insert(_ block: OutputBlock, in head: JobNumber) {
    let first = block.extent.tasks.first
    guard blockIndex(of: first) == nil else {
      for row in block.rows { set(row.value, of: row.task, in: head, extent: nil) }
      return
    }
    blocks.insert(block, at: blocks.partitioningIndex { $0.extent.tasks.first > first })
    for form in block.forms { blocksByForm.insert(first, for: form.text, in: head) }
    storedBytes += block.storedBytes
  }

  /// Adds a row of `records(of:)` as it is. Its task must have no record.
  package mutating func insert(_ row: NumberedTask<TaskOutputs>, in head: JobNumber) {
    setRow(row.value, of: row.task, in: head)
  }

  private mutating func setRow(_ new: TaskOutputs?, of task: TaskNumber, in head: JobNumber) {
    let old = rows[task]
    guard old != nil || new != nil else { return }
    rows[task] = new
    for file in old?.files ?? [] where new?.file(at: file.path) == nil {
      rowsByPath.remove(task, for: file.path, in: head)
    }
    for file in new?.files ?? [] where old?.file(at: file.path) == nil {
      rowsByPath.insert(task, for: file.path, in: head)
    }
    storedBytes += (new?.storedBytes ?? 0) - (old?.storedBytes ?? 0)
  }

  /// - Returns: whether the block has a record of the task now.
  private mutating func set(_ outputs: TaskOutputs?, of task: TaskNumber, inBlock i: Int, _ head: JobNumber)
    -> Bool
  {
    let formCount = blocks[i].forms.count
    storedBytes -= blocks[i].storedBytes
    let isPacked = blocks[i].set(outputs, of: task)
    storedBytes += blocks[i].storedBytes
    for form in blocks[i].forms[formCount...] {
      blocksByForm.insert(blocks[i].extent.tasks.first, for: form.text, in: head)
    }
    if blocks[i].isEmpty { removeBlocks(i..<i + 1, in: head) }
    return isPacked
  }

  private mutating func removeBlocks(_ indices: Range<Int>, in head: JobNumber) {
    for i in indices.reversed() {
      for form in blocks[i].forms {
        blocksByForm.remove(blocks[i].extent.tasks.first, for: form.text, in: head)
      }
      storedBytes -= blocks[i].storedBytes
    }
    blocks.removeSubrange(indices)
  }

  // MARK: Blocks

  func blockIndex(of task: TaskNumber) -> Int? {
    let i = blocks.partitioningIndex { $0.extent.tasks.end > task }
    return i < blocks.count && blocks[i].extent.tasks.first <= task ? i : nil
  }

  func blockIndices(in range: TaskRange) -> Range<Int> {
    let start = blocks.partitioningIndex { $0.extent.tasks.end > range.first }
    return start..<blocks[start...].partitioningIndex { $0.extent.tasks.first >= range.end }
  }

  private func blockIndices(in ranges: [TaskRange]) -> [Int] {
    var indices: [Int] = []
    for range in ranges {
      for i in blockIndices(in: range) where i != indices.last { indices.append(i) }
    }
    return indices
  }
}

extension OutputBlock {
  var rows: [NumberedTask<TaskOutputs>] {
    tasks.compactMap { task in self[task].map { NumberedTask(task: task, value: $0) } }
  }
}

extension [TaskRange] {
  /// Whether one of the ranges contains another range.
  fileprivate func covers(_ range: TaskRange) -> Bool {
    let i = partitioningIndex { $0.end > range.first }
    return i < count && self[i].first <= range.first && self[i].end >= range.end
  }
}
