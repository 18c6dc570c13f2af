import ReeveModel

// Nodes whose machine is taken away. Their agents stop the attempts by themselves, also without a master.
extension MasterCore {
  /// Takes interrupted nodes out of the registry when their machines are gone.
  mutating func forgetInterruptedNodes(at now: Now, into effects: inout [MasterEffect]) {
    guard !membership.interrupted.isEmpty else { return }
    for node in membership.interrupted.sorted() {
      if cluster.state.registry.has(node), cluster.isMachineGone(node) {
        unregister(node, at: now, into: &effects)
      }
      if !cluster.state.registry.has(node) { membership.interrupted.remove(node) }
    }
  }

  /// Explains why an interrupted task waits again.
  func interrupted(_ retryState: RetryState) -> String {
    let registry = cluster.state.registry
    let node = retryState.pastAttempts.last.map(\.node).flatMap {
      registry.has($0) || registry.wasRemoved($0) ? $0 : nil
    }
    let name = node.map { "its node \(registry[$0].name.quoted)" } ?? "its node"
    return "The task was requeued because \(name) was interrupted. This doesn't use up a retry."
  }
}

extension Cluster {
  /// The progress of a node's interruption, as its rack has last reported it. `nil`: there is none.
  func interruption(of node: NodeNumber) -> InterruptionStage? {
    racks[state.registry[node].rack].nodes[node]?.health.interruption
  }

  /// Whether an interrupted node has fallen silent, and no task may still wait for it.
  ///
  /// If it has handed everything over, there is no reason to wait until it is lost.
  fileprivate func isMachineGone(_ node: NodeNumber) -> Bool {
    let rack = racks[state.registry[node].rack]
    guard rack.isSynchronized else { return false }
    let hasLeft = rack.nodes[node]?.state == .suspect && interruption(of: node) == .handedOver
    // Attempts that are awaited on node 0 may be on any node of their rack.
    return (hasLeft || state.registry[node].isLostForGood)
      && !state.awaited.values.contains { $0 == node || $0 == NodeNumber(0) }
  }
}

extension Membership {
  /// Notes an interruption, or that a node is in service again.
  mutating func noteInterruption(of node: NodeStatus) {
    if node.health.interruption != nil {
      interrupted.insert(node.number)
    } else if node.state == .up, !interrupted.isEmpty {
      interrupted.remove(node.number)
    }
  }

  /// All interrupted nodes. Those of pools are also in the journal.
  func interruptedNodes(in state: ClusterState) -> Set<NodeNumber> {
    interrupted.union(state.pools.table.interruptedNodes.compactMap(state.registry.node(named:)))
  }
}
