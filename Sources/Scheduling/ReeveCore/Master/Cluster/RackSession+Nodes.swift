import ReeveModel

extension RackSession {
  /// Stores the status of a node. Its images stay, unless the status has new ones.
  mutating func recordStatus(_ status: NodeStatus) {
    var status = status
    if status.images == nil { status.images = nodes[status.number]?.images }
    remove(status.number)
    nodes[status.number] = status
    for attempt in status.awaitingDriver { awaitingDriver[attempt] = status.number }
  }

  mutating func remove(_ node: NodeNumber) {
    for attempt in nodes.removeValue(forKey: node)?.awaitingDriver ?? [] where awaitingDriver[attempt] == node
    {
      awaitingDriver[attempt] = nil
    }
  }

  /// Forgets the images of all nodes, because a registration lists those that still exist.
  mutating func forgetImages() {
    for number in Array(nodes.keys) { nodes[number]?.images = nil }
  }
}
