/// How a rack scheduler uses the locations of data.
package enum LocalityPolicy: String, Sendable, CaseIterable {
  /// Prefers the node with most of the input, and waits for it for a short time.
  case prefer
  /// Ignores data and packs nodes.
  case blind
  /// Chooses a random node with enough resources. This is the baseline for measurements.
  case random
}
