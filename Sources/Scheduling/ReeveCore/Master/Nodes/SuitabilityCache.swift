import ReeveModel

/// The nodes that suit each shape and each list of constraints, so that searches compare no strings.
///
/// Its owner keeps it apart from the cluster, which a search therefore only reads.
struct SuitabilityCache: Sendable {
  /// Tells caches which nodes have changed their attributes, size or service.
  struct Changes: Sendable {
    fileprivate var version: UInt64 = 0
    /// The value of `version` at the last change of a node, for each word of a set.
    private var wordVersions: [UInt64] = []

    mutating func add(_ node: Int) {
      version += 1
      while wordVersions.count <= node / NodeBitset.wordSize { wordVersions.append(version) }
      wordVersions[node / NodeBitset.wordSize] = version
    }

    /// Tests the nodes again that may have changed since a set was computed.
    fileprivate func update(_ cached: inout CachedNodes, nodeCount: Int, _ isMember: (Int) -> Bool) {
      for word in wordVersions.indices where wordVersions[word] > cached.version {
        for node in word * NodeBitset.wordSize..<min(nodeCount, (word + 1) * NodeBitset.wordSize) {
          cached.nodes[node] = isMember(node)
        }
      }
      cached.version = version
    }
  }

  fileprivate struct CachedNodes: Sendable {
    var nodes = NodeBitset()
    /// The version of the changes for which the set is right.
    var version: UInt64 = 0
  }

  private struct CachedScore: Sendable {
    let shape: ShapeNumber
    let rule: PlacementRule
    let revision: UInt64
    let node: ScoredNode
  }

  private var byConstraints: [CachedNodes] = []
  private var byShape: [CachedNodes] = []
  /// The nodes with room for each shape, at a version of `CapacityIndex`.
  private var withRoom: [CachedNodes] = []
  /// A direct-mapped cache of scores, by shape and then by node.
  private var scores = [[CachedScore?]](repeating: [], count: 16)

  /// The nodes that meet the constraints of a shape. `nil`: it has none.
  mutating func matchingNodes(for shape: ShapeNumber, among nodes: OfferedNodes, _ shapes: ShapeTable)
    -> NodeBitset?
  {
    guard let list = shapes.constraintList(of: shape) else { return nil }
    while byConstraints.count <= list { byConstraints.append(CachedNodes()) }
    if byConstraints[list].version != nodes.changes.version {
      let constraints = shapes[shape].constraints
      nodes.changes.update(&byConstraints[list], nodeCount: nodes.rows.count) {
        constraints.areMet(by: nodes.rows[$0].attributes)
      }
    }
    return byConstraints[list].nodes
  }

  /// The nodes in service on which a task of a shape would fit if they were empty.
  mutating func suitableNodes(for shape: ShapeNumber, in cluster: Cluster) -> NodeBitset {
    while byShape.count <= shape.index { byShape.append(CachedNodes()) }
    if byShape[shape.index].version != cluster.nodes.changes.version {
      let matching = matchingNodes(for: shape, among: cluster.nodes, cluster.shapes)
      let needs = cluster.shapes.needs(of: shape)
      cluster.nodes.changes.update(&byShape[shape.index], nodeCount: cluster.nodes.rows.count) {
        cluster.nodes.rows[$0].isInService && matching?[$0] ?? true
          && cluster.nodes.rooms[$0].isLargeEnough(for: needs)
      }
    }
    return byShape[shape.index].nodes
  }

  /// The nodes on which a task of a shape fits now, including claimed ones.
  ///
  /// Only nodes that have changed since the last call for that shape are examined.
  mutating func fittingNodes(for shape: ShapeNumber, in cluster: Cluster) -> NodeBitset {
    while withRoom.count <= shape.index { withRoom.append(CachedNodes()) }
    let version = withRoom[shape.index].version
    if version != cluster.nodes.rooms.version {
      let needs = cluster.shapes.needs(of: shape)
      cluster.nodes.rooms.update(&withRoom[shape.index].nodes, fitting: needs, since: version)
      withRoom[shape.index].version = cluster.nodes.rooms.version
    }
    let nodes = withRoom[shape.index].nodes
    guard !nodes.isEmpty else { return nodes }
    return matchingNodes(for: shape, among: cluster.nodes, cluster.shapes)?.intersection(nodes) ?? nodes
  }

  /// Scores nodes on which a shape fits. As in Borg, a score lasts until its node changes.
  mutating func scores(
    of nodes: NodeBitset,
    for shape: ShapeNumber,
    by rule: PlacementRule,
    in cluster: Cluster
  ) -> [ScoredNode] {
    let slot = shape.index % scores.count
    while scores[slot].count < cluster.nodes.rows.count { scores[slot].append(nil) }
    let needs = cluster.shapes.needs(of: shape)
    return nodes.members().map { node in
      let revision = cluster.nodes.rows[node].revision
      if let cached = scores[slot][node], cached.revision == revision, cached.shape == shape,
        cached.rule == rule
      {
        return cached.node
      }
      let scored = cluster.nodes.score(node, for: needs, by: rule)
      scores[slot][node] = CachedScore(shape: shape, rule: rule, revision: revision, node: scored)
      return scored
    }
  }

  /// Compares the cached results of searches with the nodes.
  func violations(among nodes: OfferedNodes, _ shapes: ShapeTable) -> [String] {
    var outdated: [ShapeNumber] = []
    for (index, cached) in withRoom.enumerated() where cached.version == nodes.rooms.version {
      let shape = ShapeNumber(UInt32(index))
      let needs = shapes.needs(of: shape)
      let fitting = nodes.rows.indices.filter { nodes.rooms[$0].isOpen && nodes.rooms[$0].fits(needs) }
      if fitting != cached.nodes.members() { outdated.append(shape) }
    }
    for case let cached? in scores.joined() where cached.revision == nodes.rows[cached.node.index].revision {
      let scored = nodes.score(cached.node.index, for: shapes.needs(of: cached.shape), by: cached.rule)
      if scored != cached.node { outdated.append(cached.shape) }
    }
    return outdated.map { "the cached search for shape \($0) is outdated" }
  }
}
