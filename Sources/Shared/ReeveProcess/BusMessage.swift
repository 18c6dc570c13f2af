/// A value in a D-Bus message. Only the types that calls to systemd need exist.
package indirect enum BusValue: Sendable {
  case byte(UInt8)
  case flag(Bool)
  case number(UInt32)
  case signedNumber(Int32)
  case wideNumber(UInt64)
  case text(String)
  case path(String)
  case signature(String)
  /// The signature of the elements, and the elements.
  case array(String, [BusValue])
  case record([BusValue])
  case variant(BusValue)

  var signature: String {
    switch self {
    case .byte: "y"
    case .flag: "b"
    case .number: "u"
    case .signedNumber: "i"
    case .wideNumber: "t"
    case .text: "s"
    case .path: "o"
    case .signature: "g"
    case .array(let element, _): "a\(element)"
    case .record(let fields): "(\(fields.map(\.signature).joined()))"
    case .variant: "v"
    }
  }
}

/// Encodes a method call, as the section "Message Protocol" of the D-Bus specification describes.
package struct BusCall {
  package private(set) var bytes: [UInt8] = []

  package init(_ method: String, of interface: String, at path: String, _ arguments: [BusValue]) {
    let signature = arguments.map(\.signature).joined()
    let fields: [(UInt8, BusValue)] = [
      (1, .path(path)), (2, .text(interface)), (3, .text(method)), (8, .signature(signature)),
    ]
    // Little-endian, a call, no flags, version 1, the length of the body, and the serial number.
    bytes = [UInt8(ascii: "l"), 1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0]
    put(.array("(yv)", fields.map { .record([.byte($0), .variant($1)]) }))
    align(to: 8)
    let start = bytes.count
    for argument in arguments { put(argument) }
    setLength(bytes.count - start, at: 4)
  }

  private mutating func put(_ value: BusValue) {
    switch value {
    case .byte(let byte): bytes.append(byte)
    case .flag(let isSet): put(integer: UInt32(isSet ? 1 : 0))
    case .number(let number): put(integer: number)
    case .signedNumber(let number): put(integer: number)
    case .wideNumber(let number): put(integer: number)
    case .text(let text), .path(let text):
      put(integer: UInt32(text.utf8.count))
      bytes += Array(text.utf8) + [0]
    case .signature(let text): bytes += [UInt8(text.utf8.count)] + Array(text.utf8) + [0]
    case .array(let element, let items):
      put(integer: UInt32(0))
      let length = bytes.count - 4
      if element.first == "(" || element == "t" { align(to: 8) }
      let start = bytes.count
      for item in items { put(item) }
      setLength(bytes.count - start, at: length)
    case .record(let fields):
      align(to: 8)
      for field in fields { put(field) }
    case .variant(let content):
      put(.signature(content.signature))
      put(content)
    }
  }

  private mutating func put(integer: some FixedWidthInteger) {
    align(to: integer.bitWidth / 8)
    withUnsafeBytes(of: integer.littleEndian) { bytes += $0 }
  }

  private mutating func align(to size: Int) { while bytes.count % size != 0 { bytes.append(0) } }

  private mutating func setLength(_ length: Int, at index: Int) {
    for i in 0..<4 { bytes[index + i] = UInt8(truncatingIfNeeded: length >> (8 * i)) }
  }
}

/// A message from systemd whose body starts with a text.
package struct BusReply: Equatable {
  /// `false`: the message is a signal, which systemd sends unasked.
  package let isAnswer: Bool
  package let isError: Bool
  /// The first argument, or the content of a variant. For an error, it is the reason.
  package let text: String

  /// Removes the first message from `bytes`. `nil`: it is incomplete.
  package init?(takingFrom bytes: inout [UInt8]) {
    func number(at index: Int, in bytes: [UInt8]) -> Int {
      bytes.dropFirst(index).prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    }
    let bodyStart = 16 + (number(at: 12, in: bytes) + 7) / 8 * 8
    let end = bodyStart + number(at: 4, in: bytes)
    guard bytes.count >= end else { return nil }
    isAnswer = bytes[1] == 2 || bytes[1] == 3
    isError = bytes[1] == 3
    var body = Array(bytes[bodyStart..<end])
    if body.starts(with: [1, UInt8(ascii: "s"), 0, 0]) { body.removeFirst(4) }
    text = String(decoding: body.dropFirst(4).prefix(number(at: 0, in: body)), as: UTF8.self)
    bytes.removeFirst(end)
  }
}
