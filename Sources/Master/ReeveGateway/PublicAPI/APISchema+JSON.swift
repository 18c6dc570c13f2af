import Foundation
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

extension APISchema {
  /// Converts a request from JSON to the binary encoding.
  /// - Throws: A refusal with the path of the wrong field.
  func transcode(_ json: [UInt8], as type: any Message.Type) throws(Refusal) -> [UInt8] {
    if json.count > 2 * Self.nestedMax { try Self.checkNested(Self.objectCount(in: json) - 1) }
    do { return try type.init(jsonUTF8Bytes: json).serializedBytes() } catch {
      // The library's error doesn't name the field.
      try findMistake(in: try JSONParser.parse(json), 0, as: message(type.protoMessageName), at: "")
      throw Refusal(
        .invalid,
        "invalid JSON for \(type.protoMessageName): \(error)",
        hint: Self.seeDescription
      )
    }
  }

  /// Counts the opening braces outside of strings.
  private static func objectCount(in json: [UInt8]) -> Int {
    var isInString = false
    var isEscaped = false
    return json.count { byte in
      if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
      isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
      return byte == UInt8(ascii: "{") && !isInString
    }
  }

  static let seeDescription = "see /v1/openapi.json"

  private func findMistake(
    in json: Document,
    _ node: Int,
    as type: MessageSchema,
    at path: String
  ) throws(Refusal) {
    guard json.kind(node) == .object else { throw invalid(json, node, at: path, hint: "use an object") }
    var seenFields: [FieldSchema] = []
    for (key, value) in json.children(of: node) {
      let name = json.string(key)
      let prefix = path.isEmpty ? "" : "\(path)."
      guard let field = type.field(named: name) else {
        throw Refusal(
          .unknownKey,
          field: prefix + name,
          "unknown field \(name.quoted) in \(type.shortName)",
          hint: Self.hint(for: name, among: type.fields.map(\.jsonName))
        )
      }
      guard json.kind(value) != .null else { continue }
      if let other = seenFields.first(where: { field.oneof != nil && $0.oneof == field.oneof }) {
        let reason = field.refusal(togetherWith: other)
        throw Refusal(
          .invalid,
          field: prefix + field.name,
          "\(field.name) \(reason.message)",
          hint: reason.hint
        )
      }
      seenFields.append(field)
      try findMistake(in: json, value, inField: field, at: prefix + field.name)
    }
  }

  private func findMistake(
    in json: Document,
    _ node: Int,
    inField field: FieldSchema,
    at path: String
  ) throws(Refusal) {
    guard field.isRepeated else { return try findMistake(in: json, node, inValueOf: field, at: path) }
    guard json.kind(node) == (field.isMap ? .object : .array) else {
      throw invalid(json, node, at: path, hint: field.isMap ? "use an object" : "use a list")
    }
    for (i, child) in json.children(of: node).enumerated() {
      let step = field.isMap ? json.string(child.key).quoted : "\(i)"
      try findMistake(in: json, child.value, inValueOf: element(of: field), at: "\(path)[\(step)]")
    }
  }

  private func findMistake(
    in json: Document,
    _ node: Int,
    inValueOf field: FieldSchema,
    at path: String
  ) throws(Refusal) {
    if field.hasFields { return try findMistake(in: json, node, as: message(field.typeName), at: path) }
    let text = json.written(node)
    if let type = enums[field.typeName] {
      let isKnown = type.values.contains {
        $0.name == text || "\($0.number)" == text && json.kind(node) == .number
      }
      if !isKnown { throw invalid(json, node, at: path, hint: type.hint) }
    } else if let (type, example) = field.jsonForm {
      let isText = json.kind(node) == .string
      if json.kind(node) == .null || (try? type.init(jsonString: isText ? text.asJSON : text)) == nil {
        throw invalid(json, node, at: path, hint: "use \(example)")
      }
    }
  }

  /// The field that describes the values of a map. Other fields describe their own values.
  func element(of field: FieldSchema) -> FieldSchema {
    field.isMap ? message(field.typeName).fields[1] : field
  }

  private func invalid(_ json: Document, _ node: Int, at path: String, hint: String) -> Refusal {
    let subject = path.isEmpty ? "the body" : path
    return Refusal(
      .invalid,
      field: path,
      "invalid value \(json.written(node).quoted) for \(subject)",
      hint: hint
    )
  }

  /// The next step after an unknown name.
  static func hint(for name: String, among candidates: [String]) -> String {
    if let suggestion = nearest(to: name, among: candidates) { return "did you mean \(suggestion.quoted)?" }
    return candidates.isEmpty ? "leave it out" : "use one of \(candidates.joined(separator: ", "))"
  }
}

extension FieldSchema {
  /// A message that has the same JSON as one value of this field, and the words for such a value.
  fileprivate var jsonForm: (type: any Message.Type, example: String)? {
    switch type {
    case .bool: (Google_Protobuf_BoolValue.self, "true or false")
    case .string: (Google_Protobuf_StringValue.self, "a string")
    case .bytes: (Google_Protobuf_BytesValue.self, "a string in base64")
    case .double, .float: (Google_Protobuf_DoubleValue.self, "a number")
    case .int32, .sint32, .sfixed32: (Google_Protobuf_Int32Value.self, "an integer of 32 bits")
    case .int64, .sint64, .sfixed64: (Google_Protobuf_Int64Value.self, "an integer of 64 bits")
    case .uint32, .fixed32: (Google_Protobuf_UInt32Value.self, "an integer of 32 bits that isn't negative")
    case .uint64, .fixed64: (Google_Protobuf_UInt64Value.self, "an integer of 64 bits that isn't negative")
    default:
      switch typeName {
      case Google_Protobuf_Duration.protoMessageName:
        (Google_Protobuf_Duration.self, "seconds, such as \"90s\"")
      case Google_Protobuf_Timestamp.protoMessageName:
        (Google_Protobuf_Timestamp.self, "RFC 3339, such as \"2030-01-31T12:00:00Z\"")
      case Google_Protobuf_FieldMask.protoMessageName:
        (Google_Protobuf_FieldMask.self, "comma-separated field names in lowerCamelCase")
      default: nil
      }
    }
  }
}
