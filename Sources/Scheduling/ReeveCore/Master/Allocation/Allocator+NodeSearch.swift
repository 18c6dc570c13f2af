import HeapModule
import ReeveModel

/// The nodes on which the tasks of one request fit. They are scored once for a whole run of equal tasks.
struct NodeSearch {
  let request: AllocationRequest
  var needs: TaskNeeds { request.task.needs }
  let rule: PlacementRule
  /// `nil`: all nodes are equally welcome.
  let preference: NodePreference?
  /// The nodes that may have had room at the start.
  fileprivate(set) var nodes: NodeBitset
  fileprivate var candidates = Heap<ScoredNode>()
  /// Nodes that are worse than all `candidates`. Most searches need only the best node, and so no heap.
  fileprivate var laterCandidates: [ScoredNode] = []
  /// Number of tasks that the claims of each node still admit, and whether any of them limits that.
  ///
  /// Timelines lack the tasks of a quantum until their commit, so they would no longer know the start of a claim.
  fileprivate var admissions: [Int: (count: Int, claim: Int?)] = [:]

  /// The nodes that may still have room, the best first.
  var rankedNodes: [Int] { (candidates.unordered + laterCandidates).sorted().map { $0.index } }

  mutating func forgetAdmission(on node: Int) { admissions[node] = nil }

  fileprivate mutating func completeHeap() {
    guard !laterCandidates.isEmpty else { return }
    candidates = Heap(laterCandidates + candidates.unordered)
    laterCandidates = []
  }
}

// Predicts the nodes that racks will choose. The rack with the best node gets the task.
extension Allocator {
  /// Moves a request's own claimed nodes before all others, and those of other requests behind them.
  private static let claimPenalty = 1e6

  /// The nodes on which a request may start. The blocked requests that it passes claim theirs first.
  mutating func admit(
    _ request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) -> NodeBitset {
    let fitting = suitability.fittingNodes(for: request.shape, in: cluster)
    guard !fitting.isEmpty else { throw .noRoom }
    let untried =
      round.kind == .short ? try untriedNodes(among: fitting, for: request, cluster, queue) : fitting
    let allowed = cluster.allowedNodes(among: untried, for: request.shape, within: request.scope)
    guard cluster.suffice(allowed, for: request.shape) else { throw .noRoom }
    reviseGangPlans(cluster)
    // A request that the present claims already stop passes no other.
    let nodes = try admittingNodes(among: allowed, for: request, cluster)
    guard round.kind != .short, !round.unclaimed.isEmpty else { return nodes }
    // A task that uses its own claim passes only those that outrank it.
    let ownRanks = claims.ranks(openTo: request.key, on: nodes)
    claimNodes(before: request, cluster, queue, frameworks) { blocked in
      ownRanks?.allSatisfy { $0.isBetter(than: blocked.task.rank) } != true
    }
    return try admittingNodes(among: allowed, for: request, cluster)
  }

  private mutating func admittingNodes(
    among fitting: NodeBitset,
    for request: AllocationRequest,
    _ cluster: Cluster
  )
    throws(WaitReason) -> NodeBitset
  {
    guard fitting.intersects(claims.nodes) else { return fitting }
    var nodes = fitting
    var reason: WaitReason?
    let claimed = fitting.intersection(claims.nodes).members()
    round.steps += claimed.count / Self.claimsPerStep
    for node in claimed {
      guard case (0, let index?) = admission(of: request.task, on: node, cluster) else { continue }
      nodes[node] = false
      if reason == nil { reason = WaitReason(claims[node][index]) }
    }
    guard let reason, !cluster.suffice(nodes, for: request.shape) else { return nodes }
    if round.kind != .short { pass.releaseCountAtRefusal = pass.releaseCountAtRefusal ?? claims.releaseCount }
    throw reason
  }

  /// Scores the nodes on which a request may start.
  mutating func searchNodes(
    _ nodes: NodeBitset,
    for request: AllocationRequest,
    by preference: NodePreference? = nil,
    _ cluster: Cluster
  ) -> NodeSearch {
    var search = NodeSearch(
      request: request,
      rule: cluster.rule(for: request.shape),
      preference: preference,
      nodes: nodes
    )
    var candidates = suitability.scores(of: nodes, for: search.request.shape, by: search.rule, in: cluster)
    let awaited = claims.awaitedNodes
    for index in candidates.indices where search.preference != nil || awaited[candidates[index].index] {
      candidates[index].score = biasedScore(of: candidates[index], in: &search, cluster)
    }
    if let best = candidates.indices.min(by: { candidates[$0] < candidates[$1] }) {
      search.candidates.insert(candidates.remove(at: best))
      search.laterCandidates = candidates
    }
    return search
  }

  @inline(__always) private mutating func biasedScore(
    of scored: ScoredNode,
    in search: inout NodeSearch,
    _ cluster: Cluster
  ) -> Double {
    let node = scored.index
    guard claims.awaitedNodes[node] else {
      return search.preference?.score(of: scored, in: cluster.nodes.rows[node].rack) ?? scored.score
    }
    return scored.score + (claims.awaits(search.request.key, on: node) ? -1 : 1) * Self.claimPenalty
  }

  /// The best node, with the number of tasks that go there before the choice is repeated. `nil`: all are full.
  mutating func bestNode(in search: inout NodeSearch, _ cluster: Cluster) -> (
    node: Int, room: Int
  )? {
    while let node = search.candidates.min?.index {
      let room = room(on: node, in: &search, cluster)
      if room > 0 {
        return (node, min(room, cluster.nodes.rooms[node].runLength(of: search.needs, by: search.rule)))
      }
      search.candidates.removeMin()
      search.completeHeap()
    }
    return nil
  }

  /// Number of tasks that can start on a node of the search.
  mutating func room(on node: Int, in search: inout NodeSearch, _ cluster: Cluster) -> Int {
    let fittingCount = cluster.nodes.rooms[node].count(of: search.needs)
    let count = cluster.nodes.limit(fittingCount, on: node)
    guard count > 0, claims.nodes[node] else { return count }
    let admission = search.admissions[node] ?? admission(of: search.request.task, on: node, cluster)
    search.admissions[node] = admission
    return min(count, admission.count)
  }

  /// Charges tasks to a node. They use up their own claim there.
  ///
  /// Without an owner, the charge belongs to the next message to the node's rack.
  /// - Returns: the placement, with a cause if a claim has influenced it.
  mutating func charge(
    _ count: Int,
    to node: Int,
    for owner: NodeCharge.Owner? = nil,
    in search: inout NodeSearch,
    _ cluster: inout Cluster
  ) -> PredictedPlacement {
    var placement = PredictedPlacement(node: node, count: count)
    if claims.nodes[node] {
      if claims.awaitedNodes[node] { placement.cause = .bestFit }
      if search.admissions[node]?.claim != nil { placement.cause = .beside }
      if claims.awaits(search.request.key, on: node) { placement.cause = .gathered }
      search.admissions[node]?.count -= count
      claims.use(on: node, by: search.request.key, count: count)
      // Otherwise a user could keep nodes idle for ever, with a claim that its own urgent tasks always delay.
      claims.displaceClaims(on: node, outrankedBy: search.request.task.rank)
    }
    let rack = cluster.nodes.rows[node].rack
    let charge = NodeCharge(
      owner: owner ?? .batch(cluster.racks[rack].nextBatch),
      shape: search.request.shape,
      count: count,
      node: node
    )
    cluster.nodes.charge(charge, search.needs, to: rack)
    if search.candidates.min?.index == node, cluster.nodes.rooms[node].fits(search.needs) {
      var scored = cluster.nodes.score(node, for: search.needs, by: search.rule)
      scored.score = biasedScore(of: scored, in: &search, cluster)
      if search.candidates.replaceMin(with: scored) < scored { search.completeHeap() }
    }
    return placement
  }

  /// Notes that a request was next and can't start. Requests that suit no node are ignored.
  mutating func block(
    _ request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard !suitability.suitableNodes(for: request.shape, in: cluster).isEmpty else { return }
    // Keeping claims passes the tasks that outrank them, so these choose first.
    if !claims.nodes(of: request.key).isEmpty {
      claimNodes(before: request, cluster, queue, frameworks) { $0.task.rank.outranks(request.task.rank) }
    }
    reviseClaims(of: request, cluster, queue, frameworks)
    queue.ready.shares.noteWait(of: request.member)
    if round.blocked.last?.key.framework != request.key.framework { contenders.insert(request.key.framework) }
    round.block(request)
    guard round.kind != .short else { return }
    renewKeptLimits(for: request, cluster)
    pass.block(request)
    claimNodes(forOvertaken: request, cluster, queue, frameworks)
  }
}
