import CYaml
import ReeveModel

/// Determines the kind of scalars, and rejects unsupported syntax.
extension YAMLParser {
  private static let coreTag = "tag:yaml.org,2002:"

  /// The kind of a scalar by its tag, otherwise by its quotes, otherwise by the core schema.
  func kind(
    of text: UnsafeBufferPointer<UInt8>,
    _ tag: UnsafePointer<UInt8>?,
    isPlain: Bool,
    at offset: Int
  ) throws(Refusal) -> Document.ValueKind {
    guard let tag = Self.name(of: tag) else { return isPlain ? Self.plainKind(of: text) : .string }
    if isSettings { return tag == Self.coreTag + "null" ? .null : .string }
    let expectedKind: Document.ValueKind
    switch tag {
    case Self.coreTag + "str", "!": return .string
    case Self.coreTag + "int", Self.coreTag + "float": expectedKind = .number
    case Self.coreTag + "bool": expectedKind = .bool
    case Self.coreTag + "null": expectedKind = .null
    default: throw unreadTag(tag, at: offset)
    }
    guard Self.plainKind(of: text) == expectedKind else {
      let text = String(decoding: text, as: UTF8.self)
      throw failure(at: offset, "\(text.quoted) doesn't match its tag \(tag.quoted)", hint: "remove the tag")
    }
    return expectedKind
  }

  /// Throws unless the tag is missing or is the default tag `expectedTag`. Settings can have any tag.
  func checkTag(_ tag: UnsafePointer<UInt8>?, is expectedTag: String, at offset: Int) throws(Refusal) {
    if !isSettings, let tag = Self.name(of: tag), tag != Self.coreTag + expectedTag, tag != "!" {
      throw unreadTag(tag, at: offset)
    }
  }

  static func name(of tag: UnsafePointer<UInt8>?) -> String? {
    tag.map { String(decodingCString: $0, as: UTF8.self) }
  }

  private func unreadTag(_ tag: String, at offset: Int) -> Refusal {
    failure(at: offset, "unsupported tag \(tag.quoted)", hint: "remove the tag")
  }

  /// The kind of a scalar without quotes.
  ///
  /// This is the core schema of YAML 1.2, but numbers must be decimal and have no leading zeros. Some
  /// programs read `010` as ten, and others as eight.
  static func plainKind(of text: UnsafeBufferPointer<UInt8>) -> Document.ValueKind {
    guard let first = text.first else { return .null }
    if (0x30...0x39).contains(first) || "+-.".utf8.contains(first) {
      return isNumber(text) ? .number : .string
    }
    guard text.count <= 5 else { return .string }
    return switch String(decoding: text, as: UTF8.self) {
    case "null", "Null", "NULL", "~": .null
    case "true", "True", "TRUE", "false", "False", "FALSE": .bool
    default: .string
    }
  }

  /// Whether a text is a number, such as `12`, `-1.5`, `+.5` or `3e6`.
  private static func isNumber(_ text: UnsafeBufferPointer<UInt8>) -> Bool {
    var unparsed = text[...]
    if let sign = unparsed.first, "+-".utf8.contains(sign) { unparsed.removeFirst() }
    let hasLeadingZero = unparsed.first == 0x30
    let integerPart = takeDigits(&unparsed)
    if hasLeadingZero && integerPart > 1 { return false }
    var fraction = 0
    if unparsed.first == UInt8(ascii: ".") {
      unparsed.removeFirst()
      fraction = takeDigits(&unparsed)
    }
    guard integerPart + fraction > 0 else { return false }
    if let exponentMark = unparsed.first, exponentMark | 0x20 == UInt8(ascii: "e") {
      unparsed.removeFirst()
      if let sign = unparsed.first, "+-".utf8.contains(sign) { unparsed.removeFirst() }
      if takeDigits(&unparsed) == 0 { return false }
    }
    return unparsed.isEmpty
  }

  private static func takeDigits(_ text: inout Slice<UnsafeBufferPointer<UInt8>>) -> Int {
    let digits = text.prefix { (0x30...0x39).contains($0) }.count
    text.removeFirst(digits)
    return digits
  }

  func alias(_ event: borrowing yaml_event_t, at offset: Int) -> Refusal {
    let name = Self.name(of: event.data.alias.anchor) ?? ""
    return failure(
      at: offset,
      "unsupported alias \("*\(name)".quoted)",
      hint: "write the value out, or put shared settings under \"defaults\"; if it is text, put it in quotes"
    )
  }

  func mergeKey(at offset: Int) -> Refusal {
    failure(
      at: offset,
      "merge keys (\"<<\") aren't supported",
      hint: "put shared settings under \"defaults\""
    )
  }
}
