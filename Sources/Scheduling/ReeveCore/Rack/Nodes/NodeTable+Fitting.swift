package import ReeveModel

// Finds nodes on which a shape fits.
extension NodeTable {
  /// The best node on which the shape fits now, by its placement rule.
  package mutating func bestNode(for shape: RackShape) -> Int? {
    let needs = needs(of: shape)
    let rule = rule(for: shape)
    guard shape.constraints != .none else { return rooms.bestNode(for: needs, by: rule) }
    let isMet = constraints.isMet(shape.constraints)
    return rooms.bestNode(for: needs, by: rule) { isMet[$0] }
  }

  func needs(of shape: RackShape) -> TaskNeeds { constraints.needs(of: shape) }

  /// The placement rule of a shape. The default is the rule of the cluster.
  package func rule(for shape: RackShape) -> PlacementRule { constraints.rule(of: shape.constraints) ?? rule }

  /// Number of launches that go to a chosen node before the choice is repeated.
  func run(of shape: RackShape, on node: Int) -> Int {
    rooms[node].runLength(of: needs(of: shape), by: rule(for: shape))
  }

  /// Number of nodes on which the shape fits now, up to `PlacementReason.choicesMax`.
  package func choices(for shape: RackShape) -> Int {
    let needs = needs(of: shape)
    let choicesMax = Int(PlacementReason.choicesMax)
    var count = 0
    for node in rooms.indices where rooms[node].isOpen && rooms[node].fits(needs) {
      if constraints.isMet(shape.constraints, by: node) { count += 1 }
      if count == choicesMax { break }
    }
    return count
  }

  /// Number of tasks of a shape that fit on a node now.
  func fits(_ shape: RackShape, on node: Int) -> Int {
    guard constraints.isMet(shape.constraints, by: node) else { return 0 }
    let count = rooms[node].count(of: needs(of: shape))
    return count > 1 && rows[node].trust == .onTrial ? 1 : count
  }

  /// The index of a node that the master has suggested. `nil`: a task of the shape can't start there now.
  func index(ofSuggested number: NodeNumber, for shape: RackShape) -> Int? {
    guard let node = index(of: number), takesLaunches(node), rows[node].preemptors == 0 else { return nil }
    return fits(shape, on: node) > 0 ? node : nil
  }

  /// Whether attempts on the node can be preempted for a task of this shape.
  func mayBeHeld(_ node: Int, for shape: RackShape) -> Bool {
    isInService(node) && rows[node].trust == .trusted && wouldFit(shape, on: node)
  }

  /// Whether the shape would fit on the node if it were empty.
  func wouldFit(_ shape: RackShape, on node: Int) -> Bool {
    constraints.isMet(shape.constraints, by: node) && rooms[node].isLargeEnough(for: needs(of: shape))
  }

  /// Whether the shape would fit on any node in service if it were empty. Suspect nodes count.
  package func mayFit(_ shape: RackShape) -> Bool {
    indices.contains { node in
      (rows[node].state == .up || rows[node].state == .suspect) && !isOutOfService(node)
        && wouldFit(shape, on: node)
    }
  }

  /// The node that can get the most launches of a shape beyond its free resources.
  ///
  /// Nodes that meet `awaitedConstraints` constraints are excluded, because other launches wait for their resources.
  package mutating func aheadNode(
    for shape: RackShape,
    besides awaitedConstraints: [ConstraintNumber],
    where mayTake: (Int) -> Bool,
    at now: Instant
  ) -> (node: Int, room: Int)? {
    guard !awaitedConstraints.contains(.none), !needs(of: shape).hasExtras else { return nil }
    var best: (node: Int, room: Int)?
    for node in indices where constraints.isMet(shape.constraints, by: node) && mayTake(node) {
      guard !awaitedConstraints.contains(where: { constraints.isMet($0, by: node) }) else { continue }
      let room = aheadRoom(for: shape.resources, on: node, at: now)
      if room > best?.room ?? 0 { best = (node, room) }
    }
    return best
  }
}
