import ReeveModel

extension RackSession {
  /// Stores the status of a node. Its images stay, unless the status has new ones.
  mutating func note(_ status: NodeStatus) {
    var status = status
    if status.images == nil { status.images = nodes[status.number]?.images }
    nodes[status.number] = status
  }

  /// Forgets the images of all nodes, because a registration lists those that still exist.
  mutating func forgetImages() {
    for number in Array(nodes.keys) { nodes[number]?.images = nil }
  }
}
