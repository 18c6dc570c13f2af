/// The state of a drained node, which gets no new tasks.
package struct Drain: Hashable, Sendable {
  /// When tasks that still run on the node are stopped and requeued. `nil`: never.
  package var endsAt: WallTime?

  package init(endsAt: WallTime? = nil) { self.endsAt = endsAt }
}

/// Tells a rack that a node is drained, or in service again.
package struct ServiceChange: Hashable, Sendable {
  package var node: NodeNumber
  package var isDrained: Bool

  package init(node: NodeNumber, isDrained: Bool) {
    self.node = node
    self.isDrained = isDrained
  }
}
