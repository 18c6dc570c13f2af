import ReeveModel

// An overloaded allocator chooses claims among a sample of the nodes, like Borg's relaxed randomization.
extension Allocator {
  /// Samples share no timelines, so each of their nodes counts as this many outlooks.
  static let sampledOutlookPrice = 4

  /// Whether the last rounds were expensive. It is never true in a small cluster.
  @inline(__always) var isBusy: Bool { pacer.isBusy(at: round.now) }

  /// Whether this round, or the rounds before it, were too expensive to compare all nodes.
  @inline(__always) var isOverloaded: Bool {
    isHurried || isBusy || round.examinedAttemptCount > settings.budgets.thoroughAttemptsMax
  }

  /// The nodes of a set among which `count` are chosen. Samples go round the racks, so that each has few of them.
  mutating func sample(of nodes: NodeBitset, toChoose count: Int, _ cluster: Cluster) -> NodeBitset {
    guard isOverloaded else { return nodes }
    if nodesByRack.count != cluster.nodes.rows.count {
      nodesByRack = cluster.nodes.racks.flatMap { $0.nodes }
    }
    var (sample, missingCount) = (
      NodeBitset(), settings.budgets.sampleSizeMin + 2 * min(count, nodesByRack.count)
    )
    for _ in nodesByRack.indices where missingCount > 0 {
      lastSampled = lastSampled + 1 < nodesByRack.count ? lastSampled + 1 : 0
      let node = nodesByRack[lastSampled]
      if nodes[node] { (sample[node], missingCount) = (true, missingCount - 1) }
    }
    if sample.count < nodes.count { round.hasSampledNodes = true }
    return sample
  }
}
