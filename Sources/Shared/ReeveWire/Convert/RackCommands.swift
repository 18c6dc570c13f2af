package import ReeveModel

extension Reeve_V1_RackOrders {
  package init(_ commands: RackCommands) {
    self.init()
    batch = commands.batch
    dropsTemplates = commands.dropsTemplates
    droppedShapes = commands.droppedShapes.map { $0.rawValue }
    if !commands.launches.isNothing { launches = Reeve_V1_LaunchColumns(commands.launches) }
    if !commands.kills.isEmpty { kills = Reeve_V1_KillColumns(commands.kills) }
    acknowledged = commands.acknowledged.map { $0.rawValue }
    recalls = commands.recalls.map { Reeve_V1_Recall($0) }
    shapes = commands.shapes.map { Reeve_V1_Shape($0) }
    if let nodes = commands.closedNodes { closed.nodes = nodes.map(\.rawValue) }
    if !commands.suggestions.isEmpty { suggestions = Reeve_V1_SuggestionColumns(commands.suggestions) }
    reservations = commands.reservations.map { Reeve_V1_ReservationRequest($0) }
    if !commands.reservationUses.isEmpty { uses = Reeve_V1_ReservationUses(commands.reservationUses) }
    releases = commands.releases.map(\.rawValue)
    if !commands.attemptFacts.isEmpty { known = Reeve_V1_KnownAttempts(commands.attemptFacts) }
    services = commands.services.map { Reeve_V1_ServiceChange($0) }
    arrivals = commands.arrivals.map { Reeve_V1_RosterNode($0) }
    departures = commands.departures.map(\.rawValue)
    removals = commands.removals.map(\.rawValue)
    recordedPowerCuts = commands.recordedPowerCuts.map { powerCut in
      var wire = Reeve_V1_RecordedPowerCut()
      wire.node = powerCut.node.rawValue
      wire.epoch = powerCut.epoch.rawValue
      return wire
    }
    placement = commands.placement.number
    if let promises = commands.promisedMemory { promisedMemory.promises = promises.map { .init($0) } }
    signals = commands.signals.map { Reeve_V1_AttemptSignal($0) }
    if !commands.messages.isEmpty { messages = Reeve_V1_MessageColumns(commands.messages) }
    if !commands.data.isEmpty { data = Reeve_V1_DataExchange(commands.data) }
  }
}

extension RackCommands {
  package init(wire: Reeve_V1_RackOrders) throws(WireError) {
    self.init()
    batch = try check("batch", number: wire.batch)
    dropsTemplates = wire.dropsTemplates
    droppedShapes = wire.droppedShapes.map { ShapeNumber($0) }
    if wire.hasLaunches { launches = try LaunchBatch("launches", wire: wire.launches) }
    if wire.hasKills { kills = try [KillCommand]("kills", wire: wire.kills) }
    acknowledged = wire.acknowledged.map { AttemptID($0) }
    recalls = wire.recalls.map { Recall(wire: $0) }
    reservations = try parts("reservations", wire.reservations, ReservationRequest.init(wire:))
    if wire.hasUses { reservationUses = try [ReservationUse]("uses", wire: wire.uses) }
    releases = try wire.releases.map { id throws(WireError) in
      ReservationID(try check("releases", number: id))
    }
    if wire.hasKnown { attemptFacts = try [AttemptFacts]("known", wire: wire.known) }
    services = try parts("services", wire.services, ServiceChange.init(wire:))
    arrivals = try parts("arrivals", wire.arrivals, RegisteredNode.init(wire:))
    departures = wire.departures.map { NodeNumber($0) }
    removals = wire.removals.map { NodeNumber($0) }
    recordedPowerCuts = wire.recordedPowerCuts.map {
      RecordedPowerCut(node: NodeNumber($0.node), epoch: WriteEpoch($0.epoch))
    }
    placement = try PlacementRule.numbered("placement", wire.placement)
    if wire.hasPromisedMemory { promisedMemory = wire.promisedMemory.promises.map { .init(wire: $0) } }
    signals = try parts("signals", wire.signals, AttemptSignal.init(wire:))
    if wire.hasMessages { messages = try TaskMessages("messages", wire: wire.messages) }
    if wire.hasData { data = try DataExchange("data", wire: wire.data) }
    shapes = try parts("shapes", wire.shapes, NumberedShape.init(wire:))
    if wire.hasClosed { closedNodes = wire.closed.nodes.map { NodeNumber($0) } }
    if wire.hasSuggestions { suggestions = try [NodeSuggestion]("suggestions", wire: wire.suggestions) }
  }
}

extension LaunchBatch {
  /// Whether there are neither launches nor templates.
  var isNothing: Bool { isEmpty && newTemplates.isEmpty }
}

extension Reeve_V1_MemoryPromises.Promise {
  init(_ promise: PromisedMemory) {
    self.init()
    node = promise.node.rawValue
    bytes = promise.bytes
    ending = promise.ending.map(\.rawValue).sorted()
  }
}

extension PromisedMemory {
  init(wire: Reeve_V1_MemoryPromises.Promise) {
    let ending = Set(wire.ending.map { AttemptID($0) })
    self.init(node: NodeNumber(wire.node), bytes: wire.bytes.clamped(to: Limits.nodeAmounts), ending: ending)
  }
}

extension Reeve_V1_Recall {
  package init(_ recall: Recall) {
    self.init()
    shape = recall.shape.rawValue
    count = UInt32(clamping: recall.count)
  }
}

extension Recall {
  package init(wire: Reeve_V1_Recall) {
    self.init(shape: ShapeNumber(wire.shape), count: Int(wire.count))
  }
}

extension Reeve_V1_Shape {
  package init(_ shape: NumberedShape) {
    self.init()
    number = shape.number.rawValue
    resources = Reeve_V1_Resources(shape.shape.resources)
    constraints = shape.shape.constraints.map { Reeve_V1_AttributeConstraint($0) }
    if shape.shape.placement != .none { placement = Reeve_V1_PlacementRequest(shape.shape.placement) }
  }
}

extension NumberedShape {
  package init(wire: Reeve_V1_Shape) throws(WireError) {
    self.init(
      number: ShapeNumber(wire.number),
      shape: Shape(
        try Resources("resources", wire: wire.resources, in: Limits.amounts),
        wire.constraints.map { AttributeConstraint(wire: $0) },
        try PlacementRequest("placement", wire: wire.placement)
      )
    )
  }
}
