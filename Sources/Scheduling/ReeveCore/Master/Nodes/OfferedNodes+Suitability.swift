import ReeveModel

/// The nodes that suit each shape and each list of constraints, so that searches compare no strings.
struct SuitabilityCache: Sendable {
  fileprivate struct CachedNodes: Sendable {
    var nodes = NodeBitset()
    /// The value of `version` for which the set is right.
    var version: UInt64 = 0
  }

  fileprivate var version: UInt64 = 0
  /// The value of `version` at the last change of a node, for each word of a set.
  fileprivate var wordVersions: [UInt64] = []
  fileprivate var byConstraints: [CachedNodes] = []
  fileprivate var byShape: [CachedNodes] = []
  /// The growth of `CapacityIndex` at which each shape last fitted on no node.
  fileprivate var failedAt: [UInt64] = []

  /// Notes that the attributes, size or service of a node have changed.
  mutating func invalidate(_ node: Int) {
    version += 1
    while wordVersions.count <= node / NodeBitset.wordSize { wordVersions.append(version) }
    wordVersions[node / NodeBitset.wordSize] = version
  }

  mutating func forgetShapes() { (byConstraints, byShape, failedAt) = ([], [], []) }

  /// Tests the nodes again that may have changed since a set was computed.
  fileprivate func updated(_ cached: CachedNodes, nodeCount: Int, _ isMember: (Int) -> Bool) -> CachedNodes {
    var nodes = cached.nodes
    for word in wordVersions.indices where wordVersions[word] > cached.version {
      for node in word * NodeBitset.wordSize..<min(nodeCount, (word + 1) * NodeBitset.wordSize) {
        nodes[node] = isMember(node)
      }
    }
    return CachedNodes(nodes: nodes, version: version)
  }
}

extension OfferedNodes {
  /// The nodes that meet the constraints of a shape. `nil`: it has none.
  mutating func matchingNodes(for shape: ShapeNumber, in shapes: ShapeTable) -> NodeBitset? {
    guard let list = shapes.constraintList(of: shape) else { return nil }
    while suitability.byConstraints.count <= list { suitability.byConstraints.append(.init()) }
    if suitability.byConstraints[list].version != suitability.version {
      let constraints = shapes[shape].constraints
      suitability.byConstraints[list] = suitability.updated(
        suitability.byConstraints[list],
        nodeCount: rows.count
      ) {
        constraints.areMet(by: rows[$0].attributes)
      }
    }
    return suitability.byConstraints[list].nodes
  }

  /// The nodes in service on which a task of a shape would fit if they were empty.
  mutating func suitableNodes(for shape: ShapeNumber, in shapes: ShapeTable) -> NodeBitset {
    while suitability.byShape.count <= shape.index { suitability.byShape.append(.init()) }
    if suitability.byShape[shape.index].version != suitability.version {
      let (matching, needs) = (matchingNodes(for: shape, in: shapes), shapes.needs(of: shape))
      suitability.byShape[shape.index] = suitability.updated(
        suitability.byShape[shape.index],
        nodeCount: rows.count
      ) {
        rows[$0].isInService && matching?[$0] ?? true && rooms[$0].isLargeEnough(for: needs)
      }
    }
    return suitability.byShape[shape.index].nodes
  }

  /// The nodes on which a task of a shape fits now, including reserved ones.
  ///
  /// After a search has failed, only nodes that have gained room are examined for that shape.
  mutating func fittingNodes(for shape: ShapeNumber, in shapes: ShapeTable, by rule: PlacementRule)
    -> [ScoredNode]
  {
    while suitability.failedAt.count <= shape.index { suitability.failedAt.append(0) }
    guard suitability.failedAt[shape.index] < rooms.growth else { return [] }
    let (matching, needs) = (matchingNodes(for: shape, in: shapes), shapes.needs(of: shape))
    var candidates: [ScoredNode] = []
    rooms.forEachNode(fitting: needs, failedAt: suitability.failedAt[shape.index]) { node, room in
      guard matching?[node] ?? true else { return }
      candidates.append(ScoredNode(score: room.score(for: needs, by: rule), number: room.number, index: node))
    }
    for i in candidates.indices { candidates[i].rack = tieBreakingRack(of: candidates[i].index, by: rule) }
    if candidates.isEmpty { suitability.failedAt[shape.index] = rooms.growth }
    return candidates
  }
}
