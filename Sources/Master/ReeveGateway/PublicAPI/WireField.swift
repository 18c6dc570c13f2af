/// A field in protobuf's binary encoding.
struct WireField {
  /// The low bits of a tag have the wire type.
  static let typeMask: UInt64 = 0b111
  static let varint: UInt64 = 0
  static let fixed64: UInt64 = 1
  static let delimited: UInt64 = 2
  static let fixed32: UInt64 = 5

  let number: Int
  let wireType: UInt64
  /// The value's bytes, without their length.
  let payload: ArraySlice<UInt8>

  /// The bytes in front of a nested message.
  static func header(_ number: Int, length: Int) -> [UInt8] {
    encode(varint: number << 3 | Int(delimited)) + encode(varint: length)
  }

  static func encode(varint value: Int) -> [UInt8] {
    value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7f) | 0x80] + encode(varint: value >> 7)
  }
}

/// The fields of an encoded message.
struct WireFields: Sequence, IteratorProtocol {
  var unread: ArraySlice<UInt8>

  mutating func next() -> WireField? {
    guard let tag = varint() else { return nil }
    let length: Int
    switch tag & WireField.typeMask {
    case WireField.varint: length = unread.prefix { $0 >= 0x80 }.count + 1
    case WireField.fixed64: length = 8
    case WireField.fixed32: length = 4
    case WireField.delimited: length = Int(clamping: varint() ?? 0)
    // The API has no groups, so the caller rejects this field.
    default: length = 0
    }
    defer { unread = unread.dropFirst(length) }
    return WireField(
      number: Int(clamping: tag >> 3),
      wireType: tag & WireField.typeMask,
      payload: unread.prefix(length)
    )
  }

  mutating func varint() -> UInt64? {
    var value = UInt64(0)
    var shift = 0
    while let byte = unread.popFirst() {
      value |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return value }
      shift += 7
    }
    return nil
  }
}
