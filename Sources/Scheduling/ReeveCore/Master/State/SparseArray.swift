import ReeveModel

/// Values by ascending numbers, with gaps that take no memory.
///
/// An access after the last gap costs one comparison. Earlier ones search the runs of consecutive numbers.
package struct SparseArray<Element: Sendable>: Sendable {
  fileprivate struct Run: Equatable {
    var numbers: Range<Int>
    /// A number minus its position in `values`.
    var offset: Int
  }

  /// In the order of their numbers.
  package private(set) var values = ChunkedArray<Element>()
  /// The runs before the last gap.
  private var runs: [Run] = []
  /// The first number after the last gap, and its offset.
  private var lastStart: Int
  private var lastOffset: Int

  init(_ values: [Element] = [], from first: Int = 0) {
    lastStart = first
    lastOffset = first
    append(contentsOf: values)
  }

  /// The next number. It never falls.
  var end: Int { values.count + lastOffset }

  var numbers: [Int] { runs.flatMap { $0.numbers } + Array(lastStart..<end) }

  /// The value of an existing number.
  package subscript(number: Int) -> Element {
    @inline(__always) _read { yield values[position(of: number)] }
    @inline(__always) _modify {
      let i = position(of: number)
      yield &values[i]
    }
  }

  @inline(__always) private func position(of number: Int) -> Int {
    _fastPath(number >= lastStart) ? number &- lastOffset : Self.position(of: number, in: runs)
  }

  @inline(never) private static func position(of number: Int, in runs: [Run]) -> Int {
    let i = runs.partitioningIndex { $0.numbers.upperBound > number }
    precondition(i < runs.count && runs[i].numbers.contains(number), "number \(number) was removed")
    return number - runs[i].offset
  }

  func has(_ number: Int) -> Bool { count(below: number + 1) > count(below: number) }

  /// The number of values with lower numbers.
  func count(below number: Int) -> Int {
    let i = number >= lastStart ? runs.count : runs.partitioningIndex { $0.numbers.upperBound > number }
    guard i < runs.count else { return min(max(number, lastStart), end) - lastOffset }
    return max(number, runs[i].numbers.lowerBound) - runs[i].offset
  }

  mutating func append(_ value: Element) { values.append(value) }
  mutating func append(contentsOf newValues: [Element]) { for value in newValues { values.append(value) } }

  /// Leaves a gap, so that the next number is at least this one.
  mutating func skip(to number: Int) { place(number, at: values.count) }

  private mutating func place(_ number: Int, at position: Int) {
    let runEnd = position + lastOffset
    guard number > runEnd else { return }
    if lastStart < runEnd { runs.append(Run(numbers: lastStart..<runEnd, offset: lastOffset)) }
    lastStart = number
    lastOffset = number - position
  }

  /// - Complexity: O(*n*), so remove many values at once.
  mutating func remove(_ removedNumbers: [Int]) {
    guard !removedNumbers.isEmpty else { return }
    var removed = removedNumbers.sorted()[...]
    var keptNumbers = [Int]()
    for (i, number) in numbers.enumerated() {
      if removed.first == number {
        removed.removeFirst()
      } else {
        if keptNumbers.count < i { values.swapAt(keptNumbers.count, i) }
        keptNumbers.append(number)
      }
    }
    renumber(keptNumbers + [end])
    values.removeLast(values.count - keptNumbers.count)
  }

  /// Adds values with unused, ascending numbers.
  /// - Complexity: O(*n*).
  mutating func insert(_ newValues: [Element], at newNumbers: [Int]) {
    guard let last = newNumbers.last else { return }
    let positions = newNumbers.map { count(below: $0) }
    renumber((numbers + newNumbers).sorted() + [max(end, last + 1)])
    var unmovedCount = values.count
    append(contentsOf: newValues)
    for i in newValues.indices.reversed() {
      for position in (positions[i]..<unmovedCount).reversed() { values.swapAt(position, position + i + 1) }
      values[positions[i] + i] = newValues[i]
      unmovedCount = positions[i]
    }
  }

  /// Sets the numbers of all positions, followed by the next number.
  private mutating func renumber(_ numbers: [Int]) {
    runs = []
    lastStart = 0
    lastOffset = 0
    for (i, number) in numbers.enumerated() { place(number, at: i) }
  }
}

extension SparseArray: Equatable where Element: Equatable {}
