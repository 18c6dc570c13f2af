import ReeveModel

/// Formats the fields of one item for people, one per line. Empty fields are omitted.
package enum Sheet {
  package static func text(_ fields: [Field]) -> String {
    let namedCells = fields.compactMap { field in cell(field).map { (field.name, $0) } }
    let width = namedCells.map(\.0.count).max() ?? 0
    return namedCells.reduce(into: "") { text, line in
      let fill = String(repeating: " ", count: width - line.0.count)
      // Further lines of a value are aligned below its first.
      let margin = "\n" + String(repeating: " ", count: width + 2)
      let lines = line.1.split(separator: "\n", omittingEmptySubsequences: false)
      let indentedText = lines.map { String($0).replacing("\t", with: " ").printable }.joined(
        separator: margin
      )
      text += "\(line.0)\(fill)  \(indentedText)\n"
    }
  }

  private static func cell(_ field: Field) -> String? {
    switch field.value {
    case .null: return nil
    case .text(let text):
      let trimmed = text.last == "\n" ? String(text.dropLast()) : text
      return trimmed.isEmpty ? nil : trimmed
    case .integer(let number) where byteCountFields.contains(field.name): return Amounts.size(number)
    case .list(let values) where values.contains(where: \.isObject):
      return values.map(line).joined(separator: "\n")
    case .list(let values):
      if values.isEmpty { return nil }
      return field.name == "command"
        ? values.map(shellWord).joined(separator: " ") : values.map(word).joined(separator: ", ")
    case .object(let fields):
      return fields.isEmpty ? nil : fields.map { "\($0.name)=\(word($0.value))" }.joined(separator: "\n")
    case .flag, .integer, .thousandths, .millionths: return JSON.line(field.value)
    }
  }

  /// Formats an item of a list on one line, without its empty fields.
  private static func line(_ value: Value) -> String {
    guard case .object(let fields) = value else { return word(value) }
    return fields.filter { $0.value != .null }.map { "\($0.name)=\(word($0.value))" }.joined(separator: " ")
  }

  private static func word(_ value: Value) -> String {
    guard case .text(let text) = value else { return JSON.line(value) }
    return text.contains { $0 == " " || $0 == "\n" || $0 == "\"" } || text.isEmpty ? JSON.line(value) : text
  }

  /// Formats a word so that the command can be pasted into a shell. Unprintable characters are escaped.
  private static func shellWord(_ value: Value) -> String {
    guard case .text(let text) = value, text.unicodeScalars.allSatisfy({ $0.isPrintable || $0 == " " }) else {
      return word(value)
    }
    return text.shellWord
  }

  /// Fields with numbers of bytes.
  private static let byteCountFields: Set<String> = [
    "memory", "memoryMax", "disk", "memoryPeak", "gpuMemoryPeak", "readBytes", "writeBytes", "memoryFree",
    "diskFree",
    "dataBytes", "memoryUsed", "diskAvailable",
    "dataCached", "dataLocal", "dataFetched", "dataServed", "remoteBytes",
  ]
}
