import ReeveModel

// Rule by which racks choose nodes.
extension MasterCore {
  /// Sets the placement rule.
  /// - Returns: The number of queued tasks. 0: the rule was already set.
  mutating func set(_ rule: PlacementRule, at now: Now, into effects: inout [MasterEffect]) -> Int {
    var policy = cluster.state.policy
    policy.placement = rule
    return set(policy, at: now, into: &effects)
  }

  /// Sends the rule to all racks, with their next commands.
  mutating func sendPlacement() {
    for rack in cluster.state.registry.rackList {
      cluster.racks.set(cluster.state.policy.placement, on: rack)
    }
  }
}
