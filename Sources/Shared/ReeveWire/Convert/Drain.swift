package import ReeveModel

extension Reeve_V1_Drain {
  package init(_ drain: Drain) {
    self.init()
    endsMicros = drain.endsAt?.microseconds ?? 0
  }
}

extension Drain {
  package init(wire: Reeve_V1_Drain) throws(WireError) {
    self.init(endsAt: wire.endsMicros == 0 ? nil : try WallTime("ends_micros", wire: wire.endsMicros))
  }
}

extension Reeve_V1_ServiceChange {
  package init(_ change: ServiceChange) {
    self.init()
    node = change.node.rawValue
    drained = change.isDrained
  }
}

extension ServiceChange {
  package init(wire: Reeve_V1_ServiceChange) {
    self.init(node: NodeNumber(wire.node), isDrained: wire.drained)
  }
}
