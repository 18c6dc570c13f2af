import HeapModule
import ReeveModel

/// The nodes on which the tasks of one request fit. They are scored once for a whole run of equal tasks.
struct NodeSearch {
  let request: AllocationRequest
  let needs: TaskNeeds
  let rule: PlacementRule
  /// `nil`: all nodes are equally welcome.
  let preference: NodePreference?
  /// The nodes that may have had room at the start.
  fileprivate(set) var nodes: NodeBitset
  /// The index in `HoldRefusals`. `nil`: no room is held.
  fileprivate var taskClass: Int?
  fileprivate var candidates = Heap<ScoredNode>()
  /// Nodes that are worse than all `candidates`. Most searches need only the best node, and so no heap.
  fileprivate var laterCandidates: [ScoredNode] = []
  /// Nodes that are only scored when all candidates are full.
  fileprivate var unscored = NodeBitset()
  /// Number of tasks that each reserved node still admits.
  fileprivate var backfillAllowance: [Int: Int] = [:]

  /// The nodes that may still have room, the best first.
  var rankedNodes: [Int] { (candidates.unordered + laterCandidates).sorted().map { $0.index } }

  fileprivate mutating func completeHeap() {
    guard !laterCandidates.isEmpty else { return }
    (candidates, laterCandidates) = (Heap(laterCandidates + candidates.unordered), [])
  }
}

// Predicts the nodes that racks will choose. The rack with the best node gets the task.
extension Allocator {
  /// Moves a request's own reserved nodes before all others, and those of other requests behind them.
  private static let reservationPenalty = 1e6

  /// Finds the nodes for a request, after reserving nodes for the blocked requests that it would pass.
  mutating func searchNodes(
    for request: AllocationRequest,
    by preference: NodePreference? = nil,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) -> NodeSearch {
    let fitting = cluster.nodes.fittingNodes(for: request.shape, in: cluster.shapes)
    guard let fittingNode = fitting.first else { throw .noRoom }
    let allowed = cluster.allowedNodes(among: fitting, for: request.shape, within: request.scope)
    guard let firstNode = allowed.first else {
      throw request.scope.barredNodes[fittingNode] ? .maintenance(fittingNode, request.timeNeed) : .noRoom
    }
    refreshGangPlans(&cluster, queue, frameworks)
    var search = NodeSearch(
      request: request,
      needs: cluster.shapes.needs(of: request.shape),
      rule: cluster.rule(for: request.shape),
      preference: preference,
      nodes: allowed
    )
    if !round.unreserved.isEmpty {
      // A request that the present holds already stop passes no other.
      var (rest, missingCount, staysInGPURooms) = (allowed, cluster.shapes[request.shape].nodes, true)
      skipRefusingNodes(in: &search, &cluster)
      for node in search.nodes.members() {
        guard room(on: node, in: &search, &cluster) > 0 else { continue }
        (rest[node], missingCount) = (false, missingCount - 1)
        if staysInGPURooms { staysInGPURooms = countInGPURoom(of: request, on: node, &cluster) > 0 }
        if missingCount <= 0, !staysInGPURooms { break }
      }
      guard missingCount <= 0 else { throw obstacle(to: request, on: rest.first ?? firstNode, &cluster) }
      reserveNodes(before: request, staysInGPURooms: staysInGPURooms, &cluster, queue, frameworks)
      (search.nodes, search.backfillAllowance) = (allowed, [:])
    }
    skipRefusingNodes(in: &search, &cluster)
    var nodes = search.nodes
    if isBusy, search.rule == .pack, preference == nil,
      nodes.count > settings.budgets.scoredNodesMax + holds.count,
      !cluster.shapes.isGang(request.shape)
    {
      nodes = nodes.subtracting(holds.nodes).prefix(atLeast: settings.budgets.scoredNodesMax)
      for node in holds.nodes(of: request.key) { nodes[node] = search.nodes[node] }
      search.unscored = search.nodes.subtracting(nodes)
      if !search.unscored.isEmpty { round.hasUnscoredNodes = true }
    }
    setCandidates(nodes, of: &search, &cluster)
    guard bestNode(in: &search, &cluster) != nil else { throw obstacle(to: request, on: firstNode, &cluster) }
    return search
  }

  /// Scores nodes for a search that has no candidates.
  private mutating func setCandidates(
    _ nodes: NodeBitset,
    of search: inout NodeSearch,
    _ cluster: inout Cluster
  ) {
    var candidates = cluster.nodes.scores(of: nodes, for: search.request.shape, search.needs, by: search.rule)
    let (held, hasPreference) = (holds.nodes, search.preference != nil)
    for index in candidates.indices where hasPreference || held[candidates[index].index] {
      candidates[index].score = biasedScore(of: candidates[index], in: &search, &cluster)
    }
    if let best = candidates.indices.min(by: { candidates[$0] < candidates[$1] }) {
      search.candidates.insert(candidates.remove(at: best))
      search.laterCandidates = candidates
    }
  }

  /// Removes the nodes from a search that have refused equal tasks, and haven't changed since.
  private mutating func skipRefusingNodes(in search: inout NodeSearch, _ cluster: inout Cluster) {
    guard holds.count > 0 || !holds.gpuRooms.isEmpty else { return }
    let request = search.request
    let index = holds.refusals.refresh(
      HoldRefusals.TaskClass(
        shape: request.shape,
        limit: request.run?.limit,
        gpuDutyPriority: request.gpuDuty?.priority,
        exemptRole: cluster.state.policy.backfills || request.run == nil ? nil : request.role
      )
    )
    var refusing = holds.refusals.classes[index]
    for node in holds.nodes(of: request.key) { refusing.byGPURoom[node] = false }
    for node in refusing.byHold.members(besides: round.binding) {
      if !isBound(request, byReservationOn: node) { refusing.byHold[node] = false }
    }
    search.nodes.subtract(refusing.byGPURoom)
    search.nodes.subtract(refusing.byHold)
    search.taskClass = index
  }

  /// The reason why a request can't use a node on which it fits.
  mutating func obstacle(to request: AllocationRequest, on node: Int, _ cluster: inout Cluster) -> WaitReason
  {
    if request.scope.barredNodes[node] { return .maintenance(node, request.timeNeed) }
    if let room = holds.gpuRooms[node], countBesideGPURoom(of: request, on: node, &cluster) == 0 {
      return .gpuRoom(node, for: room.owner)
    }
    return holds[node].map { .heldNode(node, for: $0.request) } ?? .noRoom
  }

  @inline(__always) private mutating func biasedScore(
    of scored: ScoredNode,
    in search: inout NodeSearch,
    _ cluster: inout Cluster
  ) -> Double {
    let node = scored.index
    guard holds.nodes[node] else {
      return search.preference?.score(of: scored, in: cluster.nodes.rows[node].rack) ?? scored.score
    }
    return scored.score + (holds[node]?.request == search.request.key ? -1 : 1) * Self.reservationPenalty
  }

  /// The best node, with the number of tasks that go there before the choice is repeated. `nil`: all are full.
  mutating func bestNode(in search: inout NodeSearch, _ cluster: inout Cluster) -> (
    node: Int, room: Int
  )? {
    while let node = search.candidates.min?.index {
      let room = room(on: node, in: &search, &cluster)
      if room > 0 {
        return (node, min(room, cluster.nodes.rooms[node].runLength(of: search.needs, by: search.rule)))
      }
      search.candidates.removeMin()
      search.completeHeap()
      guard search.candidates.isEmpty, !search.unscored.isEmpty else { continue }
      let fitting = cluster.nodes.fittingNodes(for: search.request.shape, in: cluster.shapes)
      let rest = fitting.intersection(search.unscored)
      search.unscored = NodeBitset()
      setCandidates(rest, of: &search, &cluster)
    }
    return nil
  }

  /// Number of tasks that can start on a node of the search.
  mutating func room(on node: Int, in search: inout NodeSearch, _ cluster: inout Cluster) -> Int {
    guard !search.request.scope.barredNodes[node] else { return 0 }
    var countMax = Int.max
    if holds.gpuRoomNodes[node] { countMax = countBesideGPURoom(of: search.request, on: node, &cluster) }
    guard countMax > 0 else {
      if let index = search.taskClass { holds.refusals.classes[index].byGPURoom[node] = true }
      return 0
    }
    let fittingCount = cluster.nodes.rooms[node].count(of: search.needs)
    let count = min(countMax, cluster.nodes.limit(fittingCount, on: node))
    guard count > 0, isBound(search.request, byReservationOn: node) else { return count }
    if let backfillAllowance = search.backfillAllowance[node] { return min(count, backfillAllowance) }
    let backfillAllowance = backfillCount(of: search.request, on: node, &cluster)
    if backfillAllowance > 0 {
      search.backfillAllowance[node] = backfillAllowance
    } else if let index = search.taskClass {
      holds.refusals.classes[index].byHold[node] = true
    }
    return min(count, backfillAllowance)
  }

  /// Charges tasks to a node. A reservation that doesn't bind them ends.
  ///
  /// Without an owner, the charge belongs to the next message to the node's rack.
  /// - Returns: the placement, with a cause if the node is or was reserved.
  mutating func charge(
    _ count: Int,
    to node: Int,
    for owner: NodeCharge.Owner? = nil,
    in search: inout NodeSearch,
    _ cluster: inout Cluster
  ) -> PredictedPlacement {
    var placement = PredictedPlacement(node: node, count: count)
    if holds.nodes[node] {
      if let backfillAllowance = search.backfillAllowance[node] {
        (search.backfillAllowance[node], placement.cause) = (backfillAllowance - count, .beside)
      } else if owner != .round {
        placement.cause = holds[node]?.request == search.request.key ? .gathered : .bestFit
        holds.override(on: node)
      }
    } else if holds.isClosedToRack(node) {
      placement.cause = search.needs.gpuMillis > 0 && holds.gpuRooms[node] != nil ? nil : .beside
    }
    if search.needs.gpuMillis > 0 { holds.useGPURoom(on: node, for: search.needs, count: count) }
    let rack = cluster.nodes.rows[node].rack
    let charge = NodeCharge(
      owner: owner ?? .batch(cluster.racks[rack].nextBatch),
      shape: search.request.shape,
      count: count,
      node: node
    )
    cluster.nodes.charge(charge, search.needs, to: rack)
    holds.refusals.forget(node)
    if search.candidates.min?.index == node, cluster.nodes.rooms[node].fits(search.needs) {
      var scored = cluster.nodes.score(node, for: search.needs, by: search.rule)
      scored.score = biasedScore(of: scored, in: &search, &cluster)
      if search.candidates.replaceMin(with: scored) < scored { search.completeHeap() }
    }
    return placement
  }

  /// Notes that a request was next and can't start. Requests that suit no node are ignored.
  mutating func block(
    _ request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard !cluster.suitableNodes(for: request.shape).isEmpty else { return }
    // Keeping a reserved node passes the owner's earlier tasks and more urgent ones, so these choose first.
    if let run = request.run, !holds.nodes(of: request.key).isEmpty,
      round.hasUnreservedLane(before: run)
    {
      reserveNodes(before: request, &cluster, queue, frameworks)
    }
    for node in holds.nodes(of: request.key) where request.gpuDuty != nil {
      holds[node]?.leavesGPURoom = true
    }
    queue.ready.shares.noteWait(of: request.member)
    keepHeldLimits(for: request, &cluster)
    round.block(request, reserved: holds.nodes(of: request.key))
    if gangs.successor?.key == request.key {
      _ = reserveNodes(for: request, before: request, &cluster, queue, frameworks)
    }
  }
}
