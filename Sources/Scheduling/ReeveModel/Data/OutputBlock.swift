/// The outputs of neighbouring tasks in an array, packed into about ten bytes for each file.
///
/// Memory, snapshots and the archive have the same bytes, so that none of them visits each task.
package struct OutputBlock: Hashable, Sendable {
  /// The tasks of a block, and their array indices.
  package struct Extent: Hashable, Sendable {
    package var tasks: TaskRange
    package var firstIndex: UInt32
    package var step: UInt32

    package init(tasks: TaskRange, firstIndex: UInt32, step: UInt32) {
      self.tasks = tasks
      self.firstIndex = firstIndex
      self.step = step
    }

    func index(at offset: Int) -> Int { Int(firstIndex) + Int(step) * offset }

    /// The offsets whose indices have these last digits.
    func offsets(withEnding ending: Int) -> [Int] {
      let first = (ending + PathForm.period - Int(firstIndex) % PathForm.period) % PathForm.period
      guard step < PathForm.period else {
        return (0..<Int(tasks.count)).filter { index(at: $0) % PathForm.period == ending }
      }
      let distances = stride(from: first, to: Int(step) * Int(tasks.count), by: PathForm.period)
      return distances.filter { $0.isMultiple(of: Int(step)) }.map { $0 / Int(step) }
    }
  }

  package let extent: Extent
  /// Records name their attempts by the distance from this one.
  package let baseAttempt: AttemptID
  /// The paths that records refer to. They are never removed.
  package private(set) var forms: [PathForm] = []
  /// The size of each task's record. 0: it has none here.
  package private(set) var lengths: [UInt8]
  /// The records in the order of their tasks. `PackedRecord` describes them.
  package private(set) var bytes: [UInt8] = []

  /// A change moves the later records of its block, and a read adds up the earlier lengths.
  package static let tasksMax = 256
  /// For fewer tasks, a block saves nothing.
  package static let tasksMin = 8
  /// A read unpacks all files of its task.
  package static let filesMax = 16
  /// A length has one byte.
  package static let recordBytesMax = 255
  /// A record refers to a form with six bits.
  package static let formsMax = 64
  /// The buffer grows in these steps. Doubling would waste a third of it.
  private static let growthBytes = 128

  package init(_ extent: Extent, baseAttempt: AttemptID) {
    self.extent = extent
    self.baseAttempt = baseAttempt
    lengths = Array(repeating: 0, count: Int(extent.tasks.count))
  }

  /// `nil`: the values don't fit together.
  package init?(_ extent: Extent, baseAttempt: AttemptID, forms: [PathForm], lengths: [UInt8], bytes: [UInt8])
  {
    guard lengths.count == extent.tasks.count, lengths.count <= Self.tasksMax, extent.step > 0,
      forms.count <= Self.formsMax, !bytes.isEmpty, lengths.reduce(0, { $0 + Int($1) }) == bytes.count
    else { return nil }
    self.extent = extent
    self.baseAttempt = baseAttempt
    self.forms = forms
    self.lengths = lengths
    self.bytes = bytes
  }

  package var isEmpty: Bool { bytes.isEmpty }

  /// The tasks that have a record.
  package var tasks: [TaskNumber] { lengths.indices.filter { lengths[$0] > 0 }.map(task(at:)) }

  /// The tasks whose records have values.
  package var tasksWithValues: [TaskNumber] {
    var tasks: [TaskNumber] = []
    forEachRecord(in: extent.tasks) { offset, place in
      if PackedRecord.hasValues(bytes[place]) { tasks.append(task(at: offset)) }
    }
    return tasks
  }

  package var wireBytesMax: Int {
    forms.reduce(64 + lengths.count + bytes.count) { $0 + 4 + $1.text.utf8.count }
  }

  package subscript(task: TaskNumber) -> TaskOutputs? {
    let place = place(at: offset(of: task))
    guard !place.isEmpty else { return nil }
    return PackedRecord.unpack(bytes[place], forms: forms, context(of: task))
  }

  /// Costs less than the whole record.
  package func lineage(of task: TaskNumber) -> Lineage? {
    let place = place(at: offset(of: task))
    return place.isEmpty ? nil : PackedRecord.lineage(in: bytes[place], of: task)
  }

  /// The tasks in a range that have written the path with this form and ending, in ascending order.
  package func writers(of form: PathForm, ending: Int?, in range: TaskRange) -> [TaskNumber] {
    guard let number = forms.firstIndex(of: form) else { return [] }
    var writers: [TaskNumber] = []
    func examine(_ offset: Int, _ place: Range<Int>) {
      if PackedRecord.hasForm(number, in: bytes[place]) { writers.append(task(at: offset)) }
    }
    if let ending {
      let wanted = offsets(of: range)
      for offset in extent.offsets(withEnding: ending) where wanted.contains(offset) {
        examine(offset, place(at: offset))
      }
    } else {
      forEachRecord(in: range, examine)
    }
    return writers
  }

  /// Replaces the record of a task.
  /// - Returns: whether the task has a record now. Outputs that don't fit only remove the old one.
  package mutating func set(_ outputs: TaskOutputs?, of task: TaskNumber) -> Bool {
    var newForms = forms
    let record = outputs.flatMap { PackedRecord.pack($0, forms: &newForms, context(of: task)) } ?? []
    if !record.isEmpty { forms = newForms }
    let offset = offset(of: task)
    if bytes.capacity < bytes.count + record.count {
      bytes.reserveCapacity(bytes.count + record.count + Self.growthBytes)
    }
    bytes.replaceSubrange(place(at: offset), with: record)
    lengths[offset] = UInt8(record.count)
    return !record.isEmpty
  }

  /// Has the effect of `TaskOutputs.outdateFiles`, and keeps the size.
  package mutating func outdateFiles(in range: TaskRange) {
    var starts: [Int] = []
    forEachRecord(in: range) { _, place in starts.append(place.lowerBound) }
    for start in starts { PackedRecord.outdateFiles(header: &bytes[start]) }
  }

  private func context(of task: TaskNumber) -> PackedRecord.Context {
    PackedRecord.Context(task: task, index: extent.index(at: offset(of: task)), baseAttempt: baseAttempt)
  }

  private func task(at offset: Int) -> TaskNumber { TaskNumber(extent.tasks.first.rawValue + UInt64(offset)) }

  private func offset(of task: TaskNumber) -> Int { task.index - extent.tasks.first.index }

  private func offsets(of range: TaskRange) -> Range<Int> {
    (offset(of: range.first)..<offset(of: range.end)).clamped(to: lengths.indices)
  }

  private func start(at offset: Int) -> Int { lengths[..<offset].reduce(0) { $0 &+ Int($1) } }

  private func place(at offset: Int) -> Range<Int> {
    let start = start(at: offset)
    return start..<start + Int(lengths[offset])
  }

  private func forEachRecord(in range: TaskRange, _ body: (_ offset: Int, _ place: Range<Int>) -> Void) {
    let offsets = offsets(of: range)
    var start = start(at: offsets.lowerBound)
    for offset in offsets where lengths[offset] > 0 {
      let end = start + Int(lengths[offset])
      body(offset, start..<end)
      start = end
    }
  }
}

extension JobSpec {
  /// The block that can hold the outputs of a task. `nil`: the task has too few neighbours in an array.
  package func outputExtent(at taskIndex: Int, _ layout: TaskLayout, firstTask: TaskNumber) -> OutputBlock
    .Extent?
  {
    guard let array = layout.array(at: taskIndex) else { return nil }
    let (run, offset) = arrays[array].run(containing: taskIndex - layout.arrays[array].start)
    guard run.count >= OutputBlock.tasksMin else { return nil }
    let start = offset - offset % OutputBlock.tasksMax
    let tasks = TaskRange(
      first: TaskNumber(firstTask.rawValue + UInt64(taskIndex - offset + start)),
      count: UInt32(min(OutputBlock.tasksMax, Int(run.count) - start))
    )
    return OutputBlock.Extent(tasks: tasks, firstIndex: run.first + run.step * UInt32(start), step: run.step)
  }
}
