import ReeveModel

extension Document {
  /// Replaces `%{params.NAME}` in all values of a job file. Each value keeps its position, for errors.
  /// - Parameter given: values that replace the defaults under `params`.
  /// - Returns: a document that the reader can treat like any other.
  /// - Throws: a refusal if a parameter is unknown or has no value, or if a given one has no effect.
  func replacingParameters(_ given: [String: String]) throws(Refusal) -> Document {
    let declared = member(JobKey.params.rawValue, of: 0)
    guard declared != nil || !given.isEmpty || mentionsParameters else { return self }
    var expansion = ParameterExpansion(document: self, declared: declared, decoded: decoded)
    try expansion.readParameters(given)
    try expansion.copy(0)
    // A default may stay unused, unless the file has a text such as `{size}` in place of its placeholder.
    let unused = expansion.parameters.keys.filter { !expansion.used.contains($0) }
    let meanings = Dictionary(unused.flatMap { [($0, $0), ("params.\($0)", $0)] }) { min($0, $1) }
    let mistaken = unused.isEmpty ? nil : Lookalike.placeholder(in: source[...], meanings: meanings)?.meaning
    if let name = Set(given.keys).subtracting(expansion.used).min() ?? mistaken {
      throw Refusal(
        .invalid,
        field: "params.\(name)",
        "the file doesn't use the parameter \(name.quoted)",
        hint: "write %{params.\(name)} where its value belongs"
      )
    }
    return Document(source: source, decoded: expansion.decoded, nodes: expansion.nodes)
  }

  private var mentionsParameters: Bool {
    source.hasPercent
      && source.indices.contains {
        source[$0] == UInt8(ascii: "%") && source[$0...].starts(with: "%{params.".utf8)
      }
  }
}

/// Copies a document, and inserts the values of parameters.
private struct ParameterExpansion {
  /// A scalar has one text, and a list has one per element.
  typealias Parameter = (kind: Document.ValueKind, texts: [String])

  let document: Document
  /// The node of `params`.
  let declared: Int?
  var decoded: [UInt8]
  var nodes: [Document.ParsedValue] = []
  var parameters: [String: Parameter] = [:]
  var used: Set<String> = []
  var addedBytes = 0

  private static let prefix = "params."

  mutating func readParameters(_ given: [String: String]) throws(Refusal) {
    if let declared, document.kind(declared) != .object {
      throw document.refusal(
        .invalid,
        at: declared,
        field: "params",
        "expected an object",
        hint: "use a form such as {size: 10}"
      )
    }
    let members = declared.map { Array(document.children(of: $0)) } ?? []
    let names = members.map { document.string($0.key) }
    if let name = Set(given.keys).subtracting(names).min() { throw Self.unknown(name, among: names) }
    for (name, member) in zip(names, members) {
      do throws(Refusal) {
        parameters[name] = try parameter(name, default: member.value, given: given[name])
      } catch {
        throw document.refusal(
          .invalid,
          at: member.key,
          field: "params.\(name)",
          error.message,
          hint: error.hint
        )
      }
    }
  }

  private static func unknown(_ name: String, among names: [String]) -> Refusal {
    let advice = names.isEmpty ? "" : ", or use one of: \(names.prefix(20).joined(separator: ", "))"
    let hint = suggestion(for: name, among: names) ?? "declare it under \"params\" in the file\(advice)"
    return Refusal(.unknownKey, field: "params", "unknown parameter \(name.quoted)", hint: hint)
  }

  private func parameter(_ name: String, default node: Int, given: String?) throws(Refusal) -> Parameter {
    guard Placeholders.name(atStartOf: "%{\(name)}".utf8) == name else {
      throw Refusal(
        .invalid,
        "invalid parameter name \(name.quoted)",
        hint: "use letters, digits, '_', '-' and '.'"
      )
    }
    let kind = document.kind(node)
    guard kind != .object else {
      throw Refusal(
        .invalid,
        "unexpected object",
        hint: "write the default itself: a text, a number or a list"
      )
    }
    guard let given else {
      guard kind != .null else {
        throw Refusal(
          .invalid,
          "the parameter \(name.quoted) has no value",
          hint: "add --param \(name)=VALUE"
        )
      }
      let texts =
        kind == .array
        ? document.children(of: node).map { document.written($0.value) } : [document.string(node)]
      guard !texts.contains(where: { !Self.uses(in: ArraySlice($0.utf8)).isEmpty }) else {
        throw Refusal(
          .invalid,
          "a default can't contain a parameter",
          hint: "combine them where you use them"
        )
      }
      return (kind, texts)
    }
    if kind == .array { return (kind, try Self.list(given)) }
    if kind == .string { return (kind, [given]) }
    return (
      given == "true" || given == "false" ? .bool : ExactDecimal(given) == nil ? .string : .number, [given]
    )
  }

  /// Parses `a,b` or `[a, "b,c"]`.
  private static func list(_ text: String) throws(Refusal) -> [String] {
    guard text.hasPrefix("[") else {
      let items = text.isEmpty ? [] : [text].splitAtCommas.map { String($0.drop { $0 == " " }) }
      guard items.contains("") else { return items }
      throw Refusal(.invalid, "the list \(text.quoted) has an empty value", hint: #"write a,b or ["a", ""]"#)
    }
    let bytes = Array(text.utf8)
    guard let list = (try? JSONParser.parse(bytes)) ?? (try? Document.read(bytes)), list.kind(0) == .array
    else {
      throw Refusal(.invalid, "invalid list \(text.quoted)", hint: #"write a,b or ["a", "b"]"#)
    }
    return list.children(of: 0).map { list.written($0.value) }
  }

  private static func uses(in text: ArraySlice<UInt8>) -> [(name: String, range: Range<Int>)] {
    Placeholders.find(in: text).filter { $0.name.hasPrefix(prefix) }
  }

  /// - Returns: the number of values that replace the node. A list within a list is replaced by its elements.
  @discardableResult mutating func copy(_ node: Int, isElement: Bool = false) throws(Refusal) -> Int {
    let kind = document.kind(node)
    if kind == .string { return try copyText(node, isElement: isElement) }
    let position = nodes.count
    nodes.append(document.nodes[node])
    guard kind == .array || kind == .object else { return 1 }
    var count = 0
    for (key, value) in document.children(of: node) where value != declared {
      if kind == .object {
        let (bytes, range) = document.text(key)
        guard Self.uses(in: bytes[range]).isEmpty else {
          throw document.refusal(
            .invalid,
            at: key,
            "a key can't contain a parameter",
            hint: "use it in a value"
          )
        }
        nodes.append(document.nodes[key])
      }
      count += try copy(value, isElement: kind == .array)
    }
    nodes[position].start = UInt32(count)
    nodes[position].length = UInt32(nodes.count)
    return 1
  }

  private mutating func copyText(_ node: Int, isElement: Bool) throws(Refusal) -> Int {
    let (bytes, range) = document.text(node)
    var text = [UInt8]()
    var next = range.lowerBound
    for use in Self.uses(in: bytes[range]) {
      let (kind, texts) = try useParameter(String(use.name.dropFirst(Self.prefix.count)), at: node)
      guard use.range == range else {
        text += bytes[next..<use.range.lowerBound]
        text += texts.joined(separator: " ").utf8
        next = use.range.upperBound
        continue
      }
      // A placeholder that is the whole value has the type of its parameter.
      if kind == .array, !isElement {
        var list = document.nodes[node]
        list.kind = .array
        list.start = UInt32(texts.count)
        list.length = UInt32(nodes.count + 1 + texts.count)
        nodes.append(list)
      }
      for text in texts { append(Array(text.utf8), kind == .array ? .string : kind, for: node) }
      return isElement ? texts.count : 1
    }
    if next == range.lowerBound {
      nodes.append(document.nodes[node])
    } else {
      append(text + bytes[next..<range.upperBound], .string, for: node)
    }
    return 1
  }

  private mutating func useParameter(_ name: String, at node: Int) throws(Refusal) -> Parameter {
    guard let parameter = parameters[name] else {
      let refusal = Self.unknown(name, among: parameters.keys.sorted())
      throw document.refusal(
        refusal.code,
        at: node,
        field: refusal.field,
        refusal.message,
        hint: refusal.hint
      )
    }
    used.insert(name)
    addedBytes += parameter.texts.reduce(0) { $0 + $1.utf8.count + MemoryLayout<Document.ParsedValue>.stride }
    guard addedBytes <= JobFileOptions.addedBytesMax else {
      throw document.refusal(
        .tooLarge,
        at: node,
        field: "params.\(name)",
        "the parameters make the job too large",
        hint: "pass large values in a file"
      )
    }
    return parameter
  }

  private mutating func append(_ text: [UInt8], _ kind: Document.ValueKind, for node: Int) {
    var value = document.nodes[node]
    value.kind = kind
    value.isDecoded = true
    value.isParameter = true
    value.start = UInt32(decoded.count)
    value.length = UInt32(text.count)
    nodes.append(value)
    decoded += text
  }
}
