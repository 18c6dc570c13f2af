package import ReeveModel
package import SwiftProtobuf

extension APISchema {
  /// Decodes a request, and rejects the parts that this version doesn't know.
  ///
  /// Protobuf itself skips unknown fields. A job of a newer client could then run without one of its limits.
  /// - Throws: A refusal with the path of the field.
  package func decode<Request: Message>(_ bytes: [UInt8]) throws(Refusal) -> Request {
    let type = message(Request.protoMessageName)
    // A nested message takes at least two bytes.
    if bytes.count > 2 * Self.nestedMax { try Self.checkNested(nestedCount(in: bytes[...], of: type)) }
    var options = BinaryDecodingOptions()
    options.messageDepthLimit = Self.depthMax
    guard let request = try? Request(serializedBytes: bytes, options: options) else {
      throw Refusal(
        .syntax,
        "the request isn't a valid \(type.shortName)",
        hint: "generate your client from proto/reeve/api/v1, and send text as UTF-8"
      )
    }
    do { try check(bytes[...], as: type) } catch {
      throw Refusal(error.code, field: error.field, "\(error.field): \(error.message)", hint: error.hint)
    }
    return request
  }

  /// The nested messages of one request. A task of four bytes takes about 700 when it is decoded, so the size of a
  /// request alone doesn't protect the master's memory.
  static let nestedMax = 500_000

  static func checkNested(_ count: Int) throws(Refusal) {
    if count > nestedMax {
      throw Refusal(
        .tooLarge,
        "the request contains \(count) nested messages, and the limit is \(nestedMax)",
        hint: "use an array, a job file or CreateJobFromStream, or split the request"
      )
    }
  }

  /// The levels of nested messages. A batch can contain itself, so a request could otherwise exhaust the stack.
  private static let depthMax = 32

  /// Doesn't count below `depthMax`, where the decoder fails.
  private func nestedCount(in bytes: ArraySlice<UInt8>, of type: MessageSchema, depth: Int = 0) -> Int {
    guard depth <= Self.depthMax else { return 0 }
    return WireFields(unread: bytes).reduce(0) { count, wireField in
      guard let field = type.fields.first(where: { $0.number == wireField.number }), field.hasFields,
        !field.isMap
      else { return count }
      return count + 1 + nestedCount(in: wireField.payload, of: message(field.typeName), depth: depth + 1)
    }
  }

  /// The library has decoded the bytes before, so they are complete and their depth is limited.
  private func check(_ bytes: ArraySlice<UInt8>, as type: MessageSchema) throws(Refusal) {
    var oneofs: [Int: Int] = [:]
    var reader = WireFields(unread: bytes)
    while let wireField = reader.next() {
      guard let index = type.fields.firstIndex(where: { $0.number == wireField.number }) else {
        throw Refusal(
          .unknownKey,
          field: "\(wireField.number)",
          "unknown field number \(wireField.number) in \(type.shortName)",
          hint:
            "if your client is newer than \(ReleaseVersion.current), leave the field unset or upgrade the master"
        )
      }
      let field = type.fields[index]
      if let oneof = field.oneof, let other = oneofs.updateValue(index, forKey: oneof), other != index {
        throw field.refusal(togetherWith: type.fields[other])
      }
      do { try check(wireField, as: field) } catch {
        var error = error
        let step = self.pathComponent(to: wireField, as: field, in: bytes)
        // The path ends at a map's entry, because its field `value` isn't visible to users.
        if field.isMap, error.field.hasPrefix("value") {
          error.field = step + error.field.dropFirst("value".count)
        } else {
          error.field = error.field.isEmpty ? step : "\(step).\(error.field)"
        }
        throw error
      }
    }
  }

  private func check(_ wireField: WireField, as field: FieldSchema) throws(Refusal) {
    guard
      wireField.wireType == field.wireType || field.isRepeated && wireField.wireType == WireField.delimited
    else {
      throw Refusal(
        .syntax,
        "the value has the wrong type",
        hint: "generate your client from proto/reeve/api/v1"
      )
    }
    if field.type == .enum, let type = enums[field.typeName] {
      var reader = WireFields(unread: wireField.payload)
      while let number = reader.varint().map({ Int32(truncatingIfNeeded: $0) }) {
        guard type.values.contains(where: { $0.number == number }) else {
          throw Refusal(.invalid, "unknown enum value \(number)", hint: type.hint)
        }
      }
    } else if field.type == .message {
      try check(wireField.payload, as: message(field.typeName))
      if !field.hasFields { try checkRange(wireField.payload, of: field.typeName) }
    }
  }

  /// Rejects times and durations that protobuf doesn't allow, so that conversions can't overflow.
  private func checkRange(_ bytes: ArraySlice<UInt8>, of type: String) throws(Refusal) {
    let isTime = type == Google_Protobuf_Timestamp.protoMessageName
    guard isTime || type == Google_Protobuf_Duration.protoMessageName,
      // Both messages have the same fields.
      let value = try? Google_Protobuf_Duration(serializedBytes: Array(bytes))
    else { return }
    let seconds: ClosedRange<Int64> =
      isTime ? -62_135_596_800...253_402_300_799 : -315_576_000_000...315_576_000_000
    let nanos: ClosedRange<Int32> = (isTime ? 0 : -999_999_999)...999_999_999
    guard seconds.contains(value.seconds), nanos.contains(value.nanos) else {
      throw Refusal(
        .invalid,
        "\(value.seconds) seconds and \(value.nanos) nanoseconds are out of range",
        hint: isTime ? "use a time from the year 1 to 9999" : "use a duration below 10,000 years"
      )
    }
  }

  /// Names a field in a path, with the index of a repeated message or the key of a map's entry.
  private func pathComponent(to wireField: WireField, as field: FieldSchema, in bytes: ArraySlice<UInt8>)
    -> String
  {
    if field.isMap {
      let key = WireFields(unread: wireField.payload).first { $0.number == 1 }?.payload ?? []
      return "\(field.name)[\(String(decoding: key, as: UTF8.self).quoted)]"
    }
    guard field.isRepeated, field.type == .message else { return field.name }
    let index = WireFields(unread: bytes).count {
      $0.number == wireField.number && $0.payload.startIndex < wireField.payload.startIndex
    }
    return "\(field.name)[\(index)]"
  }
}

extension FieldSchema {
  func refusal(togetherWith other: FieldSchema) -> Refusal {
    Refusal(.invalid, field: name, "can't be set together with \(other.name)", hint: "set only one of them")
  }

  fileprivate var wireType: UInt64 {
    switch type {
    case .string, .bytes, .message, .group: WireField.delimited
    case .double, .fixed64, .sfixed64: WireField.fixed64
    case .float, .fixed32, .sfixed32: WireField.fixed32
    default: WireField.varint
    }
  }
}
