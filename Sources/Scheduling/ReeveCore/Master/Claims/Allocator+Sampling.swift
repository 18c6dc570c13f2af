import ReeveModel

// Single tasks choose their claims and victims among a sample of the nodes, like Borg's relaxed randomization.
extension Allocator {
  /// The nodes of a set among which `count` are chosen. Samples go round the racks, so that each has few of them.
  mutating func sample(of nodes: NodeBitset, toChoose count: Int, _ cluster: Cluster) -> NodeBitset {
    var missingCount = settings.budgets.sampleSizeMin + 2 * min(count, cluster.nodes.rows.count)
    guard nodes.count > missingCount else { return nodes }
    if nodesByRack.count != cluster.nodes.rows.count {
      nodesByRack = cluster.nodes.racks.flatMap { $0.nodes }
    }
    var sample = NodeBitset()
    while missingCount > 0 {
      lastSampled = (lastSampled + 1) % nodesByRack.count
      guard nodes[nodesByRack[lastSampled]] else { continue }
      sample[nodesByRack[lastSampled]] = true
      missingCount -= 1
    }
    round.hasSampledNodes = true
    return sample
  }
}
