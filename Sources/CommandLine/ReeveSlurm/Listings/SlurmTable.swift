import ReeveConsole
import ReeveModel

/// The layout of a list in one of Slurm's three notations.
struct SlurmTable<Field> {
  struct Column {
    let field: Field
    var title: String
    /// 0: as wide as each text.
    var width = 0
    var isRightAligned = false
    /// Replaces the end of a text that is too wide. `nil`: only the title is cut.
    var cutMark: String? = ""
    var suffix = ""
  }

  var columns: [Column] = []
  private var prefix = ""
  private var hasDashes = false

  private static var widthMax: Int { 1 << 16 }

  /// Reads a format such as `%.18i|%t`. `column` gets each letter.
  init(letters format: String, column: (String) throws -> Column) throws {
    guard format != "%all" else { throw SlurmError("the format %all isn't supported; name the fields") }
    var rest = format[...]
    func literal() -> String {
      var text = ""
      while let character = rest.first, character != "%" || rest.hasPrefix("%%") {
        text.append(character)
        rest = rest.dropFirst(character == "%" ? 2 : 1)
      }
      return text
    }
    prefix = literal()
    while rest.popFirst() != nil {
      let size = try Self.takeSize(from: &rest)
      var next = try column(rest.popFirst().map(String.init) ?? "%")
      (next.width, next.isRightAligned) = size
      next.suffix = literal()
      columns.append(next)
    }
  }

  /// Reads a format such as `JobID,Name:.30|`. `column` gets each name.
  init(names format: String, column: (String) throws -> Column) throws {
    for item in format.split(separator: ",") {
      let name = item.prefix { $0 != ":" }
      var next = try column(String(name))
      var rest = name == item ? "20" : item.dropFirst(name.count + 1)
      (next.width, next.isRightAligned) = try Self.takeSize(from: &rest)
      next.suffix = String(rest)
      columns.append(next)
    }
    if columns.isEmpty { throw SlurmError("the format has no fields") }
  }

  /// Reads the fields of the accounting commands, such as `State%20`. A negative width aligns left.
  /// - Parameters:
  ///   - fields: the names, each with an optional width.
  ///   - separators: the texts between the fields and after the last one. `nil`: the fields are aligned.
  ///   - column: returns the column of a name, with its usual width.
  /// - Throws: if a name or a width is invalid.
  init(fields: [String], separators: (between: String, last: String)?, column: (String) throws -> Column)
    throws
  {
    for item in fields.flatMap({ $0.split(whereSeparator: \.isWhitespace) }) {
      let parts = item.split(separator: "%", maxSplits: 1)
      var next = try column(String(parts.first ?? item))
      guard let width = parts.count > 1 ? Int(parts[1]) : next.width, width.magnitude <= Self.widthMax else {
        throw SlurmError("Invalid field requested: \"\(item)\"")
      }
      next.width = separators == nil ? abs(width) : 0
      next.isRightAligned = width > 0
      next.cutMark = "+"
      next.suffix = separators?.between ?? " "
      columns.append(next)
    }
    if columns.isEmpty { throw SlurmError("the format has no fields") }
    columns[columns.count - 1].suffix = separators?.last ?? " "
    hasDashes = separators == nil
  }

  private static func takeSize(from text: inout Substring) throws -> (width: Int, isRightAligned: Bool) {
    let isRightAligned = text.first == "."
    if isRightAligned { text.removeFirst() }
    let digits = text.prefix(while: \.isNumber)
    text.removeFirst(digits.count)
    guard let width = Int("0" + digits), width <= widthMax else {
      throw SlurmError("invalid width \(digits): use at most \(widthMax)")
    }
    return (width, isRightAligned)
  }

  func writeHeader() {
    writeLine { $0.width == 0 ? $0.title : String($0.title.prefix($0.width)) }
    if hasDashes { writeLine { String(repeating: "-", count: $0.width) } }
  }

  func writeLine(_ value: (Column) -> String) {
    StandardOutput.write { bytes in
      bytes += prefix.utf8
      for column in columns {
        var text = value(column).printable
        let room = column.width == 0 ? 0 : column.width - text.unicodeScalars.count
        if room < 0, let mark = column.cutMark {
          text = String(text.unicodeScalars.prefix(column.width - mark.utf8.count)) + mark
        }
        let padding = repeatElement(UInt8(ascii: " "), count: max(0, room))
        if column.isRightAligned { bytes += padding }
        text.withUTF8 { bytes += $0 }
        if !column.isRightAligned { bytes += padding }
        for byte in column.suffix.utf8 { bytes.append(byte) }
      }
      bytes.append(UInt8(ascii: "\n"))
    }
  }
}

extension Array {
  /// The field of an accounting command with the shortest name that has this prefix, in any case.
  func field(abbreviated prefix: String, name: (Element) -> String) throws(SlurmError) -> Element {
    let matches = filter { name($0).lowercased().hasPrefix(prefix.lowercased()) }
    guard let match = matches.min(by: { name($0).count < name($1).count }) else {
      throw SlurmError("Invalid field requested: \"\(prefix)\"")
    }
    return match
  }

  /// Sorts by a list of letters such as `P,-t`. Texts that begin with a digit count as numbers.
  func sorted(byLetters order: String, _ field: (String) throws -> (Element) -> String) rethrows -> Self {
    var sorted = [Int](indices)
    for key in order.split(separator: ",").reversed() {
      let texts = map(try field(String(key.drop { $0 == "-" || $0 == "+" })))
      let values = texts.map { ($0.first?.isNumber == true ? $0.utf8.count : Int.max, $0) }
      let isDescending = key.first == "-"
      sorted.sort { isDescending ? values[$0] > values[$1] : values[$0] < values[$1] }
    }
    return sorted.map { self[$0] }
  }
}
