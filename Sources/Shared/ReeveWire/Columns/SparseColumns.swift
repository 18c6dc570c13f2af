/// Creates a column from rows.
///
/// Accesses rows by index, because an iterator copies each row, which is expensive for large ones.
func column<Row, Value>(_ rows: [Row], _ value: (Row) -> Value) -> [Value] {
  rows.indices.map { value(rows[$0]) }
}

/// Creates a column, which is empty if all its values are 0.
func sparse<Row, Number: FixedWidthInteger>(_ rows: [Row], _ value: (Row) -> Number) -> [Number] {
  rows.indices.contains { value(rows[$0]) != 0 } ? column(rows, value) : []
}

/// Returns a value of a column that was created by `sparse`.
func entry<Number: FixedWidthInteger>(_ index: Int, of column: [Number]) -> Number {
  column.isEmpty ? 0 : column[index]
}

/// Assigns an index to each distinct value, in order of appearance.
struct IndexedValues<Value: Hashable> {
  private(set) var values: [Value] = []
  private var indexByValue: [Value: UInt32] = [:]
  private var last = 0

  /// Checks the last value first, because equal values usually follow each other.
  mutating func index(of value: Value) -> UInt32 {
    if last < values.count, values[last] == value { return UInt32(last) }
    let index = indexByValue[value] ?? UInt32(values.count)
    last = Int(index)
    if last == values.count {
      values.append(value)
      indexByValue[value] = index
    }
    return index
  }
}
