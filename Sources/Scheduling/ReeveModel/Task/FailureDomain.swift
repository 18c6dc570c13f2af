/// The level at which tasks with anti-affinity are separated, because it can fail as a whole.
package enum FailureDomain: UInt8, Sendable, CaseIterable {
  case node, rack

  /// The name in files and options.
  package var word: String { "\(self)" }

  package init?(word: String) {
    guard let domain = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = domain
  }
}
