import ReeveModel

/// Encodes values as JSON, on one line or indented by two spaces.
///
/// The result is bytes instead of a `String`, because a list of 100,000 tasks takes 50 MB.
package enum JSON {
  package static func line(_ value: Value) -> String {
    var bytes: [UInt8] = []
    write(value, into: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  package static func pretty(_ value: Value) -> String {
    var bytes: [UInt8] = []
    writePretty(value, indent: 0, into: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  package static func write(_ value: Value, into bytes: inout [UInt8]) {
    switch value {
    case .null: bytes.append("null")
    case .flag(let flag): bytes.append(flag ? "true" : "false")
    case .integer(let number): bytes.append(String(number))
    case .thousandths(let number): bytes.append(decimal(thousandths: number))
    case .millionths(let number): bytes.append(decimal(number, decimals: 6))
    case .text(let text): bytes.appendJSON(text)
    case .list(let values):
      bytes.append(UInt8(ascii: "["))
      for i in values.indices {
        if i > 0 { bytes.append(UInt8(ascii: ",")) }
        write(values[i], into: &bytes)
      }
      bytes.append(UInt8(ascii: "]"))
    case .object(let fields):
      bytes.append(UInt8(ascii: "{"))
      for i in fields.indices {
        if i > 0 { bytes.append(UInt8(ascii: ",")) }
        bytes.appendJSON(fields[i].name)
        bytes.append(UInt8(ascii: ":"))
        write(fields[i].value, into: &bytes)
      }
      bytes.append(UInt8(ascii: "}"))
    }
  }

  static func writePretty(_ value: Value, indent: Int, into bytes: inout [UInt8]) {
    switch value {
    case .object(let fields) where !fields.isEmpty:
      bytes.append(UInt8(ascii: "{"))
      for i in fields.indices {
        if i > 0 { bytes.append(UInt8(ascii: ",")) }
        beginLine(indent: indent + 2, into: &bytes)
        bytes.appendJSON(fields[i].name)
        bytes.append(": ")
        writePretty(fields[i].value, indent: indent + 2, into: &bytes)
      }
      beginLine(indent: indent, into: &bytes)
      bytes.append(UInt8(ascii: "}"))
    case .list(let values) where values.contains(where: \.isObject):
      bytes.append(UInt8(ascii: "["))
      for i in values.indices {
        if i > 0 { bytes.append(UInt8(ascii: ",")) }
        beginLine(indent: indent + 2, into: &bytes)
        writePretty(values[i], indent: indent + 2, into: &bytes)
      }
      beginLine(indent: indent, into: &bytes)
      bytes.append(UInt8(ascii: "]"))
    default: write(value, into: &bytes)
    }
  }

  private static func beginLine(indent: Int, into bytes: inout [UInt8]) {
    bytes.append(UInt8(ascii: "\n"))
    for _ in 0..<indent { bytes.append(UInt8(ascii: " ")) }
  }

  /// Formats thousandths: 1500 becomes `1.5`.
  package static func decimal(thousandths number: Int64) -> String { decimal(number, decimals: 3) }

  /// Formats a decimal number: 1500 with three decimals becomes `1.5`.
  package static func decimal(_ number: Int64, decimals: Int) -> String {
    let unit = (0..<decimals).reduce(1 as UInt64) { unit, _ in unit * 10 }
    let (integerPart, remainder) = number.magnitude.quotientAndRemainder(dividingBy: unit)
    let sign = number < 0 ? "-" : ""
    if remainder == 0 { return "\(sign)\(integerPart)" }
    var digits = String(remainder)
    digits = String(repeating: "0", count: decimals - digits.count) + digits
    while digits.last == "0" { digits.removeLast() }
    return "\(sign)\(integerPart).\(digits)"
  }
}

extension Value {
  var isObject: Bool { if case .object = self { true } else { false } }
}

extension [UInt8] {
  /// Appends the UTF-8 of a text. This is several times as fast as appending its `utf8` view.
  mutating func append(_ text: String) {
    var text = text
    text.withUTF8 { append(contentsOf: $0) }
  }
}
