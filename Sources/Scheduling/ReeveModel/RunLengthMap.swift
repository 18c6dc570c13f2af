/// A map from task indices to values, stored as runs of equal values.
///
/// Runs are ascending and don't overlap. Adjacent runs have different values.
@usableFromInline package struct RunLengthMap<Value: Hashable & Sendable>: Hashable, Sendable {
  @usableFromInline package struct ValueRun: Hashable, Sendable {
    @usableFromInline package var first: UInt32
    @usableFromInline package var count: UInt32
    @usableFromInline package var value: Value

    package init(first: UInt32, count: UInt32, _ value: Value) {
      self.first = first
      self.count = count
      self.value = value
    }

    @inlinable package var indices: Range<Int> { Int(first)..<Int(first) + Int(count) }

    fileprivate init(_ indices: Range<Int>, _ value: Value) {
      self.init(first: UInt32(indices.lowerBound), count: UInt32(indices.count), value)
    }
  }

  @usableFromInline package private(set) var runs: [ValueRun] = []

  package init() {}

  /// - Returns: `nil` if runs are empty, unordered or overlapping, or if they exceed `end`.
  package init?(_ runs: [ValueRun], end: Int) {
    var next = 0
    for run in runs {
      guard run.count > 0, run.indices.lowerBound >= next, run.indices.upperBound <= end else { return nil }
      next = run.indices.upperBound
    }
    self.runs = runs
  }

  /// Look-ups are inlinable, because they are made for each task.
  @inlinable package var isEmpty: Bool { runs.isEmpty }

  @inlinable package subscript(index: Int) -> Value? {
    let i = firstRun(endingBehind: index)
    return i < runs.count && runs[i].indices.contains(index) ? runs[i].value : nil
  }

  /// The value at the start of `range`, and the indices from there on that share it.
  @inlinable package func run(in range: Range<Int>) -> (value: Value?, indices: Range<Int>) {
    let i = firstRun(endingBehind: range.lowerBound)
    guard i < runs.count else { return (nil, range) }
    let indices = runs[i].indices
    if indices.lowerBound > range.lowerBound {
      return (nil, range.lowerBound..<min(range.upperBound, indices.lowerBound))
    }
    return (runs[i].value, range.lowerBound..<min(range.upperBound, indices.upperBound))
  }

  /// Sets or removes the value of all indices in `ranges`.
  /// - Parameters:
  ///   - ranges: ascending, without overlaps, none empty.
  ///   - value: the new value. `nil`: removes the old one.
  /// - Complexity: O(ranges + runs from the first to the last range), plus moving the runs after them.
  package mutating func set(_ ranges: [Range<Int>], to value: Value?) {
    guard let first = ranges.first, let last = ranges.last else { return }
    // Include the adjacent runs because they may have the same value.
    let start = runs.partitioningIndex { $0.indices.upperBound >= first.lowerBound }
    let end = max(start, runs.partitioningIndex { $0.indices.lowerBound > last.upperBound })
    runs.replaceSubrange(start..<end, with: Self.merged(runs[start..<end], ranges, value))
  }

  private static func merged(_ oldRanges: ArraySlice<ValueRun>, _ ranges: [Range<Int>], _ value: Value?)
    -> [ValueRun]
  {
    var merged: [ValueRun] = []
    func append(_ indices: Range<Int>, _ value: Value) {
      if let last = merged.last, last.indices.upperBound == indices.lowerBound, last.value == value {
        merged[merged.count - 1].count += UInt32(indices.count)
      } else {
        merged.append(ValueRun(indices, value))
      }
    }
    var next = 0
    func appendNew(before end: Int) {
      while next < ranges.count, ranges[next].lowerBound < end {
        if let value { append(ranges[next], value) }
        next += 1
      }
    }
    for run in oldRanges {
      var index = run.indices.lowerBound
      while index < run.indices.upperBound {
        appendNew(before: index + 1)
        if next > 0, ranges[next - 1].upperBound > index {
          index = ranges[next - 1].upperBound
          continue
        }
        let end = min(run.indices.upperBound, next < ranges.count ? ranges[next].lowerBound : .max)
        append(index..<end, run.value)
        index = end
      }
    }
    appendNew(before: .max)
    return merged
  }

  @inlinable func firstRun(endingBehind index: Int) -> Int {
    runs.partitioningIndex { $0.indices.upperBound > index }
  }
}
