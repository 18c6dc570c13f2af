/// An array in a job: many tasks with one template, each with an index and optionally a value.
///
/// The array is stored as ranges of indices, never as a list of tasks.
package struct TaskArray: Hashable, Sendable {
  /// Index of the array among the job's entries.
  package var entry: UInt32
  /// Ascending, without overlaps, not empty.
  package var runs: [IndexRun] { didSet { starts = Self.starts(of: runs) } }
  /// Maximum number of tasks that are assigned or running at the same time. 0: no limit.
  package var parallel: UInt32
  /// Values of the tasks, in the order of the indices. Empty: tasks have no values, or those of `grid`.
  package var values: PackedStrings
  package var grid: Grid?
  /// Number of tasks before each run, followed by the total.
  private var starts: [Int]

  /// The `count` indices `first`, `first + step`, and so on.
  package struct IndexRun: Hashable, Sendable {
    package var first: UInt32
    package var step: UInt32
    package var count: UInt32

    package init(first: UInt32, step: UInt32 = 1, count: UInt32) {
      self.first = first
      self.step = step
      self.count = count
    }

    /// The last index. It has 64 bits because unchecked values could overflow 32.
    package var last: UInt64 { UInt64(first) + UInt64(step) * UInt64(max(count, 1) - 1) }
  }

  package init(entry: UInt32, runs: [IndexRun], parallel: UInt32 = 0, values: PackedStrings = PackedStrings())
  {
    self.entry = entry
    self.runs = runs
    self.parallel = parallel
    self.values = values
    starts = Self.starts(of: runs)
  }

  private static func starts(of runs: [IndexRun]) -> [Int] {
    runs.reduce(into: [0]) { $0.append($0[$0.count - 1] + Int($1.count)) }
  }

  /// Number of tasks.
  package var count: Int { starts[runs.count] }

  /// Number of values. In a valid array, it is 0 or `count`.
  package var valueCount: Int { grid?.count ?? values.count }

  /// The value of a task by its position. `nil`: the array has no values.
  package func value(at element: Int) -> String? {
    grid?[element].json ?? (values.isEmpty ? nil : values[element])
  }

  /// The fields of the first value.
  var fieldNames: [String] { ValueFields(of: value(at: 0) ?? "").all.map(\.name) }

  /// The index of a task by its position in the array, counted from 0.
  package func index(_ element: Int) -> UInt32 {
    let (run, offset) = run(containing: element)
    return run.first + run.step * UInt32(offset)
  }

  /// The run of the task at a position in the array, and its position in that run.
  func run(containing element: Int) -> (run: IndexRun, offset: Int) {
    precondition(element >= 0 && element < count, "element \(element) of \(count)")
    let i = starts.partitioningIndex { $0 > element } - 1
    return (runs[i], element - starts[i])
  }

  /// The position of the task with an index. `nil`: the array has no such index.
  package func element(ofIndex index: UInt32) -> Int? {
    let elements = elements(within: index...index)
    return elements.isEmpty ? nil : elements.lowerBound
  }

  /// The positions of the tasks whose indices lie in `bounds`.
  package func elements(within bounds: ClosedRange<UInt32>) -> Range<Int> {
    let start = firstElement { UInt64($0) >= UInt64(bounds.lowerBound) }
    return start..<max(start, firstElement { UInt64($0) > UInt64(bounds.upperBound) })
  }

  /// The longest prefix of some positions whose tasks all have consecutive counterparts in another array, or none.
  /// - Returns: The prefix, and the position of the first counterpart. `nil`: the other array lacks these indices.
  package func counterparts(of elements: Range<Int>, in other: TaskArray) -> (
    elements: Range<Int>, first: Int?
  ) {
    let firstIndex = index(elements.lowerBound)
    let next = other.firstElement { $0 >= firstIndex }
    guard next < other.count else { return (elements, nil) }
    let nextIndex = other.index(next)
    guard nextIndex == firstIndex else {
      return (elements.clamped(to: 0..<firstElement { $0 >= nextIndex }), nil)
    }
    let own = run(containing: elements.lowerBound)
    let others = other.run(containing: next)
    let common = min(Int(own.run.count) - own.offset, Int(others.run.count) - others.offset)
    return (elements.prefix(own.run.step == others.run.step ? common : 1), next)
  }

  /// The first position whose index satisfies `predicate`. All later ones must satisfy it, too.
  private func firstElement(where predicate: (UInt32) -> Bool) -> Int {
    let run = runs.partitioningIndex { predicate(UInt32($0.last)) }
    guard run < runs.count else { return count }
    let elementIndex = (0..<Int(runs[run].count)).partitioningIndex { element in
      predicate(runs[run].first + runs[run].step * UInt32(element))
    }
    return starts[run] + elementIndex
  }
}

extension TaskArray {
  /// Parses `0-999`, `1-100:7`, `1,3,10-20`, or `0-99%10` with a limit of 10 tasks at a time.
  /// - Returns: the ranges and the limit. 0: no limit.
  package static func parse(_ text: String, field: String) throws(Refusal) -> (
    runs: [IndexRun], parallel: UInt32
  ) {
    let halves = text.split(separator: "%", maxSplits: 1, omittingEmptySubsequences: false)
    var parallel: UInt32 = 0
    if halves.count == 2 {
      guard let limit = number(halves[1]), limit > 0 else {
        throw malformed(
          text,
          field,
          "the limit \(String(halves[1]).quoted) after '%' must be a positive whole number"
        )
      }
      parallel = limit
    }
    var runs: [IndexRun] = []
    for part in halves[0].split(separator: ",", omittingEmptySubsequences: false) {
      runs.append(try run(part, of: text, field))
    }
    runs.sort { $0.first < $1.first }
    return (runs, parallel)
  }

  private static func run(_ part: Substring, of text: String, _ field: String) throws(Refusal) -> IndexRun {
    let stepped = part.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let ends = stepped[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = number(ends[0]) else {
      throw malformed(
        text,
        field,
        "index \(String(ends[0]).quoted) must be a number from 0 to \(Limits.arrayIndex)"
      )
    }
    guard ends.count == 2 else {
      if stepped.count == 2 {
        throw malformed(text, field, "\(String(part).quoted) has a step but no range")
      }
      return IndexRun(first: first, count: 1)
    }
    guard let last = number(ends[1]) else {
      throw malformed(
        text,
        field,
        "index \(String(ends[1]).quoted) must be a number from 0 to \(Limits.arrayIndex)"
      )
    }
    guard last >= first else {
      throw malformed(
        text,
        field,
        "the range \(String(stepped[0]).quoted) is descending (try \(last)-\(first))"
      )
    }
    var step: UInt32 = 1
    if stepped.count == 2 {
      guard let parsedStep = number(stepped[1]), parsedStep > 0 else {
        throw malformed(text, field, "the step \(String(stepped[1]).quoted) must be a positive whole number")
      }
      step = parsedStep
    }
    return IndexRun(first: first, step: step, count: (last - first) / step + 1)
  }

  /// Parses digits. `nil`: other characters, or more than the largest index.
  private static func number(_ text: Substring) -> UInt32? {
    guard !text.isEmpty, text.utf8.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 }), let value = UInt32(text),
      value <= Limits.arrayIndex
    else { return nil }
    return value
  }

  private static func malformed(_ text: String, _ field: String, _ reason: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "invalid array \(text.quoted): \(reason)",
      hint: "use a form such as 0-999, 1-100:7 or 1,3,10-20; append %50 to run at most 50 tasks at a time"
    )
  }
}
