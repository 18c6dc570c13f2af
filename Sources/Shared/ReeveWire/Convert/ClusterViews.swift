package import ReeveModel

extension Reeve_V1_NodeView {
  package init(_ node: NodeView) {
    self.init()
    number = node.status.number.rawValue
    name = node.status.name
    rack = node.rack
    state = node.status.state.rawValue
    total = Reeve_V1_Resources(node.status.total)
    free = Reeve_V1_Resources(node.status.free)
    running = UInt32(clamping: node.status.running)
    address = node.status.address
    attributes = node.status.attributes.map { Reeve_V1_Variable($0) }
    (problem, interruption) = node.status.health.wire
    doubt = node.status.doubt
    units = node.status.units.map { Reeve_V1_Units($0) }
    unitsFree = node.status.unitsFree.map { Reeve_V1_Units($0) }
    gpuRemainders = node.status.gpuRemainders.map { UInt32(clamping: $0) }
    if let drain = node.drain { self.drain = Reeve_V1_Drain(drain) }
    if node.status.data != DataFigures() { data = Reeve_V1_DataFigures(node.status.data) }
    if let all = node.status.images { images = Reeve_V1_NodeImages(all) }
    if let found = node.status.use { use = Reeve_V1_NodeUse(found) }
  }
}

extension NodeView {
  package init(wire: Reeve_V1_NodeView) throws(WireError) {
    var status = NodeStatus(
      number: NodeNumber(wire.number),
      name: wire.name,
      state: try NodeStatus.Liveness(wire: wire.state),
      total: try Resources("total", wire: wire.total, in: Limits.nodeAmounts),
      free: try Resources("free", wire: wire.free, in: Limits.nodeFreeAmounts),
      running: Int(wire.running),
      address: wire.address,
      attributes: wire.attributes.map { TaskTemplate.Variable(wire: $0) },
      health: try NodeHealth(wire: (wire.problem, wire.interruption)),
      doubt: wire.doubt,
      units: try parts("units", wire.units, CustomResourceAmount.init(wire:)),
      unitsFree: try parts("units_free", wire.unitsFree, CustomResourceAmount.init(wire:))
    )
    status.gpuRemainders = wire.gpuRemainders.map { Int64($0) }
    if wire.hasData { status.data = try DataFigures("data", wire: wire.data) }
    if wire.hasImages { status.images = try [NodeImage]("images", wire: wire.images) }
    if wire.hasUse { status.use = NodeUse(wire: wire.use) }
    let drain =
      wire.hasDrain ? try part("drain") { () throws(WireError) in try Drain(wire: wire.drain) } : nil
    self.init(status: status, rack: wire.rack, drain: drain)
  }
}

extension Reeve_V1_RackView {
  package init(_ rack: RackView) {
    self.init()
    number = rack.number.rawValue
    name = rack.name
    state = rack.state.rawValue
    address = rack.address
    nodes = UInt32(clamping: rack.nodes)
    total = Reeve_V1_Resources(rack.total)
    free = Reeve_V1_Resources(rack.free)
    assigned = UInt64(clamping: rack.assigned)
    generation = rack.generation.description
  }
}

extension RackView {
  package init(wire: Reeve_V1_RackView) throws(WireError) {
    self.init(
      number: RackNumber(wire.number),
      name: wire.name,
      state: try Connectivity(wire: wire.state),
      address: wire.address,
      nodes: Int(wire.nodes),
      total: try Resources("total", wire: wire.total, in: Limits.amounts),
      free: try Resources("free", wire: wire.free, in: Limits.freeAmounts),
      assigned: try check("assigned", count: wire.assigned),
      generation: try Generation("generation", text: wire.generation)
    )
  }
}
