/// The values of a YAML file that aliases can repeat.
struct YAMLAnchors {
  /// The values that a file may have after its aliases are expanded. A few lines could otherwise fill the memory.
  static let nodesMax = 100_000

  private var firstNodes: [String: Int] = [:]

  /// Names the value that starts at `node`. `nil`: it has no anchor.
  mutating func define(_ name: String?, at node: Int) {
    if let name { firstNodes[name] = node }
  }

  /// Returns a copy of a value, for the end of `nodes`. `nil`: no complete value has this name.
  func copy(of name: String, in nodes: [Document.ParsedValue]) -> [Document.ParsedValue]? {
    guard let first = firstNodes[name] else { return nil }
    let end = nodes[first].isContainer ? Int(nodes[first].length) : first + 1
    // A container gets its length when it ends.
    guard end > first else { return nil }
    return nodes[first..<end].map { node in
      var node = node
      if node.isContainer { node.length += UInt32(nodes.count - first) }
      return node
    }
  }
}

extension Document.ParsedValue {
  var isContainer: Bool { kind == .array || kind == .object }
}
