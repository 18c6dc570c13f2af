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
  /// The nodes with room for each shape, at a version of `CapacityIndex`.
  fileprivate var withRoom: [CachedNodes] = []
  /// A direct-mapped cache of scores, by shape and then by node.
  fileprivate var scores = [[CachedScore?]](repeating: [], count: 16)

  fileprivate struct CachedScore: Sendable {
    let shape: ShapeNumber
    let rule: PlacementRule
    let revision: UInt64
    let node: ScoredNode
  }

  /// Notes that the attributes, size or service of a node have changed.
  mutating func invalidate(_ node: Int) {
    version += 1
    while wordVersions.count <= node / NodeBitset.wordSize { wordVersions.append(version) }
    wordVersions[node / NodeBitset.wordSize] = version
  }

  mutating func forgetShapes() {
    (byConstraints, byShape, withRoom, scores) = ([], [], [], scores.map { _ in [] })
  }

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
  /// Only nodes that have changed since the last call for that shape are examined.
  mutating func fittingNodes(for shape: ShapeNumber, in shapes: ShapeTable) -> NodeBitset {
    while suitability.withRoom.count <= shape.index { suitability.withRoom.append(.init()) }
    let version = suitability.withRoom[shape.index].version
    if version != rooms.version {
      rooms.update(&suitability.withRoom[shape.index].nodes, fitting: shapes.needs(of: shape), since: version)
      suitability.withRoom[shape.index].version = rooms.version
    }
    let nodes = suitability.withRoom[shape.index].nodes
    return nodes.isEmpty ? nodes : matchingNodes(for: shape, in: shapes)?.intersection(nodes) ?? nodes
  }

  /// Scores nodes on which a shape fits. As in Borg, a score lasts until its node changes.
  mutating func scores(
    of nodes: NodeBitset,
    for shape: ShapeNumber,
    _ needs: TaskNeeds,
    by rule: PlacementRule
  ) -> [ScoredNode] {
    let (slot, members) = (shape.index % suitability.scores.count, nodes.members())
    while suitability.scores[slot].count < rows.count { suitability.scores[slot].append(nil) }
    var scores: [ScoredNode] = []
    scores.reserveCapacity(members.count)
    for node in members {
      let revision = rows[node].revision
      if let cached = suitability.scores[slot][node], cached.revision == revision, cached.shape == shape,
        cached.rule == rule
      {
        scores.append(cached.node)
      } else {
        let scored = score(node, for: needs, by: rule)
        suitability.scores[slot][node] = SuitabilityCache.CachedScore(
          shape: shape,
          rule: rule,
          revision: revision,
          node: scored
        )
        scores.append(scored)
      }
    }
    return scores
  }

  /// Compares the cached results of searches with the nodes.
  func searchViolations(_ shapes: ShapeTable) -> [String] {
    var outdated: [ShapeNumber] = []
    for (index, cached) in suitability.withRoom.enumerated() where cached.version == rooms.version {
      let shape = ShapeNumber(UInt32(index))
      let fitting = rows.indices.filter { rooms[$0].isOpen && rooms[$0].fits(shapes.needs(of: shape)) }
      if fitting != cached.nodes.members() { outdated.append(shape) }
    }
    for case let cached? in suitability.scores.joined()
    where cached.revision == rows[cached.node.index].revision {
      let scored = score(cached.node.index, for: shapes.needs(of: cached.shape), by: cached.rule)
      if scored != cached.node { outdated.append(cached.shape) }
    }
    return outdated.map { "the cached search for shape \($0) is outdated" }
  }
}
