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
    if !report.grantedReservations.isEmpty { granted = Reeve_V1_GrantedColumns(report.grantedReservations) }
    lostReservations = report.lostReservations.map(\.rawValue)
    if !report.preempted.isEmpty { preempted = Reeve_V1_PreemptionColumns(report.preempted) }
    if !report.data.isEmpty { data = Reeve_V1_DataExchange(report.data) }
  }
}

extension RackReport {
  package init(wire: Reeve_V1_RackReport) throws(WireError) {
    self.init()
    countedIn = try check("counted_in", number: wire.countedIn)
    if wire.hasWaiting { waiting = try [TaskAttempt]("waiting", wire: wire.waiting) }
    if wire.hasRunning { started = try [TaskStart]("running", wire: wire.running) }
    if wire.hasEnds { ends = try [TaskEnd]("ends", wire: wire.ends) }
    if wire.hasReturned { returned = try [TaskAttempt]("returned", wire: wire.returned) }
    if wire.hasLost { lost = try [LostAttempt]("lost", wire: wire.lost) }
    if wire.hasOffer {
      offer = try part("offer") { () throws(WireError) in try RackOffer(wire: wire.offer) }
    }
    nodes = try parts("nodes", wire.nodes, NodeStatus.init(wire:))
    if wire.hasGranted { grantedReservations = try [GrantedReservation]("granted", wire: wire.granted) }
    lostReservations = try wire.lostReservations.map { id throws(WireError) in
      ReservationID(try check("lost_reservations", number: id))
    }
    if wire.hasPreempted { preempted = try [PreemptedAttempt]("preempted", wire: wire.preempted) }
    if wire.hasData { data = try DataExchange("data", wire: wire.data) }
  }

  package init(_ field: String, wire: Reeve_V1_RackReport) throws(WireError) {
    self = try part(field) { () throws(WireError) in try RackReport(wire: wire) }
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
    version = status.version
    attributes = status.attributes.map { Reeve_V1_Variable($0) }
    if status.data != DataFigures() { data = Reeve_V1_DataFigures(status.data) }
    if let newImages = status.images { images = Reeve_V1_NodeImages(newImages) }
    if let nodeUsage = status.usage { use = Reeve_V1_NodeUse(nodeUsage) }
    if status.health != .healthy { health = Reeve_V1_NodeHealth(status.health) }
    failedTasks = status.failedTasks.map(\.rawValue)
    doubt = status.trialReason
    incarnation = status.incarnation
    if let generation = status.foreignGeneration { foreignGeneration = Reeve_V1_Generation(generation) }
    waits = status.waits.map { Reeve_V1_AttemptWait($0) }
    if let nodeWrites = status.writes { writes = Reeve_V1_NodeWrites(nodeWrites) }
    units = status.units.map { Reeve_V1_Units($0) }
    unitsFree = status.unitsFree.map { Reeve_V1_Units($0) }
    silentSinceMicros = status.silentSince.microseconds
    gpuRemainders = status.gpuRemainders.map { UInt32(clamping: $0) }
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
      health: try NodeHealth(wire: wire.health),
      trialReason: wire.doubt,
      units: try parts("units", wire.units, CustomResourceAmount.init(wire:)),
      unitsFree: try parts("units_free", wire.unitsFree, CustomResourceAmount.init(wire:))
    )
    version = wire.version
    silentSince = WallTime(microseconds: wire.silentSinceMicros)
    failedTasks = wire.failedTasks.map { TaskNumber($0) }
    gpuRemainders = wire.gpuRemainders.map { Int64($0) }
    incarnation = wire.incarnation
    waits = wire.waits.compactMap { AttemptWait(wire: $0) }
    if wire.hasForeignGeneration {
      foreignGeneration = try Generation("foreign_generation", wire: wire.foreignGeneration)
    }
    if wire.hasWrites { writes = try NodeWrites("writes", wire: wire.writes) }
    if wire.hasData { data = try DataFigures("data", wire: wire.data) }
    if wire.hasImages { images = try [NodeImage]("images", wire: wire.images) }
    if wire.hasUse { usage = NodeUse(wire: wire.use) }
  }
}

extension NodeStatus.Liveness {
  fileprivate init(wire word: String) throws(WireError) {
    guard let state = Self(rawValue: word) else {
      throw WireError("state", "unknown node state \"\(word)\"")
    }
    self = state
  }
}
