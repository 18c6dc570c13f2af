import ReeveModel
import ReeveRuntime

// Chooses the nodes that keep copies of the files of others.
extension [NodeView] {
  /// The number of keepers that a node gets besides its partners, in case the first ones refuse.
  private static let newKeepersMax = 3

  /// The nodes that can keep files of this size, the best first.
  ///
  /// A keeper needs twice the space, so that the files don't fill its disk. `disks` are those of the real nodes.
  func keepers(ofBytes bytes: Int64, on disks: Set<UInt64>) -> [NodeStatus] {
    func rank(_ node: NodeView) -> (Int, Int64) { (node.drain == nil ? 1 : 0, node.status.diskFree) }
    let suitable = filter { $0.canKeepFiles(among: disks) && bytes <= $0.status.diskFree / 2 }
    return suitable.sorted { rank($0) > rank($1) }.map(\.status)
  }

  /// The keepers of a node's new results, the best first. Nodes that are equally good stay in their order.
  ///
  /// The best one is in service, in another rack and on another machine. Among these, the node's `partners` come
  /// first, so that its copies are on few nodes.
  func keepers(for source: NodeView, partners: Set<UInt64>, on disks: Set<UInt64>) -> [NodeStatus] {
    let sourceHost = source.status.host
    let suitable = filter { $0.status.name != source.status.name && $0.canKeepFiles(among: disks) }
    let byDrawbacks = Dictionary(grouping: suitable) { node in
      let isNew = !partners.contains(node.status.incarnation)
      let drawbacks = [node.drain != nil, node.rack == source.rack, node.status.host == sourceHost, isNew]
      return drawbacks.reduce(0) { 2 * $0 + ($1 ? 1 : 0) }
    }
    let ranked = byDrawbacks.sorted { $0.key < $1.key }.flatMap(\.value).map(\.status)
    let newKeepers = ranked.filter { !partners.contains($0.incarnation) }.prefix(Self.newKeepersMax)
    let chosenDisks = partners.union(newKeepers.map(\.incarnation))
    return ranked.filter { chosenDisks.contains($0.incarnation) }
  }
}

extension NodeView {
  /// Machines of pools don't count, because they stop when they are idle.
  fileprivate func canKeepFiles(among disks: Set<UInt64>) -> Bool {
    status.state == .up && status.health.isHealthy && disks.contains(status.incarnation)
      && !status.attributes.contains { $0.name == MachinePool.attribute }
  }
}

extension NodeStatus {
  fileprivate var diskFree: Int64 { usage?.diskFree ?? .max }
  fileprivate var host: String? { (try? NodeAddress(parsing: address))?.direct.host }
}
