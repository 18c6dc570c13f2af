/// Maps the entries of a job to the indices of their tasks. Tasks of an array are consecutive.
@usableFromInline package struct TaskLayout: Hashable, Sendable {
  /// The entry of an array and the indices of its tasks.
  @usableFromInline package struct ArrayRange: Hashable, Sendable {
    @usableFromInline package var entry: Int
    @usableFromInline package var start: Int
    @usableFromInline package var count: Int
    @inlinable package var end: Int { start + count }
  }

  package let count: Int
  private let entryCount: Int
  /// Ascending.
  @usableFromInline package let arrays: [ArrayRange]

  package init(of spec: JobSpec) {
    entryCount = spec.entryCount
    var extra = 0
    arrays = spec.arrays.map { array in
      let range = ArrayRange(entry: Int(array.entry), start: Int(array.entry) + extra, count: array.count)
      extra += range.count - 1
      return range
    }
    count = entryCount + extra
  }

  /// The array that the task at an index belongs to. `nil`: a single task.
  @inlinable package func array(at index: Int) -> Int? {
    if arrays.isEmpty { return nil }
    let i = lastArray { $0.start <= index }
    return i >= 0 && index < arrays[i].end ? i : nil
  }

  package func array(ofEntry entry: Int) -> Int? {
    let i = lastArray { $0.entry <= entry }
    return i >= 0 && arrays[i].entry == entry ? i : nil
  }

  /// The entry of the task at an index.
  @inlinable package func entry(at index: Int) -> Int {
    if arrays.isEmpty { return index }
    let i = lastArray { $0.start <= index }
    guard i >= 0 else { return index }
    return index < arrays[i].end ? arrays[i].entry : arrays[i].entry + 1 + index - arrays[i].end
  }

  /// The indices of an entry's tasks.
  @inlinable package func indices(ofEntry entry: Int) -> Range<Int> {
    if arrays.isEmpty { return entry..<entry + 1 }
    let i = lastArray { $0.entry <= entry }
    guard i >= 0 else { return entry..<entry + 1 }
    if arrays[i].entry == entry { return arrays[i].start..<arrays[i].end }
    let index = arrays[i].end + entry - arrays[i].entry - 1
    return index..<index + 1
  }

  /// Calls `body` with each entry that has tasks in a range, and with these tasks.
  @inlinable package func forEachEntry(in range: Range<Int>, _ body: (_ entry: Int, Range<Int>) -> Void) {
    var start = range.lowerBound
    while start < range.upperBound {
      let entry = entry(at: start)
      let end = min(indices(ofEntry: entry).upperBound, range.upperBound)
      body(entry, start..<end)
      start = end
    }
  }

  /// The last array that satisfies `predicate`. All earlier ones must satisfy it, too. -1: none.
  @inlinable func lastArray(where predicate: (ArrayRange) -> Bool) -> Int {
    arrays.partitioningIndex { !predicate($0) } - 1
  }
}

extension JobSpec {
  /// The name of the task at an index. Array tasks have their array index after a dot.
  package func taskName(at index: Int, _ layout: TaskLayout) -> String {
    let name = taskNames[layout.entry(at: index)]
    return arrayIndex(at: index, layout).map { "\(name).\($0)" } ?? name
  }

  /// The array index of a task. `nil`: a single task.
  package func arrayIndex(at index: Int, _ layout: TaskLayout) -> UInt32? {
    layout.array(at: index).map { arrays[$0].index(index - layout.arrays[$0].start) }
  }

  /// The value of an array task. `nil`: it has none.
  package func arrayValue(at index: Int, _ layout: TaskLayout) -> String? {
    guard let array = layout.array(at: index) else { return nil }
    return arrays[array].value(at: index - layout.arrays[array].start)
  }

  /// Finds the task indices of an entry or of one array task.
  /// - Parameters:
  ///   - name: the name of an entry, or of an array with a dot and an index.
  ///   - layout: the layout of this job.
  ///   - index: the names of the entries. `nil`: a linear search, which is enough for one name.
  /// - Returns: `nil` if no entry or task has this name.
  package func indices(named name: String, _ layout: TaskLayout, _ index: NameIndex? = nil) -> Range<Int>? {
    if let entry = entry(named: name, index) { return layout.indices(ofEntry: entry) }
    guard let (stem, number) = Self.numbered(name), let entry = entry(named: stem, index),
      let array = layout.array(ofEntry: entry), let element = arrays[array].element(ofIndex: number)
    else { return nil }
    let first = layout.arrays[array].start + element
    return first..<first + 1
  }

  /// The entry with a name. `nil`: none.
  package func entry(named name: String, _ index: NameIndex? = nil) -> Int? {
    let nameBytes = Array(name.utf8)
    if let index { return index.find(nameBytes, nameBytes.indices, in: taskNames) }
    return (0..<entryCount).first { taskNames.bytes[taskNames.range($0)].elementsEqual(nameBytes) }
  }

  /// Splits a name such as `tile.3`. It may belong to an array task or to a single task.
  package static func numbered(_ name: String) -> (stem: String, number: UInt32)? {
    guard let dot = name.lastIndex(of: "."), let number = plainIndex(name[name.index(after: dot)...]) else {
      return nil
    }
    return (String(name[..<dot]), number)
  }

  /// Parses an array index in a name: digits without leading zeros.
  package static func plainIndex(_ text: Substring) -> UInt32? {
    guard let index = UInt32(text), "\(index)" == text else { return nil }
    return index
  }
}
