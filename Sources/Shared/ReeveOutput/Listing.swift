package import ReeveModel

/// Prints a list page by page. Pages are not kept in memory.
package struct Listing<R: Row>: Sendable {
  private let format: Format
  private let colours: Bool
  private let now: WallTime
  private let optionalColumns: [String]
  private var table: Table
  private var count = 0
  /// The indices of the optional columns that the table has.
  private var optionalIndices: [Int] = []

  /// - Parameters:
  ///   - format: the output format.
  ///   - colours: whether to colour states, for terminals.
  ///   - now: the current time, for ages.
  ///   - optionalColumns: the titles for `Row.optionalCells`.
  package init(_ format: Format, colours: Bool, now: WallTime, optionalColumns: [String] = R.optionalColumns)
  {
    self.optionalColumns = optionalColumns
    self.format = format
    self.colours = colours
    self.now = now
    table = Table(Self.columns(of: format))
  }

  private static func columns(of format: Format) -> [Table.Column] {
    format == .wide ? R.columns + R.wideColumns : R.columns
  }

  package mutating func page(_ rows: [R], into bytes: inout [UInt8]) {
    defer { count += rows.count }
    switch format {
    case .table, .wide: bytes.append(tablePage(rows))
    case .json:
      for i in rows.indices {
        bytes.append(count + i == 0 ? "[\n  " : ",\n  ")
        JSON.writePretty(.object(rows[i].fields), indent: 2, into: &bytes)
      }
    case .jsonl:
      for row in rows {
        JSON.write(.object(row.fields), into: &bytes)
        bytes.append(UInt8(ascii: "\n"))
      }
    case .csv:
      if count == 0, let first = rows.first { bytes.append(CSV.names(first.fields)) }
      for row in rows { bytes.append(CSV.line(row.fields)) }
    case .name: for row in rows { bytes.append(row.selector + "\n") }
    }
  }

  /// Closes the list.
  package mutating func end(into bytes: inout [UInt8]) {
    switch format {
    case .json: bytes.append(count == 0 ? "[]\n" : "\n]\n")
    case .table, .wide: if count == 0 { bytes.append(table.page([])) }
    case .jsonl, .csv, .name: break
    }
  }

  private mutating func tablePage(_ rows: [R]) -> String {
    if rows.isEmpty { return "" }
    if count == 0 {
      optionalIndices = optionalColumns.indices.filter { i in rows.contains { !$0.optionalCells[i].isEmpty }
      }
      table = Table(Self.columns(of: format) + optionalIndices.map { Table.Column(optionalColumns[$0]) })
    }
    var cells = rows.map { $0.cells(wide: format == .wide, at: now) }
    for i in rows.indices where !optionalIndices.isEmpty {
      let optionalCells = rows[i].optionalCells
      cells[i] += optionalIndices.map { Cell.word(optionalCells[$0]) }
    }
    return table.page(cells, colouredColumn: colours ? R.stateColumn : nil)
  }
}

/// Colours states in a terminal.
package enum Colour {
  package static func paint(_ text: String, state: String) -> String {
    switch state {
    case "running", "recovering": "\u{1b}[36m\(text)\u{1b}[0m"
    case "completed", "up", "connected": "\u{1b}[32m\(text)\u{1b}[0m"
    case "failed", "lost", "away", "damaged": "\u{1b}[31m\(text)\u{1b}[0m"
    case "cancelled", "suspect", "unknown": "\u{1b}[33m\(text)\u{1b}[0m"
    default: text
    }
  }
}
