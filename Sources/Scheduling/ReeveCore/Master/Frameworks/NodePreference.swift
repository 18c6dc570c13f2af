import ReeveModel

/// Orders the nodes for a demand: the least declined first, then preferred racks, then the most input bytes.
///
/// Nodes are indices in `OfferedNodes`.
struct NodePreference: Sendable {
  var racks: [RackNumber] = []
  /// The input bytes of each node, as a share of those of the best one. `nil`: not located yet.
  ///
  /// A preferred node counts as if it had all inputs.
  var inputShares: [Int: Double]?
  /// The number of declines since the last accept there. An offer without a node counts for its rack.
  var nodeDeclines: [Int: Int] = [:]
  var rackDeclines: [RackNumber: Int] = [:]

  /// Further declines don't count, so that the penalty stays below that of a claimed node.
  private static let declinesMax = 900

  var isEmpty: Bool { racks.isEmpty && inputShares == nil && nodeDeclines.isEmpty && rackDeclines.isEmpty }

  /// Replaces the score of a node. The original one is below 20,000, and only decides between equal nodes.
  func score(of node: ScoredNode, in rack: RackNumber) -> Double {
    let declines = min(
      Self.declinesMax,
      nodeDeclines[node.index, default: 0] + rackDeclines[rack, default: 0]
    )
    let bonus = (racks.contains(rack) ? 500 : 0) + 400 * (inputShares?[node.index] ?? 0)
    return 1_000 * Double(declines) - bonus + node.score / 20_000
  }
}
