package import ReeveModel

/// Reads JSON (RFC 8259, strictly) into a `Document`.
///
/// `JSONDecoder` isn't used, because it ignores unknown keys, reports no positions, and takes over a second
/// for 100,000 tasks.
///
/// Duplicate keys are errors, because one of the values would be lost. A byte order mark is skipped. Nesting
/// is limited to 100 levels, so that no file can exhaust the stack.
package struct JSONParser {
  let source: [UInt8]
  var cursor = 0
  var decoded: [UInt8] = []
  private var nodes: [Document.ParsedValue] = []
  private var depth = 0

  /// - Throws: `.syntax` with line and column; `.duplicate` for a key that comes twice; `.tooLarge` from 1 GiB on.
  package static func parse(_ source: [UInt8]) throws(Refusal) -> Document {
    guard source.count < Document.largestFile else {
      throw Refusal(
        .tooLarge,
        "the file has \(source.count) bytes, but the limit is 1 GiB",
        hint: "split the job"
      )
    }
    var parser = JSONParser(source: source)
    return try parser.document()
  }

  private init(source: [UInt8]) {
    self.source = source
    // In most files, a value takes at least six bytes. Growing the array once is cheaper than reserving too
    // much.
    nodes.reserveCapacity(source.count / 8)
  }

  private mutating func document() throws(Refusal) -> Document {
    if source.starts(with: Document.byteOrderMark) { cursor = Document.byteOrderMark.count }
    skipBlanks()
    try value()
    skipBlanks()
    if cursor < source.count { throw unexpected("the end of the file") }
    return Document(source: source, decoded: decoded, nodes: nodes)
  }

  /// The current byte, or 0 at the end. JSON contains no 0, so the end needs no separate check.
  var byte: UInt8 { cursor < source.count ? source[cursor] : 0 }

  private mutating func skipBlanks() {
    while cursor < source.count {
      let byte = source[cursor]
      guard byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 else { return }
      cursor += 1
    }
  }

  private mutating func value() throws(Refusal) {
    switch byte {
    case UInt8(ascii: "{"): try object()
    case UInt8(ascii: "["): try array()
    case UInt8(ascii: "\""): nodes.append(try string())
    case UInt8(ascii: "-"), 0x30...0x39: nodes.append(try number())
    case UInt8(ascii: "t"): try word("true", .bool)
    case UInt8(ascii: "f"): try word("false", .bool)
    case UInt8(ascii: "n"): try word("null", .null)
    default: throw unexpected("a value")
    }
  }

  private mutating func word(_ word: StaticString, _ kind: Document.ValueKind) throws(Refusal) {
    let start = cursor
    for i in 0..<word.utf8CodeUnitCount {
      guard byte == word.utf8Start[i] else { throw unexpected("\(word)") }
      cursor += 1
    }
    nodes.append(
      .init(kind: kind, offset: UInt32(start), start: UInt32(start), length: UInt32(cursor - start))
    )
  }

  private mutating func array() throws(Refusal) {
    let array = try open(.array)
    if byte == UInt8(ascii: "]") { return close(array, count: 0) }
    var count: UInt32 = 0
    while true {
      try value()
      count += 1
      skipBlanks()
      if byte == UInt8(ascii: "]") { return close(array, count: count) }
      try comma(of: array, closedBy: "]")
    }
  }

  private mutating func object() throws(Refusal) {
    let object = try open(.object)
    if byte == UInt8(ascii: "}") { return close(object, count: 0) }
    var count: UInt32 = 0
    while true {
      guard byte == UInt8(ascii: "\"") else { throw unexpected("a key in double quotes") }
      nodes.append(try string())
      skipBlanks()
      guard byte == UInt8(ascii: ":") else { throw unexpected("':' after the key") }
      cursor += 1
      skipBlanks()
      try value()
      count += 1
      skipBlanks()
      if byte == UInt8(ascii: "}") {
        close(object, count: count)
        let duplicateKey = Document.secondOfEqualKeys(in: object, nodes, source: source, decoded: decoded)
        if let duplicateKey {
          throw Document.duplicate(duplicateKey, nodes, source: source, decoded: decoded)
        }
        return
      }
      try comma(of: object, closedBy: "}")
    }
  }

  /// - Returns: the node of the container, whose count and end are not known yet.
  private mutating func open(_ kind: Document.ValueKind) throws(Refusal) -> Int {
    guard depth < Document.deepest else {
      throw failure(at: cursor, "values are nested more than \(Document.deepest) levels deep")
    }
    depth += 1
    nodes.append(.init(kind: kind, offset: UInt32(cursor)))
    cursor += 1
    skipBlanks()
    return nodes.count - 1
  }

  private mutating func close(_ container: Int, count: UInt32) {
    depth -= 1
    cursor += 1
    nodes[container].start = count
    nodes[container].length = UInt32(nodes.count)
  }

  private mutating func comma(of container: Int, closedBy bracket: Character) throws(Refusal) {
    guard byte == UInt8(ascii: ",") else {
      let begin = TextPosition(of: Int(nodes[container].offset), in: source)
      throw unexpected("',' or the '\(bracket)' that closes the value at \(begin)")
    }
    let comma = cursor
    cursor += 1
    skipBlanks()
    if byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}") {
      throw failure(at: comma, "trailing comma", hint: "remove the comma")
    }
  }
}

extension JSONParser {
  func failure(at offset: Int, _ message: String, hint: String = "") -> Refusal {
    Refusal(.syntax, "\(TextPosition(of: offset, in: source)): \(message)", hint: hint)
  }

  /// Creates an error of the form `expected …, found …` about the current byte.
  func unexpected(_ expected: String) -> Refusal {
    let actualText =
      if cursor >= source.count {
        "the end of the file"
      } else if byte > 0x20 && byte < 0x7f {
        "'\(Character(Unicode.Scalar(byte)))'"
      } else {
        "the byte 0x\(String(byte, radix: 16))"
      }
    return failure(at: cursor, "expected \(expected), found \(actualText)")
  }
}
