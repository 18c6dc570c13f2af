package import ReeveModel

/// A row of a list: fields for scripts, cells for people.
package protocol Row: Sendable {
  /// The output of `-o name`, which other commands accept as an argument.
  var selector: String { get }
  /// Part of the public interface. Scripts depend on the names, their meaning and their order.
  var fields: [Field] { get }
  /// The wide table has `columns` first and `wideColumns` after them.
  static var columns: [Table.Column] { get }
  static var wideColumns: [Table.Column] { get }
  /// The cells of the row, in the order of the columns. `now` is needed for the age of running items.
  func cells(at now: WallTime) -> [String]
  func wideCells(at now: WallTime) -> [String]
  /// The index of the cell with the state, which can be coloured.
  static var stateColumn: Int { get }
  var state: String { get }
  /// The titles of the last columns. A table has each only if a row of its first page fills it.
  static var optionalColumns: [String] { get }
  /// An empty cell: the row doesn't need that column.
  var optionalCells: [String] { get }
}

extension Row {
  package static var optionalColumns: [String] { [] }
  package var optionalCells: [String] { [] }

  package func cells(wide: Bool, at now: WallTime) -> [String] {
    wide ? cells(at: now) + wideCells(at: now) : cells(at: now)
  }
}

/// The output format of a list.
package enum Format: String, CaseIterable, Sendable {
  case table
  /// A table with additional columns.
  case wide
  /// An array of objects.
  case json
  /// JSON Lines, with one object per line.
  case jsonl
  case csv
  /// Only the selectors, one per line, for use with other commands.
  case name
}
