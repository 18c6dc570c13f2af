import ReeveModel

/// Aligns cells in columns, page by page.
///
/// Columns only become wider. A list with a million rows can therefore be printed without keeping it in
/// memory.
package struct Table: Sendable {
  package struct Column: Sendable {
    package var title: String
    package var isNumber: Bool

    package init(_ title: String, isNumber: Bool = false) {
      self.title = title
      self.isNumber = isNumber
    }
  }

  private let columns: [Column]
  private var widths: [Int]
  private var isTitled = false

  package init(_ columns: [Column]) {
    self.columns = columns
    widths = columns.map(\.title.count)
  }

  /// Formats more rows. The first page starts with the titles.
  ///
  /// The states in `colouredColumn` get colour codes, which don't count for the width.
  package mutating func page(_ rows: [[String]], colouredColumn: Int? = nil) -> String {
    let rows = rows.map { $0.map(\.printable) }
    for row in rows {
      for (i, cell) in row.enumerated() { widths[i] = max(widths[i], Self.width(of: cell)) }
    }
    var bytes: [UInt8] = []
    if !isTitled {
      isTitled = true
      appendLine(columns.map(\.title), colouredColumn: nil, to: &bytes)
    }
    for row in rows { appendLine(row, colouredColumn: colouredColumn, to: &bytes) }
    return String(decoding: bytes, as: UTF8.self)
  }

  private func appendLine(_ cells: [String], colouredColumn: Int?, to bytes: inout [UInt8]) {
    for (i, cell) in cells.enumerated() {
      if i > 0 { bytes.append("  ") }
      let start = bytes.count
      let fill = repeatElement(UInt8(ascii: " "), count: widths[i] - Self.width(of: cell))
      if columns[i].isNumber { bytes += fill }
      bytes.append(cell)
      // The last cell has no trailing spaces. Lines are then easy to compare and copy.
      if !columns[i].isNumber, i < cells.count - 1 { bytes += fill }
      if i == colouredColumn {
        let painted = Colour.paint(String(decoding: bytes[start...], as: UTF8.self), state: cell)
        bytes.replaceSubrange(start..., with: painted.utf8)
      }
    }
    bytes.append(UInt8(ascii: "\n"))
  }

  /// The number of characters. Printable ASCII needs no slow search for their boundaries.
  private static func width(of cell: String) -> Int {
    var cell = cell
    let isPrintableASCII = cell.withUTF8 { $0.allSatisfy { (0x20..<0x7f).contains($0) } }
    return isPrintableASCII ? cell.utf8.count : cell.count
  }
}
