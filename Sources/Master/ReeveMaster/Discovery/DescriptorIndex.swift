import Foundation
import ReeveAPI
import ReeveWire
import SwiftProtobuf

/// Finds the descriptors of the public `.proto` files by the names that they define.
struct DescriptorIndex: Sendable {
  /// The public API and the health service. It is built at the first use.
  static let shared = Result { try DescriptorIndex([apiDescriptorSetBase64, healthDescriptorSetBase64]) }

  /// The full names of all services, sorted.
  private(set) var services: [String] = []
  /// The file that defines each full name.
  private(set) var symbols: [String: String] = [:]
  /// The file that defines each extension, by the extended type and the number.
  private(set) var extensions: [String: [Int32: String]] = [:]
  private var files: [String: (bytes: Data, imports: [String])] = [:]

  private init(_ sets: [StaticString]) throws {
    for text in sets {
      let bytes = Data(base64Encoded: text.description, options: .ignoreUnknownCharacters) ?? Data()
      for file in try Google_Protobuf_FileDescriptorSet(serializedBytes: bytes).file { try add(file) }
    }
    services.sort()
  }

  /// The serialized descriptor of a file, followed by those of its direct and indirect imports.
  func fileWithImports(_ name: String) -> [Data]? {
    guard files[name] != nil else { return nil }
    var names = [name]
    var next = 0
    while next < names.count {
      names += (files[names[next]]?.imports ?? []).filter { !names.contains($0) }
      next += 1
    }
    return names.compactMap { files[$0]?.bytes }
  }

  private mutating func add(_ file: Google_Protobuf_FileDescriptorProto) throws {
    files[file.name] = (try file.serializedBytes(), file.dependency)
    for service in file.service {
      let name = "\(file.package).\(service.name)"
      services.append(name)
      symbols[name] = file.name
      for method in service.method { symbols["\(name).\(method.name)"] = file.name }
    }
    for field in file.extension {
      symbols["\(file.package).\(field.name)"] = file.name
      extensions[String(field.extendee.dropFirst()), default: [:]][field.number] = file.name
    }
    add(file.messageType, file.enumType, in: file.package, of: file.name)
  }

  private mutating func add(
    _ messages: [Google_Protobuf_DescriptorProto],
    _ enums: [Google_Protobuf_EnumDescriptorProto],
    in scope: String,
    of file: String
  ) {
    // The values of an enum belong to the scope around it.
    for name in enums.flatMap({ [$0.name] + $0.value.map(\.name) }) { symbols["\(scope).\(name)"] = file }
    for message in messages {
      let name = "\(scope).\(message.name)"
      symbols[name] = file
      for part in message.field.map(\.name) + message.oneofDecl.map(\.name) {
        symbols["\(name).\(part)"] = file
      }
      add(message.nestedType, message.enumType, in: name, of: file)
    }
  }
}
