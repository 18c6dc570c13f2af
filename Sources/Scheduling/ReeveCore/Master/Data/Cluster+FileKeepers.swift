import ReeveModel

extension Cluster {
  /// The nodes for uploads and copies of checkpoints.
  var fileKeepers: [NodeNumber] {
    state.registry.nodes.indices.map { NodeNumber(UInt32($0) + 1) }.filter(mayKeepFiles)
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
