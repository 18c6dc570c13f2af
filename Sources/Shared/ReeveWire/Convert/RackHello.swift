package import ReeveModel

extension Reeve_V1_RackHello {
  /// Encodes the first message of a rack scheduler. The caller must set the cluster.
  package init(_ hello: RackHello) {
    self.init()
    rack = hello.rack
    claim = UInt32(hello.claim.rawValue)
    address = hello.address
    version = hello.version
    incarnation = hello.incarnation
  }
}

extension RackHello {
  package init(wire: Reeve_V1_RackHello) throws(WireError) {
    guard let claim = UInt8(exactly: wire.claim).flatMap(Claim.init(rawValue:)) else {
      throw WireError("claim", "unknown value \(wire.claim)")
    }
    guard claim == .standby ? wire.rack.isEmpty : TaskName.isValid(wire.rack) else {
      throw WireError("rack", "invalid rack name \(wire.rack.quoted) for the claim \"\(claim)\"")
    }
    self.init(rack: wire.rack, claim: claim, address: wire.address, incarnation: wire.incarnation)
    version = ReleaseVersion(wire.version)?.description ?? ""
  }
}

extension Reeve_V1_RackAssignment {
  /// Encodes the master's answer. The caller must set the cluster.
  package init(_ assignment: RackAssignment) {
    self.init()
    rack = assignment.rack.rawValue
    name = assignment.name
    term = assignment.term.rawValue
    generation = Reeve_V1_Generation(assignment.generation)
    roster = assignment.nodes.map { Reeve_V1_RosterNode($0) }
    removed = assignment.removed.map(\.rawValue)
    services = assignment.services.map { Reeve_V1_ServiceChange($0) }
    placement = (assignment.placement as PlacementRule?).number
    nodeTimeoutMicros = assignment.nodeTimeout.microseconds
  }
}

extension RackAssignment {
  package init(wire: Reeve_V1_RackAssignment) throws(WireError) {
    self.init(
      rack: RackNumber(wire.rack),
      name: wire.name,
      term: try Term("term", wire: wire.term),
      generation: try Generation("generation", wire: wire.generation),
      nodes: try parts("roster", wire.roster, RegisteredNode.init(wire:)),
      services: try parts("services", wire.services, ServiceChange.init(wire:)),
      placement: try PlacementRule.numbered("placement", wire.placement) ?? .pack,
      nodeTimeout: try TimeSpan.limit("node_timeout_micros", wire: wire.nodeTimeoutMicros)
        ?? Limits.defaultNodeTimeout,
      removed: wire.removed.map { NodeNumber($0) }
    )
  }
}

extension Reeve_V1_RosterNode {
  package init(_ node: RegisteredNode) {
    self.init()
    number = node.number.rawValue
    name = node.name
    if node.lowestGeneration != .none { since = Reeve_V1_Generation(node.lowestGeneration) }
  }
}

extension RegisteredNode {
  package init(wire: Reeve_V1_RosterNode) throws(WireError) {
    self.init(
      number: NodeNumber(wire.number),
      name: wire.name,
      lowestGeneration: wire.hasSince ? try Generation("since", wire: wire.since) : .none
    )
  }
}
