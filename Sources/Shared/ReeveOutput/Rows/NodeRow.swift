package import ReeveModel

/// A node in `reeve nodes`.
package struct NodeRow: Row {
  package let node: NodeView

  package init(_ node: NodeView) { self.node = node }

  package var selector: String { node.status.name }
  package var state: String {
    guard node.status.state == .up else { return node.status.state.rawValue }
    if node.status.health.interruption != nil { return "interrupted" }
    if node.drain != nil { return node.status.running > 0 ? "draining" : "drained" }
    if !node.status.health.isWell { return "unhealthy" }
    return node.status.doubt.isEmpty ? "up" : "failing"
  }
  /// Why the node is lost, gets no tasks, or gets only one at a time.
  package var problem: String {
    node.status.health.isWell || node.status.state == .lost ? node.status.doubt : node.status.health.problem
  }
  package static var stateColumn: Int { 2 }

  package var fields: [Field] {
    [
      Field("name", .text(node.status.name)),
      Field("rack", .word(node.rack)),
      Field("state", .text(state)),
      Field("drained", .flag(node.drain != nil)),
      Field("drainEnds", .time(node.drain?.endsAt ?? .none)),
      Field("running", .integer(node.status.running)),
    ] + CapacityFields.fields(total: node.status.total, free: node.status.free) + [
      Field("resources", .counts(node.status.units)),
      Field("resourcesFree", .object(freeUnits)),
      Field("attributes", .variables(node.status.attributes.joinedByName)),
      Field("address", .word(node.status.address)),
      Field("problem", .word(problem)),
    ] + use + data
  }

  private var freeUnits: [Field] {
    node.status.unitsFree.map { Field($0.name, .thousandths(node.status.freeMillis(of: $0.name))) }
  }

  private var use: [Field] {
    let use = node.status.use
    func field(_ name: String, _ value: (NodeUse) -> Value) -> Field { Field(name, use.map(value) ?? .null) }
    return [
      field("cpusUsed") { .thousandths($0.cpuMillis) },
      field("memoryUsed") { .integer($0.memory) },
      field("diskAvailable") { .integer($0.diskFree) },
      field("load") { .thousandths($0.load) },
      field("cpuPressure") { .thousandths($0.pressure.cpu) },
      field("memoryPressure") { .thousandths($0.pressure.memory) },
      field("ioPressure") { .thousandths($0.pressure.io) },
      field("bytesReceived") { .integer($0.received) },
      field("bytesSent") { .integer($0.sent) },
    ]
  }

  private var data: [Field] {
    let data = node.status.data
    return [
      ("dataFiles", data.files), ("dataBytes", data.bytes), ("dataCached", data.cachedBytes),
      ("dataLocal", data.localBytes), ("dataFetched", data.fetchedBytes), ("dataServed", data.servedBytes),
    ].map { Field($0.0, .integer(Int($0.1))) }
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("NODE"), Table.Column("RACK"), Table.Column("STATE"),
      Table.Column("RUNNING", isNumber: true),
    ]
      + CapacityFields.columns + [Table.Column("PROBLEM")]
  }

  package static var wideColumns: [Table.Column] {
    [
      Table.Column("CPUS USED", isNumber: true), Table.Column("MEMORY USED", isNumber: true),
      Table.Column("RESOURCES"), Table.Column("ATTRIBUTES"), Table.Column("ADDRESS"),
    ]
  }

  package func cells(at now: WallTime) -> [String] {
    [node.status.name, Cell.word(node.rack), state, "\(node.status.running)"]
      + CapacityFields.cells(total: node.status.total, free: node.status.free)
      + [Cell.word(problem)]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      node.status.use.map { Amounts.cpus($0.cpuMillis) } ?? "-",
      node.status.use.map { Amounts.size($0.memory) } ?? "-",
      Cell.words(node.status.units.map { "\(freeOfTotal($0)) \($0.name)" }),
      Cell.words(node.status.attributes.map { "\($0.name)=\($0.value)" }), Cell.word(node.status.address),
    ]
  }

  package static var optionalColumn: String { "GPUS FREE" }
  package var optionalCell: String { node.status.units[CustomResourceAmount.gpuName].map(freeOfTotal) ?? "" }

  private func freeOfTotal(_ unit: CustomResourceAmount) -> String {
    "\(Quantity.text(unitMillis: node.status.freeMillis(of: unit.name)))/\(unit.count)"
  }
}

/// A rack in `reeve racks`.
package struct RackRow: Row {
  package let rack: RackView

  package init(_ rack: RackView) { self.rack = rack }

  package var selector: String { rack.name }
  package var state: String { rack.state.rawValue }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    [
      Field("name", .text(rack.name)),
      Field("state", .text(state)),
      Field("nodes", .integer(rack.nodes)),
      Field("assigned", .integer(rack.assigned)),
    ] + CapacityFields.fields(total: rack.total, free: rack.free) + [
      Field("generation", .text(rack.generation.description)),
      Field("address", .word(rack.address)),
    ]
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("RACK"), Table.Column("STATE"), Table.Column("NODES", isNumber: true),
      Table.Column("ASSIGNED", isNumber: true),
    ] + CapacityFields.columns
  }

  package static var wideColumns: [Table.Column] { [Table.Column("GENERATION"), Table.Column("ADDRESS")] }

  package func cells(at now: WallTime) -> [String] {
    [rack.name, state, "\(rack.nodes)", "\(rack.assigned)"]
      + CapacityFields.cells(total: rack.total, free: rack.free)
  }

  package func wideCells(at now: WallTime) -> [String] {
    [rack.generation.description, Cell.word(rack.address)]
  }
}

/// Total and free resources of a node or rack.
enum CapacityFields {
  static func fields(total: Resources, free: Resources) -> [Field] {
    [
      Field("cpus", .thousandths(total.cpuMillis)),
      Field("memory", .integer(total.memory)),
      Field("disk", .integer(total.disk)),
      Field("cpusFree", .thousandths(free.cpuMillis)),
      Field("memoryFree", .integer(free.memory)),
      Field("diskFree", .integer(free.disk)),
    ]
  }

  static var columns: [Table.Column] {
    ["CPUS FREE", "MEMORY FREE", "DISK FREE"].map { Table.Column($0, isNumber: true) }
  }

  static func cells(total: Resources, free: Resources) -> [String] {
    [
      "\(Amounts.cpus(free.cpuMillis))/\(Amounts.cpus(total.cpuMillis))",
      Amounts.size(free.memory, of: total.memory), Amounts.size(free.disk, of: total.disk),
    ]
  }
}
