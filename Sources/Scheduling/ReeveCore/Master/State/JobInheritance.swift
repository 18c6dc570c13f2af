import ReeveModel

/// Priority that a task inherits from a task that depends on it, directly or indirectly.
struct InheritedPriority: Hashable, Sendable {
  var priority: Int32
  /// Task that the priority was set for.
  var source: TaskNumber

  /// Sorts by priority, highest first. Equal ones are sorted by the number of their source.
  static func goesBefore(_ a: InheritedPriority, _ b: InheritedPriority) -> Bool {
    a.priority == b.priority ? a.source < b.source : a.priority > b.priority
  }
}

/// Inherited priorities of one job's tasks. They are stored for the whole job, for entries and for parts of
/// arrays.
struct JobInheritance: Sendable {
  private var wholeJobPriority: InheritedPriority?
  private var prioritiesByEntry: [Int: InheritedPriority] = [:]
  /// Priorities of single tasks in arrays.
  private var arrayTaskPriorities = RunLengthMap<InheritedPriority>()

  func value(at taskIndex: Int, _ layout: TaskLayout) -> InheritedPriority? {
    var highest = wholeJobPriority
    if !prioritiesByEntry.isEmpty, let value = prioritiesByEntry[layout.entry(at: taskIndex)],
      value.isAbove(highest)
    {
      highest = value
    }
    if !arrayTaskPriorities.isEmpty, let value = arrayTaskPriorities[taskIndex], value.isAbove(highest) {
      highest = value
    }
    return highest
  }

  /// Priority of the first task in a range, and the tasks that share it.
  func run(in range: Range<Int>, _ layout: TaskLayout) -> (priority: Int32?, taskIndices: Range<Int>) {
    let priority = value(at: range.lowerBound, layout)?.priority
    guard !prioritiesByEntry.isEmpty || !arrayTaskPriorities.isEmpty else { return (priority, range) }
    var end = range.lowerBound
    repeat {
      let entry = layout.indices(ofEntry: layout.entry(at: end))
      end = arrayTaskPriorities.run(in: end..<min(range.upperBound, entry.upperBound)).indices.upperBound
    } while end < range.upperBound && value(at: end, layout)?.priority == priority
    return (priority, range.lowerBound..<end)
  }

  /// Raises the priority of all tasks.
  /// - Returns: Whether it was lower.
  mutating func raiseAll(to value: InheritedPriority) -> Bool {
    guard value.isAbove(wholeJobPriority) else { return false }
    wholeJobPriority = value
    return true
  }

  /// Raises the priority of tasks in one entry.
  /// - Returns: Whether a task had a lower priority.
  mutating func raise(_ taskIndices: Range<Int>, to value: InheritedPriority, _ layout: TaskLayout) -> Bool {
    let entry = layout.entry(at: taskIndices.lowerBound)
    guard value.isAbove(wholeJobPriority), value.isAbove(prioritiesByEntry[entry]) else { return false }
    guard taskIndices != layout.indices(ofEntry: entry) else {
      prioritiesByEntry[entry] = value
      return true
    }
    var lower: [Range<Int>] = []
    var remainingIndices = taskIndices
    while !remainingIndices.isEmpty {
      let run = arrayTaskPriorities.run(in: remainingIndices)
      if value.isAbove(run.value) { lower.append(run.indices) }
      remainingIndices = run.indices.upperBound..<remainingIndices.upperBound
    }
    arrayTaskPriorities.set(lower, to: value)
    return !lower.isEmpty
  }
}

extension InheritedPriority {
  fileprivate func isAbove(_ other: InheritedPriority?) -> Bool {
    other.map { priority > $0.priority } ?? true
  }
}
