package import ReeveModel

// Finds nodes on which a shape fits.
extension NodeTable {
  /// The best node on which the shape fits now, by its placement rule.
  package mutating func bestNode(for shape: RackShape) -> Int? {
    guard shape.constraints != .none else { return rooms.bestNode(for: shape.resources, by: rule) }
    let (isMet, asked) = (constraints.isMet(shape.constraints), constraints.placement(shape.constraints))
    guard asked.claims else {
      return rooms.bestNode(for: shape.resources, by: asked.rule ?? rule) { isMet[$0] }
    }
    let hasRoom = indices.reduce(into: isMet) { $0[$1] = $0[$1] && room(for: asked, on: $1) > 0 }
    return rooms.bestNode(for: shape.resources, by: asked.rule ?? rule) { hasRoom[$0] }
  }

  /// The placement rule of a shape. The default is the rule of the cluster.
  package func rule(for shape: RackShape) -> PlacementRule {
    constraints.placement(shape.constraints).rule ?? rule
  }

  /// Number of launches that go to a chosen node before the choice is repeated.
  func run(of shape: RackShape, on node: Int) -> Int {
    rule(for: shape) == .pack ? fits(shape, on: node) : 1
  }

  /// Number of nodes on which the shape fits now, up to `PlacementReason.choicesMax`.
  package func choices(for shape: RackShape) -> Int {
    let most = Int(PlacementReason.choicesMax)
    var count = 0
    for node in rooms.indices where rooms[node].isOpen && shape.resources.fits(in: rooms[node].free) {
      if shape.constraints == .none || fits(shape, on: node) > 0 { count += 1 }
      if count == most { break }
    }
    return count
  }

  /// Number of tasks of this shape that can start now.
  ///
  /// The number is capped, because a shape without needs fits any number of times and sums could overflow.
  package func fits(_ shape: RackShape) -> Int {
    rooms.indices.reduce(0) { sum, node in
      rooms[node].isOpen ? min(sum + fits(shape, on: node), Self.manyFits) : sum
    }
  }

  func fits(_ shape: RackShape, on node: Int) -> Int {
    guard constraints.isMet(shape.constraints, by: node), !claims.isTaken(node) else { return 0 }
    let most = self[node].trust == .onTrial ? 1 : Self.manyFits
    let count = min(shape.resources.count(in: rooms[node].free), most)
    guard shape.constraints != .none else { return count }
    return min(count, room(for: constraints.placement(shape.constraints), on: node))
  }

  /// Whether the node can gather resources for a reservation of this shape.
  func mayBeHeld(_ node: Int, for shape: RackShape) -> Bool {
    isInService(node) && self[node].trust == .trusted
      && constraints.isMet(shape.constraints, by: node) && mayClaim(shape, on: node)
  }

  private static let manyFits = 1_000_000

  private func mayClaim(_ shape: RackShape, on node: Int) -> Bool {
    shape.constraints == .none || claims.mayFit(constraints.placement(shape.constraints), on: node)
  }

  /// Resources of a node that one task needs. An exclusive task needs all of them.
  func whole(_ shape: RackShape, on node: Int) -> Resources {
    constraints.placement(shape.constraints).isExclusive ? rooms[node].total : shape.resources
  }

  /// Whether the shape would fit on the node if it were empty.
  func wouldFit(_ shape: RackShape, on node: Int) -> Bool {
    constraints.isMet(shape.constraints, by: node) && mayClaim(shape, on: node)
      && shape.resources.fits(in: rooms[node].total)
  }

  /// Whether the shape would fit on any node in service if it were empty. Suspect nodes count.
  package func mayFit(_ shape: RackShape) -> Bool {
    guard shape.constraints != .none || hasOutOfService else {
      return largest.contains { shape.resources.fits(in: $0) }
    }
    return indices.contains { node in
      [.up, .suspect].contains(self[node].state) && !isOutOfService(node) && wouldFit(shape, on: node)
    }
  }

  /// The node that can get the most launches of a shape beyond its free resources.
  ///
  /// Nodes that meet `awaited` constraints are excluded, because other launches wait for their resources.
  package mutating func aheadNode(
    for shape: RackShape,
    besides awaited: [ConstraintNumber],
    where mayTake: (Int) -> Bool,
    at now: Instant
  ) -> (node: Int, room: Int)? {
    guard !awaited.contains(.none), !constraints.placement(shape.constraints).claims else { return nil }
    var best: (node: Int, room: Int)?
    for node in indices where constraints.isMet(shape.constraints, by: node) && mayTake(node) {
      guard !awaited.contains(where: { constraints.isMet($0, by: node) }) else { continue }
      let room = aheadRoom(for: shape.resources, on: node, at: now)
      if room > best?.room ?? 0 { best = (node, room) }
    }
    return best
  }
}
