package import ReeveModel

/// Journaled list of racks and nodes. Both are numbered from 1.
package struct NodeRegistry: Equatable, Sendable {
  /// Resources and anti-affinity that an attempt of a template adds to its rack.
  struct Holding: Equatable, Sendable {
    let resources: ResourceSet
    /// Tasks with the same name are spread over racks. `nil`: no anti-affinity.
    let antiAffinity: String?
    let isExclusive: Bool
    let isGang: Bool
    /// The memory to which an attempt can grow without a master. 0: it can't, or it has its whole node.
    let memoryMax: Int64

    init(of template: TaskTemplate) {
      memoryMax = template.placement.isExclusive ? 0 : template.memoryMax ?? 0
      resources = template.shape.amounts
      antiAffinity = template.placement.rackAntiAffinity
      isExclusive = template.placement.isExclusive
      isGang = template.isGang
    }
  }

  package struct Rack: Equatable, Sendable {
    package var name: String
    /// Process that schedules this rack.
    package var incarnation: UInt64
    package var generation: Generation
    /// A user assigned the rack to its process. Balancing then doesn't move it.
    package var isSetByOperator = false
    /// Requested resources of the rack's attempts.
    package var assigned = Resources.zero
    /// Number of attempts that haven't started.
    package var waitingCount = 0
    package var runningCount = 0
    package var nodeCount = 0
    /// Number of attempts for each anti-affinity name.
    package private(set) var antiAffinity: [String: Int] = [:]
    /// Whether the rack has nodes, or attempts that may be on one.
    package var isInUse: Bool { nodeCount > 0 || runningCount > 0 || waitingCount > 0 }

    /// Adds attempts to the totals of the rack.
    /// - Parameters:
    ///   - holding: resources and anti-affinity of each attempt.
    ///   - attempts: number of attempts.
    ///   - hasStarted: whether they have already started.
    mutating func hold(_ holding: Holding, _ attempts: Int = 1, hasStarted: Bool = false) {
      assigned += holding.resources.standard * attempts
      count(attempts, hasStarted: hasStarted)
      if let name = holding.antiAffinity { antiAffinity[name, default: 0] += attempts }
    }

    mutating func release(_ holding: Holding, hasStarted: Bool) {
      assigned -= holding.resources.standard
      count(-1, hasStarted: hasStarted)
      guard let name = holding.antiAffinity, let count = antiAffinity[name] else { return }
      antiAffinity[name] = count > 1 ? count - 1 : nil
    }

    mutating func noteStart() {
      count(-1, hasStarted: false)
      count(1, hasStarted: true)
    }

    private mutating func count(_ change: Int, hasStarted: Bool) {
      if hasStarted { runningCount += change } else { waitingCount += change }
    }
  }

  package struct NodeEntry: Equatable, Sendable {
    package var name: String
    package var rack: RackNumber
    /// Lowest generation that may command the node. Set when a node changes its rack.
    package var lowestGeneration = Generation.none
    package var isVirtual = false
    /// The node stays in its rack, even if its agent asks for another one.
    package var isKept = false
    package var isLost = false
    /// For a lost node: attempts from this one on can't be on it.
    package var lostBefore = AttemptID.none
    /// For a node that has changed its rack: a former rack may have sent it attempts below this one.
    package var movedBefore = AttemptID.none
    /// Attempts below this one may have started on the node, although it will never report them.
    package var resetBefore = AttemptID.none
    /// Tells the node's disk from earlier ones. 0: unknown.
    package var incarnation: UInt64 = 0
    /// The node was lost but has registered again. Its rack expects it and may already send it launches.
    package var isReturning = false
    /// The node was removed from the list. Its number isn't reused.
    package var isForgotten = false
    /// The node is lost and hasn't registered again.
    package var isLostForGood: Bool { isLost && !isReturning }
  }

  package private(set) var racks: [Rack] = []
  package private(set) var nodes: [NodeEntry] = []
  /// Drained nodes. They are a table of their own because each turn reads them, and mostly it is empty.
  package private(set) var drains: [NodeNumber: Drain] = [:]
  /// The current and future maintenance windows of the nodes that have any, sorted by start.
  package private(set) var windows: [NodeNumber: [MaintenanceWindow]] = [:]
  /// The windows that are over. They return if the leader's clock is set back.
  private(set) var pastWindows: [NodeNumber: [MaintenanceWindow]] = [:]
  private var rackNumbers: [String: RackNumber] = [:]
  private var nodeNumbers: [String: NodeNumber] = [:]

  package subscript(rack: RackNumber) -> Rack {
    @inline(__always) _read { yield racks.span[rack.index - 1] }
    @inline(__always) _modify { yield &racks[rack.index - 1] }
  }

  package subscript(node: NodeNumber) -> NodeEntry { nodes[node.index - 1] }

  package func rack(named name: String) -> RackNumber? { rackNumbers[name] }
  package func node(named name: String) -> NodeNumber? { nodeNumbers[name] }
  package func has(_ node: NodeNumber) -> Bool {
    node.index >= 1 && node.index <= nodes.count && !nodes[node.index - 1].isForgotten
  }
  func wasRemoved(_ node: NodeNumber) -> Bool { node.index >= 1 && node.index <= nodes.count && !has(node) }
  package var nextRack: RackNumber { RackNumber(UInt32(racks.count) + 1) }
  package var nextNode: NodeNumber { NodeNumber(UInt32(nodes.count) + 1) }
  package var rackList: [RackNumber] { racks.indices.map { RackNumber(UInt32($0) + 1) } }

  package mutating func grant(_ grant: RackOwnership) {
    if grant.rack == nextRack {
      racks.append(
        Rack(name: grant.name, incarnation: grant.incarnation, generation: grant.generation)
      )
      rackNumbers[grant.name] = grant.rack
    } else {
      self[grant.rack].incarnation = grant.incarnation
      self[grant.rack].generation = grant.generation
    }
    self[grant.rack].isSetByOperator = grant.isSetByOperator
  }

  package mutating func place(_ node: RegisteredNode, in rack: RackNumber) {
    if node.number == nextNode {
      nodes.append(
        NodeEntry(
          name: node.name,
          rack: rack,
          lowestGeneration: node.lowestGeneration,
          isVirtual: node.isVirtual
        )
      )
      nodeNumbers[node.name] = node.number
    } else {
      self[nodes[node.number.index - 1].rack].nodeCount -= 1
      nodes[node.number.index - 1].rack = rack
      nodes[node.number.index - 1].lowestGeneration = max(
        nodes[node.number.index - 1].lowestGeneration,
        node.lowestGeneration
      )
      nodes[node.number.index - 1].isReturning = nodes[node.number.index - 1].isLost
    }
    self[rack].nodeCount += 1
  }

  package mutating func mark(_ node: NodeNumber, lost: Bool, before attempt: AttemptID) {
    nodes[node.index - 1].isLost = lost
    nodes[node.index - 1].isReturning = false
    nodes[node.index - 1].lostBefore = lost ? attempt : .none
  }

  mutating func noteMove(of node: NodeNumber, before attempt: AttemptID) {
    nodes[node.index - 1].movedBefore = attempt
  }

  mutating func reset(_ node: NodeNumber, incarnation: UInt64, before attempt: AttemptID) {
    nodes[node.index - 1].incarnation = incarnation
    nodes[node.index - 1].resetBefore = attempt
  }

  /// Whether an attempt of a rack may have started on a node that has since lost its records, or was removed.
  func mayBeOnResetNode(_ attempt: AttemptID, of rack: RackNumber) -> Bool {
    nodes.contains { attempt < $0.resetBefore && ($0.rack == rack || attempt < $0.movedBefore) }
  }

  /// Whether an attempt of a rack may be on a lost node. Only for attempts without a reported start.
  package func mayBeOnLostNode(_ attempt: AttemptID, of rack: RackNumber) -> Bool {
    attempt < lostBefore(in: rack)
  }

  /// The rack's attempts from this one on can't be on a lost node, including nodes that have left the rack.
  func lostBefore(in rack: RackNumber) -> AttemptID {
    nodes.lazy.filter { $0.isLost && !$0.isForgotten }
      .map { max($0.rack == rack ? $0.lostBefore : .none, $0.movedBefore) }.max() ?? .none
  }

  package mutating func forget(_ node: NodeNumber) {
    let i = node.index - 1
    nodes[i].isForgotten = true
    nodeNumbers[nodes[i].name] = nil
    drains[node] = nil
    setWindows([], of: node)
    self[nodes[i].rack].nodeCount -= 1
  }

  package mutating func drain(_ node: NodeNumber, _ drain: Drain?) { drains[node] = drain }

  mutating func setWindows(_ all: [MaintenanceWindow], of node: NodeNumber) {
    let past = all.filter { $0.isOver }
    pastWindows[node] = past.isEmpty ? nil : past
    windows[node] = past.count == all.count ? nil : all.filter { !$0.isOver }
  }

  /// The windows of a node with the past ones, sorted by start.
  func allWindows(of node: NodeNumber) -> [MaintenanceWindow] {
    ((pastWindows[node] ?? []) + (windows[node] ?? [])).sorted { $0.period.lowerBound < $1.period.lowerBound }
  }

  package mutating func setKept(_ node: NodeNumber, _ isKept: Bool) { nodes[node.index - 1].isKept = isKept }

  /// Lowest generation that may command a node.
  package func generation(of node: NodeNumber) -> Generation {
    max(self[self[node].rack].generation, self[node].lowestGeneration)
  }

  /// Number of nodes in each rack, by rack number. Lost and removed nodes don't count.
  package var populations: [Int] {
    var counts = Array(repeating: 0, count: racks.count)
    for node in nodes where !node.isForgotten && !node.isLostForGood { counts[node.rack.index - 1] += 1 }
    return counts
  }

  /// Removed and forgotten nodes, by number.
  var removed: [NodeNumber] {
    nodes.indices.filter { nodes[$0].isForgotten }.map { NodeNumber(UInt32($0) + 1) }
  }

  /// Nodes that a rack should expect to register.
  package func expected(in rack: RackNumber) -> [RegisteredNode] {
    nodes.indices.compactMap { i in
      nodes[i].rack == rack && !nodes[i].isLostForGood && !nodes[i].isForgotten
        ? RegisteredNode(
          number: NodeNumber(UInt32(i) + 1),
          name: nodes[i].name,
          lowestGeneration: nodes[i].lowestGeneration
        ) : nil
    }
  }
}
