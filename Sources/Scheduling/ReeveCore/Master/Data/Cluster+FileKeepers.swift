import ReeveModel

extension Cluster {
  /// The nodes for uploads and copies of checkpoints.
  ///
  /// Virtual nodes discard files. They count only if the cluster has no real node that could miss them.
  var fileKeepers: [NodeNumber] {
    let all = state.registry.nodes.indices.map { NodeNumber(UInt32($0) + 1) }.filter(state.registry.has)
    let real = all.filter {
      racks[state.registry[$0].rack].nodes[$0]?.attributes.contains(.virtualMark) != true
    }
    return (real.isEmpty && state.pools.table.isEmpty ? all : real).filter(mayKeepFiles)
  }

  /// Whether a node is up or may still report. A new leader hasn't heard from all nodes yet.
  ///
  /// A node that has handed its checkpoints over doesn't count, so that no attempt waits for its answer.
  func mayKeepFiles(_ node: NodeNumber) -> Bool {
    guard state.registry.has(node), !state.registry[node].isLostForGood else { return false }
    return racks[state.registry[node].rack].nodes[node]?.state != .lost
      && interruption(of: node) != .handedOver
  }
}
