import CYaml

/// Reads the events of libyaml one by one.
///
/// libyaml can also build a document. However, it would replace aliases before they can be rejected, and a
/// few lines of aliases can exceed the memory.
struct YAMLStream: ~Copyable {
  // The parser has a fixed address, because libyaml keeps a pointer from the parser to itself.
  private let parser: UnsafeMutablePointer<yaml_parser_t>

  /// Starts to read `bytes`, which must outlive the stream.
  init(_ bytes: UnsafeBufferPointer<UInt8>) {
    parser = .allocate(capacity: 1)
    let isReady = yaml_parser_initialize(parser) == 1
    precondition(isReady, "out of memory")
    // The encoding is set, because libyaml would otherwise guess UTF-16 from some first bytes.
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(parser, bytes.baseAddress, bytes.count)
  }

  deinit {
    yaml_parser_delete(parser)
    parser.deallocate()
  }

  /// Passes the next event to `body`, which must not keep it.
  /// - Returns: the result of `body`. `nil`: there is an error, which `mistake` describes.
  func next<Result, E: Error>(_ body: (borrowing yaml_event_t) throws(E) -> Result) throws(E) -> Result? {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { return nil }
    defer { yaml_event_delete(&event) }
    return try body(event)
  }

  /// The error that libyaml has found.
  var mistake: Mistake {
    let parserState = parser.pointee
    return Mistake(
      problem: parserState.problem.map { String(cString: $0) } ?? "out of memory",
      context: parserState.context.map { String(cString: $0) } ?? "",
      index: parserState.problem_mark.index,
      contextIndex: parserState.context_mark.index,
      byte: parserState.error == YAML_READER_ERROR ? parserState.problem_offset : nil,
      value: parserState.problem_value
    )
  }

  struct Mistake {
    var problem: String
    /// The surrounding element, such as "while parsing a block mapping". Empty: unknown.
    var context: String
    /// The position of the error, in characters.
    var index: Int
    /// The start of the surrounding element, in characters.
    var contextIndex: Int
    /// The position in bytes, if the error is about a byte or a character.
    var byte: Int?
    /// The wrong byte or character.
    var value: Int32
  }
}
