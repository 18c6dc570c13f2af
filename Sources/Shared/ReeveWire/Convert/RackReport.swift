package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_RackReport {
  /// Encodes a report without its empty parts, because most reports have only one.
  package init(_ report: RackReport) {
    self.init()
    countedIn = report.countedIn
    if !report.waiting.isEmpty { waiting = Reeve_V1_AttemptColumns(report.waiting) }
    if !report.started.isEmpty { running = Reeve_V1_StartColumns(report.started) }
    if !report.ends.isEmpty { ends = Reeve_V1_EndColumns(report.ends) }
    if !report.returned.isEmpty { returned = Reeve_V1_AttemptColumns(report.returned) }
    if !report.lost.isEmpty { lost = Reeve_V1_LostColumns(report.lost) }
    if let offered = report.offer { offer = Reeve_V1_RackOffer(offered) }
    nodes = report.nodes.map { Reeve_V1_NodeState($0) }
    if !report.held.isEmpty { held = Reeve_V1_HeldColumns(report.held) }
    unheld = report.unheld.map(\.rawValue)
    if !report.preempted.isEmpty { preempted = Reeve_V1_PreemptionColumns(report.preempted) }
    if !report.data.isEmpty { data = Reeve_V1_DataExchange(report.data) }
  }
}

extension RackReport {
  package init(wire: Reeve_V1_RackReport) throws(WireError) {
    self.init()
    countedIn = try check("counted_in", number: wire.countedIn)
    waiting = try [TaskAttempt]("waiting", wire: wire.waiting)
    started = try [TaskStart]("running", wire: wire.running)
    ends = try [TaskEnd]("ends", wire: wire.ends)
    returned = try [TaskAttempt]("returned", wire: wire.returned)
    lost = try [LostAttempt]("lost", wire: wire.lost)
    if wire.hasOffer {
      offer = try part("offer") { () throws(WireError) in try RackOffer(wire: wire.offer) }
    }
    nodes = try parts("nodes", wire.nodes, NodeStatus.init(wire:))
    held = try [GrantedReservation]("held", wire: wire.held)
    unheld = try wire.unheld.map { id throws(WireError) in ReservationID(try check("unheld", number: id)) }
    preempted = try [PreemptedAttempt]("preempted", wire: wire.preempted)
    if wire.hasData { data = try DataExchange("data", wire: wire.data) }
  }

  package init(_ field: String, wire: Reeve_V1_RackReport) throws(WireError) {
    self = try part(field) { () throws(WireError) in try RackReport(wire: wire) }
  }
}

extension Reeve_V1_RackOffer {
  package init(_ offer: RackOffer) {
    self.init()
    total = Reeve_V1_Resources(offer.total)
    free = Reeve_V1_Resources(offer.free)
    fits = offer.fits.map { Reeve_V1_ShapeFit($0) }
    largest = offer.largest.map { Reeve_V1_Resources($0) }
    fillsWithinMicros = offer.fillsWithin.microseconds
    uses = offer.uses.map { Reeve_V1_PriorityUse($0) }
    loads = offer.loads.map { loads in
      var wire = Reeve_V1_ShapeLoads()
      (wire.shape, wire.thousandths) = (loads.shape.rawValue, loads.thousandths.map(UInt32.init(clamping:)))
      return wire
    }
  }
}

extension RackOffer {
  package init(wire: Reeve_V1_RackOffer) throws(WireError) {
    self.init(
      total: try Resources("total", wire: wire.total, in: Limits.amounts),
      free: try Resources("free", wire: wire.free, in: Limits.freeAmounts),
      fits: wire.fits.map { ShapeFit(wire: $0) },
      largest: try parts("largest", wire.largest) { one throws(WireError) in
        try Resources(wire: one, in: Limits.nodeAmounts)
      },
      fillsWithin: try TimeSpan("fills_within_micros", wire: wire.fillsWithinMicros),
      uses: try parts("uses", wire.uses, PriorityUse.init(wire:))
    )
    loads = wire.loads.map { loads in
      ShapeLoads(shape: ShapeNumber(loads.shape), thousandths: loads.thousandths.map { Int($0) })
    }
  }
}

extension Reeve_V1_ShapeFit {
  /// Limits the counts to 32 bits. A shape without resources fits any number of times.
  package init(_ fit: RackOffer.ShapeFit) {
    self.init()
    shape = fit.shape.rawValue
    fits = UInt32(clamping: fit.fits)
    fills = UInt32(clamping: fit.fills)
    waiting = UInt32(clamping: fit.waiting)
    mayFit = fit.mayFit
  }
}

extension RackOffer.ShapeFit {
  package init(wire: Reeve_V1_ShapeFit) {
    self.init(
      shape: ShapeNumber(wire.shape),
      fits: Int(wire.fits),
      fills: Int(wire.fills),
      waiting: Int(wire.waiting),
      mayFit: wire.mayFit
    )
  }
}

extension Reeve_V1_NodeState {
  package init(_ status: NodeStatus) {
    self.init()
    number = status.number.rawValue
    name = status.name
    state = status.state.rawValue
    total = Reeve_V1_Resources(status.total)
    free = Reeve_V1_Resources(status.free)
    running = UInt32(clamping: status.running)
    address = status.address
    attributes = status.attributes.map { Reeve_V1_Variable($0) }
    if status.data != DataFigures() { data = Reeve_V1_DataFigures(status.data) }
    if let changed = status.images { images = Reeve_V1_NodeImages(changed) }
    if let found = status.use { use = Reeve_V1_NodeUse(found) }
    (problem, interruption) = status.health.wire
    doubt = status.doubt
    awaitingDriver = status.awaitingDriver.map(\.rawValue)
    units = status.units.map { Reeve_V1_Units($0) }
    unitsFree = status.unitsFree.map { Reeve_V1_Units($0) }
  }
}

extension NodeStatus {
  package init(wire: Reeve_V1_NodeState) throws(WireError) {
    self.init(
      number: NodeNumber(wire.number),
      name: wire.name,
      state: try Liveness(wire: wire.state),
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
    awaitingDriver = wire.awaitingDriver.map { AttemptID($0) }
    if wire.hasData { data = try DataFigures("data", wire: wire.data) }
    if wire.hasImages { images = try [NodeImage]("images", wire: wire.images) }
    if wire.hasUse { use = NodeUse(wire: wire.use) }
  }
}
