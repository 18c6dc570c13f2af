import Foundation
import ReeveAPI
package import SwiftProtobuf

/// The messages, enums and methods of the public API, read from its embedded descriptors.
package struct APISchema: Sendable {
  /// The schema of this program. It is read at its first use.
  package static let shared: APISchema = {
    let text = apiDescriptorSetBase64
    let lines = Data(bytes: text.utf8Start, count: text.utf8CodeUnitCount)
    guard let bytes = Data(base64Encoded: lines, options: .ignoreUnknownCharacters),
      let set = try? Google_Protobuf_FileDescriptorSet(
        serializedBytes: bytes,
        extensions: Reeve_Api_V1_HTTP_Extensions
      )
    else { preconditionFailure("the embedded descriptors of the API are damaged: run Scripts/generate") }
    return APISchema(set.file)
  }()

  /// The files of the API with their comments, and the standard files that they import.
  package let files: [Google_Protobuf_FileDescriptorProto]
  /// Keys are full names, such as `reeve.api.v1.Job`.
  private(set) var messages: [String: MessageSchema] = [:]
  private(set) var enums: [String: EnumSchema] = [:]
  private(set) var services: [ServiceSchema] = []

  /// Descriptors find comments by paths of these field numbers of descriptor.proto.
  private enum CommentStep {
    static let message: Int32 = 4
    static let fileEnum: Int32 = 5
    static let service: Int32 = 6
    static let nestedMessage: Int32 = 3
    static let nestedEnum: Int32 = 4
    /// A field of a message, a value of an enum, or a method of a service.
    static let member: Int32 = 2
  }

  private typealias Comments = [[Int32]: String]

  package init(_ files: [Google_Protobuf_FileDescriptorProto]) {
    self.files = files
    for file in files {
      var comments = Comments()
      for location in file.sourceCodeInfo.location where location.hasLeadingComments {
        let lines = location.leadingComments.split(separator: "\n", omittingEmptySubsequences: false)
        comments[location.path] = lines.map { $0.hasPrefix(" ") ? $0.dropFirst() : $0 }
          .joined(separator: "\n").trimmingCharacters(in: .newlines)
      }
      for (i, message) in file.messageType.enumerated() {
        add(message, in: file.package, at: [CommentStep.message, Int32(i)], comments)
      }
      for (i, type) in file.enumType.enumerated() {
        add(type, in: file.package, at: [CommentStep.fileEnum, Int32(i)], comments)
      }
      for (i, service) in file.service.enumerated() {
        add(service, in: file.package, at: [CommentStep.service, Int32(i)], comments)
      }
    }
  }

  /// Finds a message by a full name from the descriptors.
  func message(_ name: String) -> MessageSchema {
    guard let message = messages[name] else { preconditionFailure("the API has no message \(name)") }
    return message
  }

  private mutating func add(
    _ message: Google_Protobuf_DescriptorProto,
    in scope: String,
    at path: [Int32],
    _ comments: Comments
  ) {
    let name = "\(scope).\(message.name)"
    let maps = Set(message.nestedType.filter(\.options.mapEntry).map { ".\(name).\($0.name)" })
    let fields = message.field.enumerated().map { i, field in
      let hasAlternatives =
        field.hasOneofIndex && message.oneofDecl[Int(field.oneofIndex)].name != "optional_\(field.name)"
      return FieldSchema(
        name: field.name,
        jsonName: field.jsonName,
        number: Int(field.number),
        type: field.type,
        typeName: String(field.typeName.dropFirst()),
        isRepeated: field.label == .repeated,
        isMap: maps.contains(field.typeName),
        oneof: hasAlternatives ? Int(field.oneofIndex) : nil,
        isOptional: field.hasOneofIndex || field.type == .message && field.label != .repeated,
        comment: comments[path + [CommentStep.member, Int32(i)]] ?? ""
      )
    }
    messages[name] = MessageSchema(name: name, fields: fields, comment: comments[path] ?? "")
    for (i, nested) in message.nestedType.enumerated() {
      add(nested, in: name, at: path + [CommentStep.nestedMessage, Int32(i)], comments)
    }
    for (i, type) in message.enumType.enumerated() {
      add(type, in: name, at: path + [CommentStep.nestedEnum, Int32(i)], comments)
    }
  }

  private mutating func add(
    _ type: Google_Protobuf_EnumDescriptorProto,
    in scope: String,
    at path: [Int32],
    _ comments: Comments
  ) {
    let values = type.value.enumerated().map { i, value in
      (value.name, value.number, comments[path + [CommentStep.member, Int32(i)]] ?? "")
    }
    enums["\(scope).\(type.name)"] = EnumSchema(values: values, comment: comments[path] ?? "")
  }

  private mutating func add(
    _ service: Google_Protobuf_ServiceDescriptorProto,
    in scope: String,
    at path: [Int32],
    _ comments: Comments
  ) {
    let methods = service.method.enumerated().map { i, method in
      MethodSchema(
        name: method.name,
        fullName: "\(scope).\(service.name)/\(method.name)",
        request: String(method.inputType.dropFirst()),
        response: String(method.outputType.dropFirst()),
        isServerStream: method.serverStreaming,
        route: HTTPRoute(method.options.Reeve_Api_V1_http),
        comment: comments[path + [CommentStep.member, Int32(i)]] ?? ""
      )
    }
    services.append(ServiceSchema(name: service.name, methods: methods, comment: comments[path] ?? ""))
  }
}

struct MessageSchema: Sendable {
  let name: String
  let fields: [FieldSchema]
  let comment: String

  /// The name without the package, such as `Job`.
  var shortName: Substring { name.split(separator: ".").last ?? "" }

  /// Finds a field by its name in protobuf or in JSON.
  func field(named name: some StringProtocol) -> FieldSchema? {
    fields.first { $0.jsonName == name || $0.name == name }
  }
}

struct FieldSchema: Sendable {
  let name: String
  let jsonName: String
  let number: Int
  let type: Google_Protobuf_FieldDescriptorProto.TypeEnum
  /// The full name of the message or enum. Empty: the type is a scalar.
  let typeName: String
  /// Also `true` for maps, whose entries are messages with a key and a value.
  let isRepeated: Bool
  let isMap: Bool
  /// The index of the field's `oneof`. `nil`: it excludes no other field.
  let oneof: Int?
  /// Whether an absent field differs from one with the default value.
  let isOptional: Bool
  let comment: String

  /// Whether JSON has an object with fields here. Standard messages, such as times, are strings.
  var hasFields: Bool { type == .message && !typeName.hasPrefix("google.protobuf.") }
}

struct EnumSchema: Sendable {
  let values: [(name: String, number: Int32, comment: String)]
  let comment: String

  /// The next step after an unknown value.
  var hint: String { "use one of \(values.filter { $0.number != 0 }.map(\.name).joined(separator: ", "))" }
}

struct ServiceSchema: Sendable {
  let name: String
  let methods: [MethodSchema]
  let comment: String
}

struct MethodSchema: Sendable {
  let name: String
  /// The name in gRPC, such as `reeve.api.v1.JobService/GetJob`.
  let fullName: String
  let request: String
  let response: String
  let isServerStream: Bool
  /// `nil`: the method is only available with gRPC.
  let route: HTTPRoute?
  let comment: String
}
