import CYaml
package import ReeveModel

/// Reads YAML 1.2 (core schema) into a `Document`, as strictly as JSON.
///
/// Errors are duplicate keys, a second document, aliases, merge keys, custom tags, and nesting beyond 100
/// levels. Only `true` and `false` are booleans, and only decimal numbers are numbers. `yes`, `010`, `0x1f`
/// and `1:30` are text.
package struct YAMLParser {
  /// The largest file, in bytes. YAML takes ten times as long as JSON, and programs can write larger files as
  /// JSON.
  package static let largestFile = 32 << 20

  let source: [UInt8]
  var decoded: [UInt8] = []
  var nodes: [Document.ParsedValue] = []
  var offsets: OffsetCursor
  /// The containers that haven't ended yet.
  private var openContainers: [Container] = []

  /// `nil`: aliases and merge keys are errors.
  private var anchors: YAMLAnchors?
  var isSettings: Bool { anchors != nil }

  private struct Container {
    var node: Int
    var count: UInt32 = 0
    /// Whether a key comes next. In an array, this is always `false`.
    var wantsKey: Bool
  }

  /// - Throws: `.syntax` with line and column; `.duplicate` for a key that comes twice; `.tooLarge` beyond 32 MiB.
  package static func parse(_ source: [UInt8]) throws(Refusal) -> Document { try parse(source, anchors: nil) }

  /// Reads a small file of settings, which may also be empty or have aliases. `<<` is a key like any other.
  /// A tag only says whether a scalar is null, because all other settings are text.
  /// - Throws: The errors of `parse`.
  package static func parseSettings(_ source: [UInt8]) throws(Refusal) -> Document {
    try parse(source, anchors: YAMLAnchors())
  }

  private static func parse(_ source: [UInt8], anchors: YAMLAnchors?) throws(Refusal) -> Document {
    guard source.count <= largestFile else {
      throw Refusal(
        .tooLarge,
        "the file has \(source.count) bytes, but the limit for YAML is 32 MiB",
        hint: "use JSON, which allows 1 GiB"
      )
    }
    let start = source.starts(with: Document.byteOrderMark) ? Document.byteOrderMark.count : 0
    return try source.withUnsafeBufferPointer { bytes throws(Refusal) in
      var parser = YAMLParser(source: source, offsets: OffsetCursor(source, from: start))
      parser.anchors = anchors
      if !parser.isSettings { try parser.refuseTagDirectives(bytes) }
      let stream = YAMLStream(UnsafeBufferPointer(rebasing: bytes[start...]))
      return try parser.document(stream, from: start)
    }
  }

  private init(source: [UInt8], offsets: OffsetCursor) {
    self.source = source
    self.offsets = offsets
    decoded.reserveCapacity(source.count)
    nodes.reserveCapacity(source.count / 8)
  }

  private mutating func document(_ stream: borrowing YAMLStream, from start: Int) throws(Refusal) -> Document
  {
    while true {
      let shouldContinue = try stream.next { event throws(Refusal) in try handleEvent(event) }
      guard let shouldContinue else { throw failure(stream.mistake, from: start) }
      if shouldContinue { continue }
      if nodes.isEmpty, isSettings { nodes = [.init(kind: .null, offset: 0)] }
      guard !nodes.isEmpty else {
        throw failure(
          at: 0,
          "the file is empty",
          hint: "write a job such as {tasks: [{command: [echo, hello]}]}"
        )
      }
      return Document(source: source, decoded: decoded, nodes: nodes)
    }
  }

  /// - Returns: `false` for the last event.
  private mutating func handleEvent(_ event: borrowing yaml_event_t) throws(Refusal) -> Bool {
    let offset = offsets.offset(of: event.start_mark.index)
    switch event.type {
    case YAML_STREAM_END_EVENT: return false
    case YAML_DOCUMENT_START_EVENT: try begin(event, at: offset)
    case YAML_SCALAR_EVENT:
      anchors?.define(Self.name(of: event.data.scalar.anchor), at: nodes.count)
      try scalar(event, at: offset)
    case YAML_SEQUENCE_START_EVENT:
      try checkTag(event.data.sequence_start.tag, is: "seq", at: offset)
      anchors?.define(Self.name(of: event.data.sequence_start.anchor), at: nodes.count)
      try open(.array, at: offset)
    case YAML_MAPPING_START_EVENT:
      try checkTag(event.data.mapping_start.tag, is: "map", at: offset)
      anchors?.define(Self.name(of: event.data.mapping_start.anchor), at: nodes.count)
      try open(.object, at: offset)
    case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: try close()
    case YAML_ALIAS_EVENT: try expandAlias(event, at: offset)
    default: break
    }
    return true
  }

  /// Rejects `%TAG` directives, which job files don't need.
  ///
  /// libyaml compares each directive with all before it, so a megabyte of them would take a minute.
  private func refuseTagDirectives(_ bytes: UnsafeBufferPointer<UInt8>) throws(Refusal) {
    var unparsed = bytes[...]
    while let sign = unparsed.firstIndex(of: UInt8(ascii: "%")) {
      unparsed = bytes[(sign + 1)...]
      guard unparsed.starts(with: "TAG ".utf8) || unparsed.starts(with: "TAG\t".utf8) else { continue }
      // These are the last bytes of all line breaks that libyaml knows.
      if sign == 0 || [0x0a, 0x0d, 0x85, 0xa8, 0xa9].contains(bytes[sign - 1]) {
        throw failure(at: sign, "unsupported directive %TAG", hint: "remove the directive")
      }
    }
  }

  private func begin(_ document: borrowing yaml_event_t, at offset: Int) throws(Refusal) {
    if nodes.isEmpty { return }
    throw failure(
      at: offset,
      "the file has a second YAML document",
      hint: isSettings
        ? "put all settings into one document"
        : "put all tasks into one document, or use one file for each job"
    )
  }

  private mutating func scalar(_ event: borrowing yaml_event_t, at offset: Int) throws(Refusal) {
    let isKey = openContainers.last?.wantsKey ?? false
    var node = Document.ParsedValue(kind: .string, isDecoded: true, offset: UInt32(offset))
    let text = UnsafeBufferPointer(start: event.data.scalar.value, count: event.data.scalar.length)
    let isPlain = event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE
    if isKey {
      try checkTag(event.data.scalar.tag, is: "str", at: offset)
      if isPlain && !isSettings && text.elementsEqual("<<".utf8) { throw mergeKey(at: offset) }
    } else {
      node.kind = try kind(of: text, event.data.scalar.tag, isPlain: isPlain, at: offset)
    }
    node.start = UInt32(decoded.count)
    // An empty value has no position and no text. Errors therefore refer to its key, and call it `null`.
    if node.kind == .null && text.isEmpty, let parentContainer = openContainers.last,
      nodes[parentContainer.node].kind == .object,
      let key = nodes.last
    {
      node.offset = key.offset
    }
    if node.kind == .null {
      decoded.append(contentsOf: "null".utf8)
    } else {
      decoded.append(contentsOf: text)
    }
    node.length = UInt32(decoded.count) - node.start
    nodes.append(node)
    endValue()
  }

  private mutating func expandAlias(_ event: borrowing yaml_event_t, at offset: Int) throws(Refusal) {
    guard let anchors else { throw alias(event, at: offset) }
    let name = Self.name(of: event.data.alias.anchor) ?? ""
    guard let copy = anchors.copy(of: name, in: nodes) else {
      throw failure(
        at: offset,
        "anchor \(name.quoted) not found",
        hint: "put it on a value that ends before the alias"
      )
    }
    guard nodes.count + copy.count <= YAMLAnchors.nodesMax else {
      throw failure(
        at: offset,
        "the aliases expand to more than \(YAMLAnchors.nodesMax) values",
        hint: "use fewer"
      )
    }
    if copy[0].isContainer { try refuseAsKey(at: offset) }
    nodes += copy
    endValue()
  }

  private func refuseAsKey(at offset: Int) throws(Refusal) {
    if openContainers.last?.wantsKey ?? false {
      throw failure(at: offset, "a key must be a string, not a list or an object")
    }
  }

  private mutating func open(_ kind: Document.ValueKind, at offset: Int) throws(Refusal) {
    try refuseAsKey(at: offset)
    guard openContainers.count < Document.deepest else {
      throw failure(at: offset, "values are nested more than \(Document.deepest) levels deep")
    }
    openContainers.append(Container(node: nodes.count, wantsKey: kind == .object))
    nodes.append(.init(kind: kind, offset: UInt32(offset)))
  }

  private mutating func close() throws(Refusal) {
    guard let container = openContainers.popLast() else {
      preconditionFailure("libyaml closed what it had not opened")
    }
    nodes[container.node].start = container.count
    nodes[container.node].length = UInt32(nodes.count)
    if nodes[container.node].kind == .object {
      let duplicateKey = Document.secondOfEqualKeys(
        in: container.node,
        nodes,
        source: source,
        decoded: decoded
      )
      if let duplicateKey { throw Document.duplicate(duplicateKey, nodes, source: source, decoded: decoded) }
    }
    endValue()
  }

  /// Updates the open container after a key or a value.
  private mutating func endValue() {
    guard let last = openContainers.indices.last else { return }
    guard nodes[openContainers[last].node].kind == .object else {
      openContainers[last].count += 1
      return
    }
    if !openContainers[last].wantsKey { openContainers[last].count += 1 }
    openContainers[last].wantsKey.toggle()
  }
}

/// Converts the character positions of libyaml to byte offsets.
///
/// Events come nearly in the order of the file, so each byte is visited once or twice.
struct OffsetCursor {
  private let source: [UInt8]
  private var index = 0
  private var offset: Int

  /// `start` is the byte at which libyaml begins to count.
  init(_ source: [UInt8], from start: Int) {
    self.source = source
    offset = start
  }

  mutating func offset(of characterIndex: Int) -> Int {
    while index < characterIndex, offset < source.count {
      offset += 1
      while offset < source.count, isContinuation(offset) { offset += 1 }
      index += 1
    }
    while index > characterIndex, offset > 0 {
      offset -= 1
      while offset > 0, isContinuation(offset) { offset -= 1 }
      index -= 1
    }
    return offset
  }

  private func isContinuation(_ index: Int) -> Bool { source[index] & 0xc0 == 0x80 }
}
