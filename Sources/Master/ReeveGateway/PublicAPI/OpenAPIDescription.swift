import Foundation
import HTTPTypes
import ReeveAPI
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Describes `/v1/` in OpenAPI 3.1, from the descriptors and the comments of the public API.
struct OpenAPIDescription {
  let schema: APISchema
  let handlers: [String: PublicHandler]

  private static let errors: [(status: HTTPResponse.Status, meaning: String)] = [
    (.badRequest, "A field or parameter is unknown, missing or invalid."),
    (.unauthorized, "The token is missing, invalid, expired or revoked."),
    (.forbidden, "Your access level doesn't allow the request, or the job belongs to another user."),
    (.notFound, "The resource doesn't exist."),
    (.conflict, "The request conflicts with the state of the resource."),
    (.contentTooLarge, "The request exceeds a limit."),
    (.unsupportedMediaType, "The body is neither JSON nor protobuf."),
    (.unprocessableContent, "No node can run a task."),
    (.tooManyRequests, "You have sent too many requests. Wait for the seconds in `Retry-After`."),
    (.internalServerError, "The master has a defect."),
    (.serviceUnavailable, "The master or a node is unavailable. Try again."),
  ]

  var value: Value {
    get throws {
      var paths: [String: [Field]] = [:]
      var tags = [Value]()
      var roots = [Reeve_Api_V1_ApiError.protoMessageName]
      var events = Set<String>()
      for service in schema.services {
        let count = roots.count
        for method in service.methods {
          guard let route = method.route, let handler = handlers[method.fullName] else { continue }
          let binding = RequestBinding(schema: schema, route: route, type: handler.requestType)
          let operation = operation(method, of: service, binding)
          paths[route.path, default: []].append(Field(route.method.rawValue.lowercased(), operation))
          roots += [method.response] + binding.queryFields.map(\.field.typeName)
          if !route.body.isEmpty { roots.append(method.request) }
          if method.isServerStream { events.insert(method.response) }
        }
        guard roots.count > count else { continue }
        tags.append(.members(["name": .text(service.tag), "description": .text(service.comment)]))
      }
      let models = try models(reachedFrom: roots) + events.sorted().map(streamItem) + Value.jobFileModels()
      return .members([
        "openapi": .text("3.1.0"), "info": Self.info, "tags": .list(tags),
        "security": .list([.members(["token": .list([])])]),
        "paths": .object(paths.sorted { $0.key < $1.key }.map { Field($0.key, .object($0.value)) }),
        "components": .members([
          "securitySchemes": .members(["token": .members(["type": .text("http"), "scheme": .text("bearer")])]
          ),
          "schemas": .object(models),
        ]),
      ])
    }
  }

  private static let info = Value.members([
    "title": .text("Reeve"), "version": .text("1"),
    "description": .text(
      "The public API of Reeve, with the JSON mapping of protobuf. Responses leave out fields that have their "
        + "default value: zero, false or empty. A field with `x-optional` is left out only if it isn't set. "
        + "Integers of 64 bits are strings. Each method also accepts and returns `application/x-protobuf`."
    ),
  ])

  private func operation(_ method: MethodSchema, of service: ServiceSchema, _ binding: RequestBinding)
    -> Value
  {
    let inPath = binding.route.variables.compactMap { name in
      binding.fields(to: name).last.map { parameter(name, $0, isInPath: true) }
    }
    let inQuery = binding.queryFields.map { parameter($0.name, $0.field, isInPath: false) }
    let summary = method.comment.replacing("\n", with: " ").components(separatedBy: ". ")[0]
    var fields = [
      Field("operationId", .text(method.name)), Field("tags", .strings([service.tag])),
      Field("summary", .text(summary)), Field("description", .text(method.comment)),
      Field("parameters", .list(inPath + inQuery)),
    ]
    if !binding.route.body.isEmpty {
      let body = Self.reference(to: method.request)
      fields.append(Field("requestBody", .members(["required": .flag(true), "content": Self.json(body)])))
    }
    let error = Self.json(Self.reference(to: Reeve_Api_V1_ApiError.protoMessageName))
    let failures = Self.errors.map {
      Field("\($0.status.code)", .members(["description": .text($0.meaning), "content": error]))
    }
    return .object(fields + [Field("responses", .object([Field("200", success(of: method))] + failures))])
  }

  private func success(of method: MethodSchema) -> Value {
    guard method.isServerStream else {
      return .members(["description": .text("OK"), "content": Self.json(Self.reference(to: method.response))])
    }
    let item = Self.reference(to: method.response + "StreamItem")
    let content = ResponseStream.Framing.all(of: method).map { framing in
      let type: Value =
        switch framing {
        case .list: .members(["type": .text("array"), "items": item])
        case .lines: item
        case .events, .plain, .protobuf: .members(["type": .text("string")])
        }
      return Field(framing.rawValue, .members(["schema": type]))
    }
    return .members([
      "description": .text("A stream. If it fails after its start, its last item has an `error`."),
      "content": .object(content),
    ])
  }

  private func streamItem(_ type: String) -> Field {
    let error = Self.reference(to: Reeve_Api_V1_ApiError.protoMessageName)
    return Field(
      Self.modelName(type + "StreamItem"),
      .members([
        "type": .text("object"),
        "description": .text("An item of a stream. It has either a result or an error."),
        "properties": .members(["result": Self.reference(to: type), "error": error]),
      ])
    )
  }

  private func parameter(_ name: String, _ field: FieldSchema, isInPath: Bool) -> Value {
    .object(
      [
        Field("name", .text(name)), Field("in", .text(isInPath ? "path" : "query")),
        Field("required", .flag(isInPath)), Field("description", .text(field.comment)),
        Field("schema", .object(type(of: field))),
      ] + (field.isMap ? [Field("style", .text("deepObject")), Field("explode", .flag(true))] : [])
    )
  }

  /// Describes the given messages and enums, and all that they contain.
  private func models(reachedFrom roots: [String]) -> [Field] {
    var pending = roots
    var models = [String: Value]()
    while let name = pending.popLast() {
      guard models[name] == nil, Self.standardTypes[name] == nil else { continue }
      if let type = schema.enums[name] {
        let meanings = type.values.map { "- `\($0.name)`: \($0.comment.replacing("\n", with: " "))" }
        models[name] = .members([
          "type": .text("string"), "enum": .strings(type.values.map(\.name)),
          "description": .text(([type.comment, ""] + meanings).joined(separator: "\n")),
        ])
      } else if let type = schema.messages[name] {
        let properties = type.fields.map { field in
          var members = self.type(of: field) + [Field("description", .text(field.comment))]
          if field.isOptional { members.append(Field("x-optional", .flag(true))) }
          return Field(field.jsonName, .object(members))
        }
        models[name] = .members([
          "type": .text("object"), "description": .text(type.comment), "properties": .object(properties),
        ])
        pending += type.fields.map { schema.element(of: $0).typeName }
      }
    }
    return models.map { Field(Self.modelName($0.key), $0.value) }.sorted { $0.name < $1.name }
  }

  private func type(of field: FieldSchema) -> [Field] {
    let element = Self.elementType(of: schema.element(of: field))
    guard field.isRepeated else { return element }
    return [
      Field("type", .text(field.isMap ? "object" : "array")),
      Field(field.isMap ? "additionalProperties" : "items", .object(element)),
    ]
  }

  private static func elementType(of field: FieldSchema) -> [Field] {
    switch field.type {
    case .message, .group, .enum: schemaFields(of: field.typeName)
    case .bool: scalar("boolean")
    case .string: scalar("string")
    case .bytes: scalar("string", "byte")
    case .double: scalar("number", "double")
    case .float: scalar("number", "float")
    case .int32, .sint32, .sfixed32: scalar("integer", "int32")
    case .uint32, .fixed32: scalar("integer", "int64") + [Field("minimum", .integer(0))]
    case .int64, .sint64, .sfixed64: scalar("string", "int64")
    case .uint64, .fixed64: scalar("string", "uint64")
    }
  }

  private static let standardTypes = [
    Google_Protobuf_Timestamp.protoMessageName: scalar("string", "date-time"),
    // The format `duration` would mean ISO 8601.
    Google_Protobuf_Duration.protoMessageName: scalar("string", "google-duration")
      + [Field("pattern", .text(#"^-?[0-9]+(\.[0-9]{1,9})?s$"#))],
    Google_Protobuf_FieldMask.protoMessageName: scalar("string", "google-fieldmask"),
  ]

  private static func scalar(_ type: String, _ format: String? = nil) -> [Field] {
    [Field("type", .text(type))] + (format.map { [Field("format", .text($0))] } ?? [])
  }

  private static func schemaFields(of type: String) -> [Field] {
    standardTypes[type] ?? [Field("$ref", .text("#/components/schemas/\(modelName(type))"))]
  }

  private static func reference(to type: String) -> Value { .object(schemaFields(of: type)) }

  /// Removes the package, and joins nested names.
  private static func modelName(_ type: String) -> String {
    type.split(separator: ".").drop { $0.first?.isLowercase == true }.joined()
  }

  private static func json(_ schema: Value) -> Value {
    .members(["application/json": .members(["schema": schema])])
  }
}

extension ServiceSchema {
  /// `job` for `JobService`.
  fileprivate var tag: String { name.replacing("Service", with: "").lowercased() }
}

extension Value {
  fileprivate static func members(_ members: KeyValuePairs<String, Value>) -> Value {
    .object(members.map { Field($0.key, $0.value) })
  }

  /// The schema of job files as the model `JobFile`, and its definitions as models such as `JobFileTask`.
  static func jobFileModels() throws(Refusal) -> [Field] {
    let json = try JSONParser.parse(Array(jobFileSchema().utf8))
    func name(_ definition: Substring) -> String {
      "JobFile" + definition.prefix(1).uppercased() + definition.dropFirst()
    }
    // Generators only follow references to whole models, so other references are replaced by their targets.
    func convert(_ node: Int) -> Value {
      switch json.kind(node) {
      case .null: return .null
      case .bool: return .flag(json.string(node) == "true")
      case .string: return .text(json.string(node))
      case .number:
        return Int64(json.string(node)).map { .integer($0) }
          ?? .millionths(rounding: Double(json.string(node)) ?? 0)
      case .array: return .list(json.children(of: node).map { convert($0.value) })
      case .object:
        let path =
          json.member("$ref", of: node).map { json.string($0).split(separator: "/").dropFirst() } ?? []
        let target = path.reduce(Optional(0)) { parent, step in
          parent.flatMap { json.member(String(step), of: $0) }
        }
        if path.count > 2, let target { return convert(target) }
        // Generators also need `items` in a list that may contain anything.
        let isList = json.member("type", of: node).map(json.written) == "array"
        let items = isList && json.member("items", of: node) == nil ? [Field("items", .object([]))] : []
        return .object(
          items
            + json.children(of: node).compactMap { key, value in
              switch json.string(key) {
              case "$schema", "$defs", "title": nil
              case "$ref": Field("$ref", .text("#/components/schemas/\(name(path.last ?? ""))"))
              case let key: Field(key, convert(value))
              }
            }
        )
      }
    }
    let definitions = json.member("$defs", of: 0).map { Array(json.children(of: $0)) } ?? []
    return [Field("JobFile", convert(0))]
      + definitions.map { Field(name(json.string($0.key)[...]), convert($0.value)) }
  }
}
