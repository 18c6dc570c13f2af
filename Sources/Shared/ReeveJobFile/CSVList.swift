package import ReeveModel

/// Reads comma-separated values by RFC 4180. The first row names the fields, and empty lines are skipped.
/// - Returns: one JSON object for each further row.
/// - Throws: a refusal whose message begins with the position.
package func readCSVList(_ bytes: [UInt8], field: String) throws(Refusal) -> PackedStrings {
  var reader = CSVReader(rest: bytes.dropFirst(bytes.starts(with: Document.byteOrderMark) ? 3 : 0))
  var values = PackedStrings()
  do throws(Refusal) {
    guard let names = try reader.row() else { return values }
    try ValueFields.validate(names: names, noun: "column", field: field)
    guard names.count <= ValueFields.countMax else {
      throw Refusal(
        .tooLarge,
        "the header has \(names.count) columns",
        hint: "use at most \(ValueFields.countMax)"
      )
    }
    while let cells = try reader.row() {
      guard cells.count == names.count else {
        throw Refusal(
          .invalid,
          "the row has \(cells.count) \(cells.count == 1 ? "cell" : "cells"), but the header has \(names.count)",
          hint: "give each column one cell, and put cells with commas in double quotes"
        )
      }
      values.append(ValueFields(zip(names, cells).map { TaskTemplate.Variable(name: $0, value: $1) }).json)
      guard values.bytes.count <= Document.largestFile else {
        throw Refusal(.tooLarge, "the rows are too large for one job", hint: "split the file")
      }
    }
  } catch {
    let line = TextPosition(of: reader.rowStart, in: bytes).line
    throw Refusal(error.code, field: field, "line \(line): \(error.message)", hint: error.hint)
  }
  return values
}

private struct CSVReader {
  var rest: ArraySlice<UInt8>
  var rowStart = 0

  /// `nil`: the file has ended.
  mutating func row() throws(Refusal) -> [String]? {
    while skip("\n") || skip("\r") {}
    guard !rest.isEmpty else { return nil }
    rowStart = rest.startIndex
    var cells: [String] = []
    repeat {
      guard let bytes = cell() else {
        throw Refusal(
          .invalid,
          "cell \(cells.count + 1) starts with a quote, but doesn't end with one",
          hint: "put the whole cell in quotes, and double each quote in it"
        )
      }
      guard let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) else {
        throw Refusal(.invalid, "cell \(cells.count + 1) isn't UTF-8 text", hint: "save the file as UTF-8")
      }
      cells.append(text)
    } while skip(",")
    return cells
  }

  /// `nil`: the quotes don't enclose the cell.
  private mutating func cell() -> [UInt8]? {
    var bytes: [UInt8] = []
    guard skip("\"") else {
      while !isAtCellEnd { bytes.append(rest.removeFirst()) }
      return bytes
    }
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "\""), !skip("\"") { return isAtCellEnd ? bytes : nil }
      bytes.append(byte)
    }
    return nil
  }

  private var isAtCellEnd: Bool { rest.first.map { ",\r\n".utf8.contains($0) } ?? true }

  private mutating func skip(_ character: Unicode.Scalar) -> Bool {
    guard rest.first == UInt8(ascii: character) else { return false }
    rest.removeFirst()
    return true
  }
}
