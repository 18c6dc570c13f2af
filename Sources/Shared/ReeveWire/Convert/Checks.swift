import FoundationEssentials
import ReeveModel

/// Marks data that this cluster has written itself, as opposed to messages of other processes.
enum OwnRecords {
  /// Whether out-of-range amounts are clamped instead of rejected. Otherwise no master could read the journal
  /// any more.
  @TaskLocal static var areRead = false

  /// Decodes a part of the journal or a snapshot.
  static func read<Model>(_ decode: () throws -> Model) rethrows -> Model {
    try $areRead.withValue(true) { try decode() }
  }
}

/// Throws if a column's length differs from that of the other columns.
func check(_ field: String, length: Int, is expected: Int) throws(WireError) {
  guard length == expected else {
    throw WireError(field, "found \(length) entries, but the first column has \(expected)")
  }
}

/// Throws if an optional column has the wrong length. Empty columns are valid.
func check(_ field: String, sparse length: Int, is expected: Int) throws(WireError) {
  if length > 0 { try check(field, length: length, is: expected) }
}

func check(_ field: String, _ value: Int64, in bounds: ClosedRange<Int64>) throws(WireError) -> Int64 {
  if bounds.contains(value) { return value }
  if OwnRecords.areRead { return value.clamped(to: bounds) }
  throw WireError(field, "\(value) is not between \(bounds.lowerBound) and \(bounds.upperBound)")
}

/// Throws if an amount in a column is out of range.
/// - Returns: the column.
@discardableResult
func check(_ field: String, amounts column: [Int64]) throws(WireError) -> [Int64] {
  // A single pass of ORs has no branches. Columns are on the hot path.
  var combinedBits: Int64 = 0
  for value in column { combinedBits |= value }
  guard !Limits.amounts.contains(combinedBits),
    let index = column.firstIndex(where: { !Limits.amounts.contains($0) })
  else { return column }
  if OwnRecords.areRead { return column.map { $0.clamped(to: Limits.amounts) } }
  throw WireError(
    "\(field)[\(index)]",
    "\(column[index]) is not between 0 and \(Limits.amounts.upperBound)"
  )
}

func check(_ field: String, number: UInt64) throws(WireError) -> UInt64 {
  guard number >> UInt64(Limits.numberBits) == 0 else {
    throw WireError(field, "\(number) is too large for a number")
  }
  return number
}

func check(_ field: String, count: UInt64) throws(WireError) -> Int {
  guard count <= Limits.count else { throw WireError(field, "\(count) is too large for a count") }
  return Int(count)
}

/// Throws if a value in a column needs more than `bits` bits.
func check<T: FixedWidthInteger>(_ field: String, _ column: [T], bits: Int) throws(WireError) {
  var combinedBits: T = 0
  for value in column { combinedBits |= value }
  if combinedBits >> T(bits) != 0 {
    let index = column.firstIndex { $0 >> T(bits) != 0 } ?? 0
    throw WireError("\(field)[\(index)]", "\(column[index]) is not between 0 and 2^\(bits)")
  }
}

/// Throws if range ends decrease, or the last one isn't `count`.
func check(_ field: String, ends: [UInt32], of count: Int) throws(WireError) {
  var last: UInt32 = 0
  for (i, end) in ends.enumerated() {
    guard end >= last else { throw WireError("\(field)[\(i)]", "decreases from \(last) to \(end)") }
    last = end
  }
  guard Int(last) == count else {
    throw WireError(field, "the last value is \(last), but the count is \(count)")
  }
}

/// Throws if an entry isn't an index below `count`.
func check(_ field: String, indices: [UInt32], of count: Int) throws(WireError) {
  var highest: UInt32 = 0
  for index in indices { highest = max(highest, index) }
  guard indices.isEmpty || Int(highest) < count else {
    throw WireError(field, "index \(highest) is out of range for \(count) entries")
  }
}

/// Decodes one case of an enum from each byte.
func cases<Case: RawRepresentable<UInt8>>(_ field: String, _ bytes: Data) throws(WireError) -> [Case] {
  var cases: [Case] = []
  cases.reserveCapacity(bytes.count)
  for byte in bytes {
    guard let enumCase = Case(rawValue: byte) else {
      throw WireError("\(field)[\(cases.count)]", "unknown value \(byte)")
    }
    cases.append(enumCase)
  }
  return cases
}

/// Decodes a part of a message, and adds the field's name to errors.
func part<Model>(_ field: String, _ decode: () throws(WireError) -> Model) throws(WireError) -> Model {
  do { return try decode() } catch { throw error.inside(field) }
}

/// Decodes a repeated field, and adds its name and the index to errors.
func parts<Wire, Model>(
  _ field: String,
  _ wire: [Wire],
  _ decode: (Wire) throws(WireError) -> Model
) throws(WireError) -> [Model] {
  var models: [Model] = []
  models.reserveCapacity(wire.count)
  for (i, element) in wire.enumerated() {
    do { models.append(try decode(element)) } catch { throw error.inside("\(field)[\(i)]") }
  }
  return models
}

/// Converts one field, and adds its name to errors.
func part<Wire, Value>(_ field: String, _ wire: Wire, _ convert: (Wire) throws(WireError) -> Value)
  throws(WireError) -> Value
{
  try part(field) { () throws(WireError) in try convert(wire) }
}
