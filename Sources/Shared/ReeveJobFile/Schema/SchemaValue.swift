import ReeveModel

/// A part of a JSON Schema, written like JSON.
indirect enum SchemaValue: Sendable {
  case text(String)
  case number(Int)
  case flag(Bool)
  case list([SchemaValue])
  /// The members in the order in which they are written.
  case object([(String, SchemaValue)])
}

extension SchemaValue: ExpressibleByStringInterpolation, ExpressibleByIntegerLiteral,
  ExpressibleByBooleanLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
  init(stringLiteral value: String) { self = .text(value) }
  init(integerLiteral value: Int) { self = .number(value) }
  init(booleanLiteral value: Bool) { self = .flag(value) }
  init(arrayLiteral elements: SchemaValue...) { self = .list(elements) }
  init(dictionaryLiteral elements: (String, SchemaValue)...) { self = .object(elements) }

  /// Puts `members` before the members of this object.
  func prefixed(by members: KeyValuePairs<String, SchemaValue>) -> SchemaValue {
    guard case .object(let ownFields) = self else { return self }
    return .object(members.map { ($0.key, $0.value) } + ownFields)
  }
}

extension SchemaValue {
  /// The value as JSON, with one member per line.
  func written(indent: String = "") -> String {
    switch self {
    case .text(let text): return text.asJSON
    case .number(let number): return "\(number)"
    case .flag(let flag): return "\(flag)"
    case .list(let values):
      let isShort = values.allSatisfy(\.isScalar)
      if isShort { return "[" + values.map { $0.written() }.joined(separator: ", ") + "]" }
      return Self.block("[", values.map { $0.written(indent: indent + "  ") }, "]", indent)
    case .object(let members):
      if members.isEmpty { return "{}" }
      let lines = members.map { $0.0.asJSON + ": " + $0.1.written(indent: indent + "  ") }
      return Self.block("{", lines, "}", indent)
    }
  }

  private var isScalar: Bool {
    switch self {
    case .list, .object: false
    default: true
    }
  }

  private static func block(_ opener: String, _ lines: [String], _ close: String, _ indent: String) -> String
  {
    opener + "\n" + lines.map { indent + "  " + $0 }.joined(separator: ",\n") + "\n" + indent + close
  }
}
