/// The named parts of an array value that is a JSON object. Grids and CSV files produce such values, too.
///
/// Only the value travels to the node. Each role that needs a field reads it from there.
package struct ValueFields: Hashable, Sendable {
  /// Larger objects have no fields, because each one adds work to each launch.
  package static let countMax = 256
  /// `%{value.lr}` is the field `lr`.
  static let prefix = "value."

  /// In the order of the object. Strings are unescaped, and other members are as written.
  package let all: [TaskTemplate.Variable]

  package init(_ all: [TaskTemplate.Variable]) { self.all = all }

  /// Reads the fields of a value. Those with a NUL character are left out, because it would end an argument.
  package init(of value: String) {
    all = (Self.members(of: value) ?? []).compactMap { member in
      guard let name = Self.text(of: member.name), let text = Self.text(of: member.value) else { return nil }
      return TaskTemplate.Variable(name: name, value: text)
    }
  }

  /// The value with these fields, all as strings.
  package var json: String {
    var bytes = [UInt8(ascii: "{")]
    for field in all {
      if bytes.count > 1 { bytes.append(UInt8(ascii: ",")) }
      bytes.appendJSON(field.name)
      bytes.append(UInt8(ascii: ":"))
      bytes.appendJSON(field.value)
    }
    bytes.append(UInt8(ascii: "}"))
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Each field as `REEVE_VALUE_NAME=text`. Fields that would share a variable get none.
  package var variables: [String] {
    Dictionary(grouping: all) { Self.variable(for: $0.name) }
      .compactMap { $0.value.count == 1 ? "\($0.key)=\($0.value[0].value)" : nil }.sorted()
  }

  static func variable(for name: String) -> String {
    "REEVE_VALUE_" + String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }).uppercased()
  }

  /// Checks that each axis or column gets its own placeholder and variable.
  package static func validate(names: [String], noun: String, field: String) throws(Refusal) {
    var owners: [String: String] = [:]
    for (i, name) in names.enumerated() {
      guard name.utf8.count <= Limits.nameBytes, Placeholders.name(atStartOf: "%{\(name)}".utf8) == name
      else {
        throw Refusal(
          .invalid,
          field: field,
          "\(noun) \(i + 1) has the invalid name \(name.quoted)",
          hint: "use letters, digits, '_', '-' and '.'"
        )
      }
      if let other = owners.updateValue(name, forKey: variable(for: name)) {
        let problem =
          other == name ? "is named twice" : "would share \(variable(for: name)) with \(other.quoted)"
        throw Refusal(
          .duplicate,
          field: field,
          "\(noun) \(i + 1), \(name.quoted), \(problem)",
          hint: "rename or remove it"
        )
      }
    }
  }

  /// Bytes that two values share if they differ only in the order of their fields.
  package static func unordered(_ value: String) -> [UInt8] {
    guard let members = members(of: value) else { return Array(value.utf8) }
    return members.sorted { $0.name.lexicographicallyPrecedes($1.name) }
      .flatMap { Array([[], $0.name, $0.value].joined(separator: [0])) }
  }
}

// Scans JSON. Numbers and nested values aren't checked, because they are passed on as written.
extension ValueFields {
  private typealias Bytes = ArraySlice<UInt8>
  private static let quote = UInt8(ascii: "\"")
  private static let backslash = UInt8(ascii: "\\")
  private static let escapes = Dictionary(
    uniqueKeysWithValues: zip(#""\/bfnrt"#.utf8, "\"\\/\u{8}\u{c}\n\r\t".utf16)
  )

  /// Splits an object. `nil`: the value isn't an object with 1 to `countMax` members.
  private static func members(of value: String) -> [(name: Bytes, value: Bytes)]? {
    guard value.utf8.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else { return nil }
    var rest = trimmed(Bytes(value.utf8)).dropFirst()
    var members: [(name: Bytes, value: Bytes)] = []
    while members.count < countMax {
      let name = takeItem(from: &rest)
      guard name.first == quote, rest.popFirst() == UInt8(ascii: ":") else { return nil }
      members.append((name, takeItem(from: &rest)))
      if rest == [UInt8(ascii: "}")] { return members }
      guard rest.popFirst() == UInt8(ascii: ",") else { return nil }
    }
    return nil
  }

  /// Removes the bytes before the next `:`, `,` or `}` that is outside of strings and brackets.
  private static func takeItem(from rest: inout Bytes) -> Bytes {
    let whole = rest
    var depth = 0
    var isQuoted = false
    scan: while let byte = rest.first {
      switch Unicode.Scalar(byte) {
      case "\"": isQuoted.toggle()
      case "\\": rest.removeFirst()
      case _ where isQuoted: break
      case ":" where depth == 0, "," where depth == 0, "}" where depth == 0: break scan
      case "{", "[": depth += 1
      case "}", "]": depth -= 1
      default: break
      }
      rest = rest.dropFirst()
    }
    return trimmed(whole.dropLast(rest.count))
  }

  private static func trimmed(_ bytes: Bytes) -> Bytes {
    bytes.dropLast(bytes.reversed().prefix { $0 <= 0x20 }.count).drop { $0 <= 0x20 }
  }

  /// Unescapes a string. `nil`: it is malformed, or has a NUL character.
  private static func text(of item: Bytes) -> String? {
    guard item.first == quote else { return String(decoding: item, as: UTF8.self) }
    guard item.last == quote else { return nil }
    var rest = item.dropFirst().dropLast()
    guard rest.contains(backslash) else { return String(decoding: rest, as: UTF8.self) }
    var units: [UInt16] = []
    while let start = rest.firstIndex(of: backslash) {
      units += String(decoding: rest[..<start], as: UTF8.self).utf16
      rest = rest[(start + 1)...]
      let letter = rest.popFirst() ?? 0
      let digits = rest.prefix(letter == UInt8(ascii: "u") ? 4 : 0)
      guard let unit = escapes[letter] ?? UInt16(String(decoding: digits, as: UTF8.self), radix: 16),
        unit != 0
      else { return nil }
      units.append(unit)
      rest = rest.dropFirst(digits.count)
    }
    units += String(decoding: rest, as: UTF8.self).utf16
    return String(validating: units, as: UTF16.self)
  }
}
