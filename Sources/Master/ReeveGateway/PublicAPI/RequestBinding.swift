import Foundation
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// Builds the request of a method from the path, the query and the body of an HTTP request.
///
/// Each part becomes an encoded message. Protobuf merges messages that follow each other.
struct RequestBinding: Sendable {
  let schema: APISchema
  let route: HTTPRoute
  let type: any Message.Type

  /// A query parameter. Its path leads through nested messages to its field.
  struct QueryField {
    let path: [FieldSchema]
    let field: FieldSchema

    var name: String { path.map(\.jsonName).joined(separator: ".") }
  }

  /// The fields that neither the path nor the body sets, and that a query can express.
  var queryFields: [QueryField] {
    guard route.body != "*" else { return [] }
    func fields(of type: MessageSchema, in parents: [FieldSchema]) -> [QueryField] {
      type.fields.flatMap { field -> [QueryField] in
        let path = parents + [field]
        let name = path.map(\.name).joined(separator: ".")
        guard !route.variables.contains(name) else { return [] }
        guard schema.element(of: field).hasFields else { return [QueryField(path: path, field: field)] }
        guard !field.isRepeated, !parents.contains(where: { $0.typeName == field.typeName }) else {
          return []
        }
        return fields(of: schema.message(field.typeName), in: path)
      }
    }
    return fields(of: schema.message(type.protoMessageName), in: [])
  }

  /// The next step for a body in an unknown format.
  var formatHint: String {
    let takesJobFile = schema.message(type.protoMessageName).field(named: "job_file") != nil
    return "send application/json or application/x-protobuf"
      + (takesJobFile ? "; a job file in YAML goes into the text field \"jobFile\"" : "")
  }

  private func checkSyntax(of body: [UInt8]) throws(Refusal) {
    do { _ = try JSONParser.parse(body) } catch {
      var refusal = error
      let isObject = body.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "{")
      if !isObject || refusal.hint.isEmpty { refusal.hint = formatHint }
      throw refusal
    }
  }

  /// The fields that lead to a variable of the path.
  func fields(to variable: String) -> [FieldSchema] {
    var parent = type.protoMessageName
    return variable.split(separator: ".").map { name in
      guard let field = schema.message(parent).field(named: name) else {
        preconditionFailure("\(route.path) names an unknown field of \(parent)")
      }
      parent = field.typeName
      return field
    }
  }

  /// - Parameters:
  ///   - path: The values of the route's variables, percent-encoded.
  ///   - query: The decoded names and values of the query.
  ///   - body: Empty: it sets no field.
  ///   - format: The format of the body.
  /// - Returns: The request in the binary encoding.
  /// - Throws: If a part is unknown or invalid, or if two parts set the same field differently.
  func bind(path: [Substring], query: [(name: String, value: String)], body: [UInt8], in format: BodyFormat)
    throws(Refusal)
    -> [UInt8]
  {
    var request = try encode(body, from: format)
    for (variable, encoded) in zip(route.variables, path) {
      guard let value = encoded.removingPercentEncoding else {
        throw Refusal(
          .invalid,
          field: variable,
          "invalid \(variable) in the path",
          hint: "percent-encode it as UTF-8"
        )
      }
      let fields = fields(to: variable)
      try check(request, agreesWith: value, at: fields, named: variable)
      request += try encode(value, at: fields, key: nil)
    }
    return request + (try bind(query))
  }

  private func encode(_ body: [UInt8], from format: BodyFormat) throws(Refusal) -> [UInt8] {
    guard format == .json else {
      // A truncated field would swallow the parts that follow it.
      if !route.variables.isEmpty { try type.validate(body, by: schema) }
      return body
    }
    guard !body.isEmpty else { return [] }
    try checkSyntax(of: body)
    return try schema.transcode(body, as: type)
  }

  private func bind(_ query: [(name: String, value: String)]) throws(Refusal) -> [UInt8] {
    guard !query.isEmpty else { return [] }
    let validFields = queryFields
    var request = [UInt8]()
    var seenPaths = Set<[String]>()
    for (name, value) in query {
      // The entry of a map is written as `labels[team]=blue`.
      let base = name.prefix { $0 != "[" }
      let key =
        base.count < name.count && name.hasSuffix("]")
        ? String(name.dropFirst(base.count + 1).dropLast()) : nil
      let steps = (key == nil ? name[...] : base).split(separator: ".", omittingEmptySubsequences: false)
      let queryField = validFields.first {
        $0.path.elementsEqual(steps) { $0.jsonName == $1 || $0.name == $1 }
      }
      guard let queryField, queryField.field.isMap == (key != nil) else {
        let names = validFields.map { $0.field.isMap ? "\($0.name)[KEY]" : $0.name }
        let hint =
          route.body == "*" ? "send fields in the body" : APISchema.hint(for: name, among: names)
        throw Refusal(.unknownKey, field: name, "unknown parameter \(name.quoted)", hint: hint)
      }
      guard
        seenPaths.insert([queryField.name, key ?? ""]).inserted || queryField.field.isRepeated && key == nil
      else {
        throw Refusal(.duplicate, field: name, "parameter \(name.quoted) is repeated", hint: "give it once")
      }
      request += try encode(value, at: queryField.path, key: key)
    }
    return request
  }

  /// Encodes a request in which only one field is set.
  private func encode(_ value: String, at path: [FieldSchema], key: String?) throws(Refusal) -> [UInt8] {
    guard let field = path.last else { return [] }
    // JSON accepts all other values in quotes.
    let isBare =
      switch schema.element(of: field).type {
      case .bool: value == "true" || value == "false"
      case .enum: Int32(value).map { "\($0)" } == value
      default: false
      }
    var json = isBare ? value : value.asJSON
    if let key { json = "{\(key.asJSON):\(json)}" } else if field.isRepeated { json = "[\(json)]" }
    for field in path.reversed() { json = "{\"\(field.jsonName)\":\(json)}" }
    return try schema.transcode(Array(json.utf8), as: type)
  }

  /// All variables of paths are strings.
  private func check(
    _ request: [UInt8],
    agreesWith value: String,
    at path: [FieldSchema],
    named name: String
  ) throws(Refusal) {
    let bytes = path.reduce(request[...]) { message, field in
      WireFields(unread: message).reduce([]) { $1.number == field.number ? $1.payload : $0 }
    }
    let inBody = String(decoding: bytes, as: UTF8.self)
    guard ["", value].contains(inBody) else {
      throw Refusal(
        .invalid,
        field: name,
        "\(name) is \(value.quoted) in the path, but \(inBody.quoted) in the body",
        hint: "leave it out of the body"
      )
    }
  }
}

extension Message {
  fileprivate static func validate(_ bytes: [UInt8], by schema: APISchema) throws(Refusal) {
    let _: Self = try schema.decode(bytes)
  }
}
