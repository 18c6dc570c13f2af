import ReeveModel

/// Reads strings and numbers.
extension JSONParser {
  /// Reads the string whose opening quote is at `cursor`. Text without escapes isn't copied.
  mutating func string() throws(Refusal) -> Document.ParsedValue {
    let quoteOffset = cursor
    cursor += 1
    try plainText(of: quoteOffset)
    var node = Document.ParsedValue(kind: .string, offset: UInt32(quoteOffset))
    if byte == UInt8(ascii: "\"") {
      node.start = UInt32(quoteOffset + 1)
      node.length = UInt32(cursor - quoteOffset - 1)
      cursor += 1
      return node
    }
    node.isDecoded = true
    node.start = UInt32(decoded.count)
    decoded.append(contentsOf: source[quoteOffset + 1..<cursor])
    while byte != UInt8(ascii: "\"") {
      try escape()
      let unescapedStart = cursor
      try plainText(of: quoteOffset)
      decoded.append(contentsOf: source[unescapedStart..<cursor])
    }
    cursor += 1
    node.length = UInt32(decoded.count) - node.start
    return node
  }

  /// Skips to the next quote or backslash.
  private mutating func plainText(of quoteOffset: Int) throws(Refusal) {
    while cursor < source.count {
      let byte = source[cursor]
      if byte >= 0x80 {
        try character()
      } else if byte < 0x20 {
        throw failure(
          at: cursor,
          "control character 0x\(String(byte, radix: 16)) in a string",
          hint: "use \\n, \\t or \\u00xx"
        )
      } else if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") {
        return
      } else {
        cursor += 1
      }
    }
    throw failure(at: quoteOffset, "unterminated string", hint: "add the closing '\"'")
  }

  /// Skips a character of several bytes. Table 3-7 of the Unicode standard lists the valid sequences.
  private mutating func character() throws(Refusal) {
    let leadByte = byte
    let (count, second): (Int, ClosedRange<UInt8>) =
      switch leadByte {
      case 0xc2...0xdf: (2, 0x80...0xbf)
      case 0xe0: (3, 0xa0...0xbf)
      case 0xed: (3, 0x80...0x9f)
      case 0xe1...0xef: (3, 0x80...0xbf)
      case 0xf0: (4, 0x90...0xbf)
      case 0xf1...0xf3: (4, 0x80...0xbf)
      case 0xf4: (4, 0x80...0x8f)
      default: (0, 0...0)
      }
    guard count > 0, cursor + count <= source.count, second.contains(source[cursor + 1]),
      source[cursor + 2..<max(cursor + 2, cursor + count)].allSatisfy({ $0 & 0xc0 == 0x80 })
    else {
      throw failure(
        at: cursor,
        "invalid UTF-8 byte 0x\(String(leadByte, radix: 16))",
        hint: "save the file as UTF-8"
      )
    }
    cursor += count
  }

  /// Reads the escape whose backslash is at `cursor`.
  private mutating func escape() throws(Refusal) {
    let start = cursor
    cursor += 1
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): decoded.append(byte)
    case UInt8(ascii: "b"): decoded.append(0x08)
    case UInt8(ascii: "f"): decoded.append(0x0c)
    case UInt8(ascii: "n"): decoded.append(0x0a)
    case UInt8(ascii: "r"): decoded.append(0x0d)
    case UInt8(ascii: "t"): decoded.append(0x09)
    case UInt8(ascii: "u"): return try unicodeEscape(from: start)
    default: throw unexpected("one of \" \\ / b f n r t u after a backslash")
    }
    cursor += 1
  }

  /// Reads an escape such as `\u0041`, or a surrogate pair for a character beyond 0xffff.
  ///
  /// A single surrogate is an error.
  private mutating func unicodeEscape(from start: Int) throws(Refusal) {
    var code = try hexadecimals()
    if code & 0xfc00 == 0xd800, byte == UInt8(ascii: "\\"), cursor + 1 < source.count,
      source[cursor + 1] == UInt8(ascii: "u")
    {
      cursor += 1
      let low = try hexadecimals()
      code = low & 0xfc00 == 0xdc00 ? 0x10000 + (code & 0x3ff) << 10 + low & 0x3ff : 0xd800
    }
    guard let scalar = Unicode.Scalar(code) else {
      throw failure(
        at: start,
        "incomplete surrogate pair",
        hint: "write both halves, or the character itself"
      )
    }
    decoded.append(contentsOf: UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter)
  }

  /// Reads the four digits after the `u` at `cursor`.
  private mutating func hexadecimals() throws(Refusal) -> UInt32 {
    cursor += 1
    var code: UInt32 = 0
    for _ in 0..<4 {
      switch byte {
      case 0x30...0x39: code = code << 4 | UInt32(byte - 0x30)
      case 0x41...0x46: code = code << 4 | UInt32(byte - 0x37)
      case 0x61...0x66: code = code << 4 | UInt32(byte - 0x57)
      default: throw unexpected("four hexadecimal digits after \\u")
      }
      cursor += 1
    }
    return code
  }

  /// Reads a number and keeps its text, because the key decides how it is read. A `Double` could lose digits.
  mutating func number() throws(Refusal) -> Document.ParsedValue {
    let start = cursor
    if byte == UInt8(ascii: "-") { cursor += 1 }
    if byte == 0x30 {
      cursor += 1
      if isDigit {
        throw failure(
          at: start,
          "a number can't start with 0",
          hint: "remove the 0, or put the value in quotes"
        )
      }
    } else {
      try digits("a digit")
    }
    if byte == UInt8(ascii: ".") {
      cursor += 1
      try digits("a digit after the point")
    }
    if byte | 0x20 == UInt8(ascii: "e") {
      cursor += 1
      if byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-") { cursor += 1 }
      try digits("a digit of the exponent")
    }
    return .init(kind: .number, offset: UInt32(start), start: UInt32(start), length: UInt32(cursor - start))
  }

  private var isDigit: Bool { byte >= 0x30 && byte <= 0x39 }

  private mutating func digits(_ expected: String) throws(Refusal) {
    guard isDigit else { throw unexpected(expected) }
    while isDigit { cursor += 1 }
  }
}
