package import ReeveModel

/// The content of a file in any syntax, as a tree of values with their positions.
///
/// The tree is a single flat array in the order of the file, because a file of 100,000 tasks has two million
/// values. Node 0 is the root. The children of an object are a key, its value, the next key, and so on. Keys
/// are strings.
package struct Document: Sendable {
  package enum ValueKind: UInt8, Sendable { case null, bool, number, string, array, object }

  package struct ParsedValue: Sendable {
    package var kind: ValueKind
    /// Whether the text is in `decoded` instead of the source, for example because it has escapes.
    package var isDecoded = false
    /// Whether the value comes from a parameter of a job file.
    package var isParameter = false
    /// The position in the source, in bytes.
    package var offset: UInt32
    /// The start of a scalar's text, or the number of elements or members in a container.
    package var start: UInt32 = 0
    /// The length of a scalar's text in bytes, or the node after the last descendant of a container.
    package var length: UInt32 = 0
  }

  package let source: [UInt8]
  /// Texts that differ from the source, for example because of escapes.
  package let decoded: [UInt8]
  package let nodes: [ParsedValue]

  /// The largest file, in bytes. Offsets could reach further.
  package static let largestFile = 1 << 30
  /// The largest depth of nesting, so that no file can exhaust the stack.
  package static let deepest = 100
  static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  /// Reads a file as JSON if it begins with `{`, otherwise as YAML.
  ///
  /// The content decides, because standard input has no file name. YAML can also begin with `{`, but most of
  /// these files are meant as JSON, and errors are clearer if they refer to one syntax.
  package static func read(_ source: [UInt8]) throws(Refusal) -> Document {
    let start = source.starts(with: byteOrderMark) ? byteOrderMark.count : 0
    let first = source[start...].first { $0 != 0x20 && $0 != 0x09 && $0 != 0x0a && $0 != 0x0d }
    return try first == UInt8(ascii: "{") ? JSONParser.parse(source) : YAMLParser.parse(source)
  }

  package func kind(_ node: Int) -> ValueKind { nodes[node].kind }
  package func count(_ container: Int) -> Int { Int(nodes[container].start) }

  /// The text of a scalar, as a range of bytes. Strings are unescaped, and other scalars are as written.
  package func text(_ node: Int) -> (bytes: [UInt8], range: Range<Int>) {
    let scalar = nodes[node]
    let start = Int(scalar.start)
    return (scalar.isDecoded ? decoded : source, start..<start + Int(scalar.length))
  }

  package func string(_ node: Int) -> String {
    let (bytes, range) = text(node)
    return String(decoding: bytes[range], as: UTF8.self)
  }

  /// A value as text. Strings are unescaped, and other values are compact JSON.
  package func written(_ node: Int) -> String { kind(node) == .string ? string(node) : json(node) }

  private func json(_ node: Int) -> String {
    switch kind(node) {
    case .null, .bool, .number: string(node)
    case .string: string(node).asJSON
    case .array: "[" + children(of: node).map { json($0.value) }.joined(separator: ",") + "]"
    case .object:
      "{" + children(of: node).map { "\(string($0.key).asJSON):\(json($0.value))" }.joined(separator: ",")
        + "}"
    }
  }

  /// The members of an object, or the elements of an array, in the order of the file.
  package func children(of container: Int) -> Children { Children(document: self, container: container) }

  /// The value of a member. `nil`: `object` is no object, or has no such member.
  package func member(_ name: String, of object: Int) -> Int? {
    guard kind(object) == .object else { return nil }
    return children(of: object).first { string($0.key) == name }?.value
  }

  fileprivate func next(after node: Int) -> Int {
    switch nodes[node].kind {
    case .array, .object: Int(nodes[node].length)
    default: node + 1
    }
  }

  package struct Children: Sequence, IteratorProtocol {
    private let document: Document
    private let isObject: Bool
    private var at: Int
    private let end: Int

    fileprivate init(document: Document, container: Int) {
      self.document = document
      isObject = document.kind(container) == .object
      at = container + 1
      end = document.next(after: container)
    }

    /// Returns the next child. In an array, `key` is the value itself.
    package mutating func next() -> (key: Int, value: Int)? {
      guard at < end else { return nil }
      let key = at
      let value = isObject ? at + 1 : at
      at = document.next(after: value)
      return (key, value)
    }
  }
}

extension Document {
  /// Creates a refusal about a node. The message begins with the node's position.
  package func refusal(
    _ code: Refusal.Code,
    at node: Int,
    field: String = "",
    _ message: String,
    hint: String = ""
  ) -> Refusal {
    let position = TextPosition(of: Int(nodes[node].offset), in: source)
    return Refusal(code, field: field, "\(position): \(message)", hint: hint)
  }
}

/// A position in a text, as editors count it.
///
/// Lines and columns begin at 1. Columns count Unicode characters, not bytes.
package struct TextPosition: Hashable, Sendable, CustomStringConvertible {
  package var line: Int
  package var column: Int

  /// Counts the lines and columns before `offset`. This happens only for errors, so that parsers needn't
  /// count.
  package init(of offset: Int, in source: [UInt8]) {
    line = 1
    column = 1
    for byte in source.prefix(offset) {
      if byte == UInt8(ascii: "\n") {
        line += 1
        column = 1
      } else if byte & 0xc0 != 0x80 {
        column += 1
      }
    }
  }

  package var description: String { "line \(line), column \(column)" }
}
