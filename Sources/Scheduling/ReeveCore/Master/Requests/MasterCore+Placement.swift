import ReeveModel

// Rule by which racks choose nodes.
extension MasterCore {
  /// Sends the rule to all racks, with their next commands.
  mutating func sendPlacement() {
    for rack in cluster.state.registry.rackList {
      cluster.racks.set(cluster.state.policy.placement, on: rack)
    }
  }
}
