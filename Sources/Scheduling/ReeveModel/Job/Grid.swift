/// All combinations of some named lists, stored as the lists. The last axis changes fastest. A grid is always valid.
package struct Grid: Hashable, Sendable {
  package struct Axis: Hashable, Sendable {
    package var name: String
    package var values: PackedStrings

    package init(_ name: String, _ values: PackedStrings) {
      self.name = name
      self.values = values
    }
  }

  /// The master writes a combination for each launch and each row of a list. These limits bound that work.
  private static let axesMax = 32
  private static let combinationBytesMax = 4_096

  package let axes: [Axis]
  /// The number of combinations.
  package let count: Int
  /// The size of the longest combination as a JSON object.
  let valueBytesMax: Int

  package init(_ axes: [Axis], field: String) throws(Refusal) {
    guard (1...Self.axesMax).contains(axes.count) else {
      throw Refusal(
        .invalid,
        field: field,
        "the grid has \(axes.count) axes",
        hint: "use 1 to \(Self.axesMax)"
      )
    }
    try ValueFields.validate(names: axes.map(\.name), noun: "axis", field: field)
    self.axes = axes
    count = axes.reduce(1) { min($0 * $1.values.count, Limits.tasks + 1) }
    guard count <= Limits.tasks else {
      let sizes = axes.map { "\($0.values.count)" }.joined(separator: " x ")
      throw Refusal(
        .tooLarge,
        field: field,
        "the grid has \(sizes) combinations, but a job can have at most \(Limits.tasks) tasks",
        hint: "shorten an axis, or split the grid into several jobs"
      )
    }
    var bytes = 1
    for axis in axes { bytes += try axis.checkedBytes(field: field) }
    guard bytes <= Self.combinationBytesMax else {
      throw Refusal(
        .tooLarge,
        field: field,
        "the longest combination has \(bytes) bytes, but the limit is \(Self.combinationBytesMax)",
        hint: "pass long values in files, or list the combinations as JSON objects"
      )
    }
    valueBytesMax = bytes
  }

  package var wireBytesMax: Int {
    axes.reduce(0) { $0 + 64 + $1.name.utf8.count + $1.values.bytes.count + 5 * $1.values.count }
  }

  /// The combination at a position, counted from 0.
  package subscript(element: Int) -> ValueFields {
    var stride = count
    return ValueFields(
      axes.map { axis in
        stride /= axis.values.count
        return TaskTemplate.Variable(
          name: axis.name,
          value: axis.values[element / stride % axis.values.count]
        )
      }
    )
  }

  /// Returns a function that finds the combination of `other` for a position in this grid, in O(axes).
  package func positions(in other: Grid) -> (Int) -> Int? {
    guard Set(axes.map(\.name)) == Set(other.axes.map(\.name)) else { return { _ in nil } }
    var offsets: [String: [ArraySlice<UInt8>: Int]] = [:]
    var stride = other.count
    for axis in other.axes {
      stride /= axis.values.count
      for (i, text) in axis.texts.enumerated() { offsets[axis.name, default: [:]][text] = i * stride }
    }
    let tables: [[Int?]] = axes.reversed().map { axis in axis.texts.map { offsets[axis.name]?[$0] } }
    return { element in
      var rest = element
      var position = 0
      for table in tables {
        guard let offset = table[rest % table.count] else { return nil }
        rest = rest / table.count
        position = position + offset
      }
      return position
    }
  }
}

extension Grid.Axis {
  /// The values as bytes, because different strings can compare as equal.
  fileprivate var texts: LazyMapSequence<Range<Int>, ArraySlice<UInt8>> {
    (0..<values.count).lazy.map { values.bytes[values.range($0)] }
  }

  /// Bounds the tables that find equal values.
  private static let valuesMax = 100_000

  /// Validates the values, and returns the most bytes that the axis adds to a JSON object.
  fileprivate func checkedBytes(field: String) throws(Refusal) -> Int {
    func refusal(_ problem: String, hint: String) -> Refusal {
      Refusal(.invalid, field: field, "the axis \(name.quoted) has \(problem)", hint: hint)
    }
    guard (1...Self.valuesMax).contains(values.count) else {
      throw refusal(
        values.isEmpty ? "no values" : "\(values.count) values",
        hint: "give it 1 to \(Self.valuesMax)"
      )
    }
    var seen = Set<ArraySlice<UInt8>>()
    var longest = 0
    for (i, bytes) in texts.enumerated() {
      guard let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) else {
        throw refusal("binary data in value \(i + 1)", hint: "pass binary data in a file")
      }
      guard seen.insert(bytes).inserted else {
        throw refusal("the value \(text.quoted) twice", hint: "to repeat runs, add an axis such as seed")
      }
      longest = max(longest, text.asJSON.utf8.count)
    }
    return name.utf8.count + longest + 4
  }
}
