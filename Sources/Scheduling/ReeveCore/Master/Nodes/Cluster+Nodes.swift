import ReeveModel

// Look-ups and changes that need the offered nodes together with the sessions, the shapes or the state.
extension Cluster {
  /// The resources of all nodes in service.
  var total: ResourceSet { nodes.total }

  func rule(for shape: ShapeNumber) -> PlacementRule {
    shapes[shape].placement.rule ?? state.policy.placement ?? .pack
  }

  /// Stores a rack's offer, which includes the launches up to a batch.
  mutating func store(_ offer: RackOffer, of rack: RackNumber, countedIn batch: UInt64, at now: Instant) {
    if !racks[rack].hasOffered { nodes.forget(rack) }
    racks[rack].store(offer, countedIn: batch, at: now)
    nodes.store(offer.nodes, of: rack, named: state.registry[rack].name)
    nodes.removeCharges(of: rack) {
      if case .batch(let chargedBatch) = $0 { chargedBatch <= batch } else { false }
    }
  }

  /// Brings the room of all nodes up to date with the sessions, offers and charges.
  mutating func refreshNodes(
    besides awaited: NodeBitset,
    at now: Instant,
    _ suitability: inout SuitabilityCache
  ) {
    let rule = state.policy.placement ?? .pack
    for index in nodes.racks.indices {
      let rack = RackNumber(UInt32(index) + 1)
      nodes.setTakesTasks(racks[rack].takesTasks(at: now), of: rack)
      guard !nodes.racks[index].staleNodes.isEmpty else { continue }
      nodes.applyCharges(of: rack, shapes, besides: awaited, rule: rule, &suitability)
    }
  }

  /// Whether a task of a shape would fit on a node in service, if that were empty. For many nodes, ask a `SuitabilityCache`.
  func suits(_ node: Int, _ shape: ShapeNumber) -> Bool {
    nodes.rows[node].isInService && nodes.rooms[node].isLargeEnough(for: shapes.needs(of: shape))
      && shapes[shape].constraints.areMet(by: nodes.rows[node].attributes)
  }

  /// Whether a rack has one of some nodes, and may get one more task of a shape.
  func mayRun(_ shape: ShapeNumber, on rack: RackNumber, among candidates: NodeBitset) -> Bool {
    nodes.nodes(of: rack).contains { candidates[$0] } && antiAffinityLimit(shape, on: rack) > 0
  }

  /// The number of further tasks that a rack may get under the shape's anti-affinity between racks.
  @inline(__always) func antiAffinityLimit(_ shape: ShapeNumber, on rack: RackNumber) -> Int {
    guard let name = shapes[shape].placement.rackAntiAffinity else { return .max }
    return state.registry[rack].antiAffinity[name] == nil ? 1 : 0
  }

  /// Whether a request may use a node and its rack.
  func isAllowed(_ node: Int, for shape: ShapeNumber, within scope: NodeScope) -> Bool {
    let rack = nodes.rows[node].rack
    guard !scope.refusedNodes.contains(node) else { return false }
    return (scope.racks.isEmpty || scope.racks.contains(rack)) && scope.nodes?.contains(node) ?? true
      && antiAffinityLimit(shape, on: rack) > 0
  }

  func isAllowed(_ node: Int, for request: AllocationRequest) -> Bool {
    isAllowed(node, for: request.shape, within: request.scope)
  }

  /// The nodes of a set that a request may use.
  func allowedNodes(among candidates: NodeBitset, for shape: ShapeNumber, within scope: NodeScope)
    -> NodeBitset
  {
    var allowed = candidates
    guard scope.isRestricted || !scope.refusedNodes.isEmpty || shapes[shape].placement.rackAntiAffinity != nil
    else { return allowed }
    for node in allowed.members() where !isAllowed(node, for: shape, within: scope) { allowed[node] = false }
    return allowed
  }

  /// The nodes of a rack on which a shape fits now, with the number of tasks for each.
  func room(for shape: Shape, on rack: RackNumber) -> [(node: Int, count: Int)] {
    guard shape.placement.rackAntiAffinity.flatMap({ state.registry[rack].antiAffinity[$0] }) == nil else {
      return []
    }
    let needs = TaskNeeds(shape.resources, shape.placement)
    return nodes.nodes(of: rack).compactMap { node in
      let count = nodes.limit(nodes.rooms[node].count(of: needs), on: node)
      return count > 0 && shape.constraints.areMet(by: nodes.rows[node].attributes) ? (node, count) : nil
    }
  }

  /// Grows with each change of a node's resources or attempts.
  @inline(__always) func revision(of node: Int) -> UInt64 {
    nodes.rows[node].revision + occupancy.revision(of: nodes.rooms[node].number)
  }

  func occupants(of node: Int, at now: Instant) -> [NodeOccupant] {
    var nodeOccupants = occupancy.occupants(of: nodes.rooms[node].number, state, at: now)
    // A task that has lost several nodes runs alone, although its template doesn't say so.
    if nodeOccupants.count == 1, nodes.rooms[node].occupants == 1,
      nodes.rooms[node].extras.exclusiveCount > 0
    {
      nodeOccupants[0].needs.makeExclusive()
    }
    return nodeOccupants
  }

  /// Adds attempts to their nodes, after their starts were committed.
  mutating func noteStarts(_ starts: [TaskStart], at now: Instant) {
    // Each addition can remove the launches of the other attempts.
    let times = starts.map { occupancy.startTime(of: $0, reportedAt: now) }
    for (start, time) in zip(starts, times) {
      occupancy.add(
        TaskAttempt(attempt: start.attempt, task: start.task),
        on: start.node,
        since: time,
        isPredicted: false,
        state
      )
    }
    // A preemption that wasn't possible may be possible now.
    nodes.version += 1
  }

  /// Learns from ends, before they are committed. Backlogs depend on short attempts, reservations on long ones.
  mutating func noteRunTimes(of ends: [TaskEnd], on rack: RackNumber, at now: Instant) {
    let ends = ends.span
    let shortRunTime = racks[rack].shortRunTime
    var shortAttempts = (count: 0, last: TaskNumber(0))
    for index in ends.indices {
      let time = TimeSpan.microseconds(
        ends[index].ended.microseconds.saturatingSubtract(ends[index].started.microseconds)
      )
      if ends[index].started == .none || time < shortRunTime {
        shortAttempts = (shortAttempts.count + 1, ends[index].task)
      } else if ends[index].reason == .none || ends[index].reason == .exitCode {
        occupancy.noteRunTime(time, on: ends[index].node, at: now)
      }
    }
    guard let template = state.active[shortAttempts.last]?.template.index else { return }
    racks[rack].recordShortAttempts(
      ends: shortAttempts.count,
      freeing: TaskNeeds(state.templates[template].resources, state.templates[template].placement),
      at: now
    )
  }

  /// Suggests a node to its rack for consecutive attempts.
  mutating func suggest(_ placement: PredictedPlacement, from first: AttemptID) {
    for offset in 0..<placement.count {
      let suggestion = NodeSuggestion(
        attempt: first.advanced(by: offset),
        node: nodes.rooms[placement.node].number,
        cause: placement.cause ?? .bestFit
      )
      racks.suggest(suggestion, to: nodes.rows[placement.node].rack)
    }
  }

  mutating func suggest(_ placements: [PredictedPlacement], from first: AttemptID) {
    var attempt = first
    for placement in placements {
      suggest(placement, from: attempt)
      attempt = attempt.advanced(by: placement.count)
    }
  }

  /// Moves the charges of an accepted offer to the next message to its rack.
  /// - Returns: the predicted nodes of the slices that got tasks.
  mutating func chargeLaunches(for offer: OfferTable.OutstandingOffer, usedSlices: Int)
    -> [PredictedPlacement]
  {
    guard let number = offer.charges else { return [] }
    var remainingSlices = usedSlices
    var placements = [PredictedPlacement]()
    for var charge in nodes.removeCharges(of: offer.rack, where: { $0 == .slices(number) })
    where remainingSlices > 0 {
      charge.owner = .batch(racks[offer.rack].nextBatch)
      charge.count = min(remainingSlices, charge.count)
      nodes.charge(charge, shapes.needs(of: charge.shape), to: offer.rack)
      if let node = charge.node {
        placements.append(PredictedPlacement(node: node, count: charge.count, cause: .beside))
      }
      remainingSlices -= charge.count
    }
    return placements
  }

  /// Sends a shape to a rack, unless the session has defined it.
  mutating func define(_ shape: ShapeNumber, on rack: RackNumber) {
    racks.define(shape, in: shapes, on: rack)
  }

  /// The racks on which an offer has resources.
  func racks(of offer: OfferTable.OutstandingOffer) -> [RackNumber] {
    offer.members.isEmpty ? [offer.rack] : Set(offer.members.map { nodes.rows[$0].rack }).sorted()
  }

  /// The index in `OfferedNodes` of a pinned offer's node.
  func nodeIndex(of offer: OfferTable.OutstandingOffer) -> Int? {
    offer.node.flatMap { nodes.index(of: $0, in: offer.rack) }
  }

  /// The nodes that an offer names.
  func nodeNumbers(of offer: OfferTable.OutstandingOffer) -> [NodeNumber] {
    offer.members.isEmpty ? offer.node.map { [$0] } ?? [] : offer.members.map { nodes.rooms[$0].number }
  }

  /// Why the nodes of an offer can't keep it.
  func rescindReason(of offer: OfferTable.OutstandingOffer) -> RescindReason {
    let numbers = nodeNumbers(of: offer)
    if numbers.contains(where: { !state.registry.has($0) || state.registry[$0].isLost }) { return .nodeLost }
    return numbers.contains { state.registry.drains[$0] != nil } ? .nodeDrained : .nodeUnavailable
  }

  /// Adds consecutive attempts to their predicted nodes, after their assignment was committed.
  mutating func predict(
    _ placements: ArraySlice<PredictedPlacement>,
    of tasks: [TaskNumber],
    from first: AttemptID,
    at now: Instant
  ) {
    var index = 0
    for placement in placements {
      for _ in 0..<placement.count {
        let name = TaskAttempt(attempt: first.advanced(by: index), task: tasks[index])
        occupancy.add(name, on: nodes.rooms[placement.node].number, since: now, isPredicted: true, state)
        index += 1
      }
    }
  }
}
