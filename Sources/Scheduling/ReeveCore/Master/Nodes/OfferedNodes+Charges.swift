import ReeveModel

/// Tasks that the master has promised to a rack, and that the rack's last offer doesn't include.
struct NodeCharge: Sendable {
  enum Owner: Equatable, Sendable {
    /// Launches or reservations in a numbered message. The charge ends when an offer counts the message.
    case batch(UInt64)
    /// Slices for a framework, by a number of the allocator. The charge ends with their offer.
    case slices(UInt64)
  }

  var owner: Owner
  var shape: ShapeNumber
  var count: Int
  /// The predicted node. `nil`: the tasks fit on no node of the rack now.
  var node: Int?
}

extension OfferedNodes {
  /// Adds a charge, and takes its resources from the predicted node.
  mutating func charge(_ charge: NodeCharge, _ needs: TaskNeeds, to rack: RackNumber) {
    racks[rack.index - 1].charges.append(charge)
    guard let node = charge.node else { return }
    rooms.add(needs, count: charge.count, to: node)
    rows[node].revision += 1
    if rows[node].offer.availability == .onTrial { rooms[node].isOpen = false }
  }

  mutating func moveCharges(
    of rack: RackNumber,
    from oldOwner: NodeCharge.Owner,
    to newOwner: NodeCharge.Owner
  ) {
    guard rack.index <= racks.count else { return }
    for index in racks[rack.index - 1].charges.indices
    where racks[rack.index - 1].charges[index].owner == oldOwner {
      racks[rack.index - 1].charges[index].owner = newOwner
    }
  }

  /// Removes and returns charges. Their resources are free after the next `applyCharges`.
  @discardableResult
  mutating func removeCharges(of rack: RackNumber, where isOver: (NodeCharge.Owner) -> Bool)
    -> [NodeCharge]
  {
    guard rack.index <= racks.count else { return [] }
    let removed = racks[rack.index - 1].charges.filter { isOver($0.owner) }
    guard !removed.isEmpty else { return [] }
    racks[rack.index - 1].charges.removeAll { isOver($0.owner) }
    racks[rack.index - 1].staleNodes += removed.lazy.compactMap { $0.node }
    return removed
  }

  /// Computes the room of a rack's nodes again, after its offer or its charges have changed.
  ///
  /// A charge that no longer fits on its node moves to the node that the rack would choose now.
  mutating func applyCharges(
    of rack: RackNumber,
    _ shapes: ShapeTable,
    besides awaited: NodeBitset,
    rule: PlacementRule,
    _ suitability: inout SuitabilityCache
  ) {
    guard rack.index <= racks.count, !racks[rack.index - 1].staleNodes.isEmpty else { return }
    let charges = racks[rack.index - 1].charges
    let earlierRooms = racks[rack.index - 1].staleNodes.map { (node: $0, room: rooms[$0]) }
    defer {
      for (node, room) in earlierRooms where rooms[node].hasGained(since: room) { freedNodes[node] = true }
    }
    for node in racks[rack.index - 1].staleNodes { resetRoom(of: node) }
    for case let node? in charges.lazy.map({ $0.node }) { resetRoom(of: node) }
    racks[rack.index - 1].staleNodes.removeAll(keepingCapacity: true)
    racks[rack.index - 1].charges = []
    var displaced: [NodeCharge] = []
    for var charge in charges {
      if let node = charge.node { chargePart(of: &charge, shapes.needs(of: charge.shape), to: node) }
      if charge.count > 0 { displaced.append(charge) }
    }
    var fullShape: ShapeNumber?
    for var charge in displaced {
      let needs = shapes.needs(of: charge.shape)
      let rule = shapes[charge.shape].placement.rule ?? rule
      let matching = suitability.matchingNodes(for: charge.shape, among: self, shapes)
      while charge.count > 0, charge.shape != fullShape {
        let best = bestNode(among: nodes(of: rack), for: needs, by: rule) {
          !awaited[$0] && matching?[$0] ?? true
        }
        if let best { chargePart(of: &charge, needs, to: best) } else { fullShape = charge.shape }
      }
      charge.node = nil
      if charge.count > 0 { racks[rack.index - 1].charges.append(charge) }
    }
  }

  /// Moves as many tasks of a charge to a node as fit there.
  private mutating func chargePart(of totalCharge: inout NodeCharge, _ needs: TaskNeeds, to node: Int) {
    // As an argument of `limit`, this call would copy all fields.
    let fittingCount = min(totalCharge.count, rooms[node].count(of: needs))
    let count = limit(fittingCount, on: node)
    guard count > 0 else { return }
    charge(
      NodeCharge(owner: totalCharge.owner, shape: totalCharge.shape, count: count, node: node),
      needs,
      to: rows[node].rack
    )
    totalCharge.count -= count
  }

  private mutating func resetRoom(of node: Int) {
    rooms[node].reset(to: rows[node].offer, isInService: rows[node].isInService)
    rows[node].revision += 1
  }

  private func bestNode(
    among nodes: [Int],
    for needs: TaskNeeds,
    by rule: PlacementRule,
    where isAllowed: (Int) -> Bool
  ) -> Int? {
    var best: ScoredNode?
    for node in nodes where rooms[node].isOpen && rooms[node].fits(needs) && isAllowed(node) {
      let scored = score(node, for: needs, by: rule)
      best = min(best ?? scored, scored)
    }
    return best?.index
  }

  /// The rack that decides between equal scores. When tasks spread, all racks are alike.
  @inline(__always) private func tieBreakingRack(of node: Int, by rule: PlacementRule) -> RackNumber {
    rule == .pack ? rows[node].rack : RackNumber(0)
  }

  @inline(__always) func score(_ node: Int, for needs: TaskNeeds, by rule: PlacementRule) -> ScoredNode {
    ScoredNode(
      score: rooms[node].score(for: needs, by: rule),
      rack: tieBreakingRack(of: node, by: rule),
      number: rooms[node].number,
      index: node
    )
  }
}

extension NodeCapacity {
  /// Whether a task may fit that didn't fit earlier.
  fileprivate func hasGained(since earlier: NodeCapacity) -> Bool {
    guard isOpen else { return false }
    return !earlier.isOpen || !free.fits(in: earlier.free) || occupants < earlier.occupants
      || extras != earlier.extras
  }

  /// Replaces the used resources with those of an offer.
  mutating func reset(to offer: NodeOffer, isInService: Bool) {
    free = offer.free
    occupants = offer.occupants
    extras = offer.extras
    isOpen = isInService && (offer.availability == .open || offer.availability == .onTrial)
  }
}
