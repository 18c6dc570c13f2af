import ReeveModel

/// Nodes that come and go with pools, nodes that may change their rack, drained nodes, and pending lookups.
struct Membership: Sendable {
  var scaler = ScalerCore()
  var observer = NodeObserver()
  var windows = WindowTimer()
  var blame = Blame()
  /// Nodes that have asked this leader for their rack without naming one. The master may move them.
  private var unpinned: Set<NodeNumber> = []
  /// Whether nodes have changed since the racks were last found even. This avoids a check in each turn.
  var mayBeUneven = false
  /// The node that was moved last.
  private var lastMovedNode: NodeNumber?
  private var lookups: [PendingNodeLookup] = []
  /// Drained nodes whose deadline has passed. All attempts on them are stopped.
  private var evictedNodes: Set<NodeNumber> = []
  /// The earliest deadline of the other drained nodes.
  private(set) var nextEviction: Instant?
  /// Nodes that have reported an interruption to this leader. A new rack scheduler doesn't know of it.
  var interrupted: Set<NodeNumber> = []
  /// Members of gangs that their rack hasn't reported since its registration, or since their node has moved.
  var unreportedMembers: [AttemptID: TaskNumber] = [:]
}

/// The lookup of a node whose rack has no rack scheduler at the moment.
struct PendingNodeLookup: Sendable {
  var request: RequestNumber
  var node: String
  var label: String?
  var credential: UInt64
  var isVirtual: Bool
  var rack: RackNumber
  /// The lookup is answered by then in any case.
  var until: Instant
}

// Lookups of a node's rack and rack scheduler.
extension Membership {
  /// The time at which the next pending lookup is answered in any case. `nil`: none is pending.
  var nextLookupDeadline: Instant? { lookups.lazy.map(\.until).min() }

  mutating func add(_ lookup: PendingNodeLookup) { lookups.append(lookup) }

  /// Takes the lookups whose rack has a rack scheduler again, or whose time is up.
  mutating func takeDueLookups(in racks: RackSessions, at now: Instant) -> [PendingNodeLookup] {
    guard !lookups.isEmpty else { return [] }
    let dueLookups = lookups.filter { racks[$0.rack].session != nil || $0.until <= now }
    if !dueLookups.isEmpty { lookups.removeAll { racks[$0.rack].session != nil || $0.until <= now } }
    return dueLookups
  }

  mutating func takeLookups(ofNode name: String) -> [PendingNodeLookup] {
    defer { lookups.removeAll { $0.node == name } }
    return lookups.filter { $0.node == name }
  }

  /// Records the answer to a lookup. Only nodes that name no rack may be moved.
  mutating func noteLocated(_ node: NodeNumber, isPinned: Bool) {
    if isPinned { unpinned.remove(node) } else { unpinned.insert(node) }
    mayBeUneven = true
  }
}

// Distribution of nodes over the racks.
extension Membership {
  /// Chooses the next node to move, so that all racks become about even. `nil`: none moves now.
  ///
  /// Only nodes that name no rack move, each after the previous one has arrived.
  mutating func nextMove(in cluster: Cluster) -> (node: NodeNumber, rack: RackNumber)? {
    guard mayBeUneven, !unpinned.isEmpty, !isChangingRack(lastMovedNode, in: cluster) else { return nil }
    let next = nextBalance(in: cluster)
    if let next { lastMovedNode = next.node } else { mayBeUneven = false }
    return next
  }

  private func isChangingRack(_ node: NodeNumber?, in cluster: Cluster) -> Bool {
    guard let node, cluster.state.registry.has(node) else { return false }
    return !cluster.state.registry[node].isLost && !cluster.isUp(node)
  }

  /// The node with the fewest running tasks on the fullest rack, and the emptiest rack.
  ///
  /// `nil`: the racks differ by less than a quarter, which isn't worth a move.
  private func nextBalance(in cluster: Cluster) -> (node: NodeNumber, rack: RackNumber)? {
    let registry = cluster.state.registry
    let racks = cluster.racks
    let populations = registry.populations
    func population(_ rack: RackNumber) -> Int { populations[rack.index - 1] }
    let boundNodes = cluster.state.nodesBoundToRack
    let movableNodes = unpinned.filter {
      registry.has($0) && !registry[$0].isKept && !registry[$0].isLost && cluster.isUp($0)
        && boundNodes[$0] == nil
    }
    let sources = Set(movableNodes.map { registry[$0].rack }).filter { racks[$0].isSynchronized }
    let targets = registry.rackList.filter { racks[$0].isSynchronized }
    guard let fullestRack = sources.max(by: { (population($0), $0) < (population($1), $1) }),
      let emptiestRack = targets.min(by: { (population($0), $0) < (population($1), $1) })
    else { return nil }
    let difference = population(fullestRack) - population(emptiestRack)
    guard difference >= 2, difference * 4 >= population(fullestRack) else { return nil }
    func load(_ node: NodeNumber) -> Int { racks[fullestRack].nodes[node]?.running ?? 0 }
    return movableNodes.filter { registry[$0].rack == fullestRack }
      .min { (load($0), $0) < (load($1), $1) }.map { ($0, emptiestRack) }
  }
}

// Drained nodes.
extension Membership {
  /// Starts a new deadline for a node that was drained again or resumed.
  mutating func forgetEviction(of node: NodeNumber) {
    evictedNodes.remove(node)
    windows.noteChange()
    observer.forgetFence(of: node)
  }

  /// Takes the nodes whose drain has reached its deadline since the last call.
  mutating func takeEvictions(_ drains: [NodeNumber: Drain], at now: Now) -> Set<NodeNumber> {
    nextEviction = nil
    var dueNodes: Set<NodeNumber> = []
    for (node, drain) in drains where !evictedNodes.contains(node) {
      guard let end = drain.endsAt else { continue }
      if end <= now.wall {
        evictedNodes.insert(node)
        dueNodes.insert(node)
      } else {
        let next = now.boot + TimeSpan(microseconds: end.microseconds - now.wall.microseconds)
        nextEviction = min(nextEviction ?? next, next)
      }
    }
    return dueNodes
  }

  /// The attempts that must leave their node now, among those that meet a condition, by task.
  func leaving(in cluster: Cluster, where isWanted: (ActiveTask) -> Bool) -> [ActiveTask] {
    var movableByTemplate: [TemplateNumber: Bool] = [:]
    let leavingAttempts = cluster.state.active.filter {
      $0.value.hasStarted && !cluster.state.isActiveGang($0.key) && isWanted($0.value)
        && mustLeave($0.value, in: cluster, &movableByTemplate)
    }
    return leavingAttempts.sorted { $0.key < $1.key }.map(\.value)
  }

  /// Whether an attempt must leave its node now.
  func mustLeave(_ activeTask: ActiveTask, in cluster: Cluster) -> Bool {
    var movableByTemplate: [TemplateNumber: Bool] = [:]
    return mustLeave(activeTask, in: cluster, &movableByTemplate)
  }

  /// `movableByTemplate` caches whether tasks of a template can continue elsewhere.
  private func mustLeave(
    _ activeTask: ActiveTask,
    in cluster: Cluster,
    _ movableByTemplate: inout [TemplateNumber: Bool]
  ) -> Bool {
    if evictedNodes.contains(activeTask.node) { return true }
    let template = cluster.state.templates[activeTask.template.index]
    guard cluster.state.registry.drains[activeTask.node] != nil, template.checkpoint != nil,
      template.mayRunAgain
    else {
      return false
    }
    // The scaler resumes its node if a task has started there after all.
    let name = cluster.state.registry[activeTask.node].name
    if cluster.state.pools.table.hasMachine(ofNode: name, in: .draining) { return false }
    if let isMovable = movableByTemplate[activeTask.template] { return isMovable }
    let canMove = cluster.mayRunInService(template.shape)
    movableByTemplate[activeTask.template] = canMove
    return canMove
  }
}

extension ClusterState {
  func taskCount(on nodes: Set<NodeNumber>) -> Int {
    Set(attemptsOnNodes.filter { nodes.contains($0.attempt.node) }.map { $0.task }).count
  }
}

extension Cluster {
  /// Whether a shape fits on enough nodes in service. Also true if not all nodes have reported yet.
  fileprivate func mayRunInService(_ shape: Shape) -> Bool {
    var feasibility = NodeFeasibility(of: self)
    guard feasibility.haveAllReported else { return true }
    let suitable = feasibility.nodes(meeting: shape.constraints).filter {
      $0.state != .lost && state.registry.drains[$0.number] == nil && $0.isLargeEnough(for: shape)
    }
    guard shape.sameRack else { return suitable.count >= shape.nodes }
    return Dictionary(grouping: suitable) { state.registry[$0.number].rack }.values.contains {
      $0.count >= shape.nodes
    }
  }
}
