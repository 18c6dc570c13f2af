/// How a rack chooses among the nodes that fit a task.
package enum PlacementRule: UInt8, Sendable, CaseIterable {
  /// The node with the fewest resources left over. This keeps large blocks free.
  case pack
  /// The least loaded node.
  case spread

  /// The name in files and options.
  package var word: String { "\(self)" }

  /// All names, for a message.
  package static var words: String { allCases.map(\.word).joined(separator: ", ") }

  package init?(word: String) {
    guard let rule = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = rule
  }
}
