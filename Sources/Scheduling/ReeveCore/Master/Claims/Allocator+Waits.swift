import OrderedCollections
import ReeveModel

/// The first task of a blocked request that has searched for nodes to claim.
struct WaitingTask: Sendable {
  /// The request at its last search.
  var request: AllocationRequest
  /// The start of the wait. It begins again when an equal task starts.
  var since: Instant
  /// The search that has led to its present claims.
  var firstSearch: Instant
  /// The next time at which its claims are reviewed without an event.
  var reviewAt = Instant.distantPast
  /// A node with an endless attempt that the last search has found.
  var obstacle: (node: Int, blocker: TaskNumber?)?
  /// The last plan of a gang, and the `placementCount` of the pass at that time.
  var plan: GangPlan?
  var placementCount = 0
  /// The end of a gang's wait for fewer racks. `nil`: it hasn't fitted anywhere yet.
  var rackDeadline: Instant?
}

// The search for nodes that single tasks and gangs can claim.
extension Allocator {
  /// A step looks at this many claims.
  static let claimsPerStep = 32
  /// Without this pause, most rounds of a hurried forecast would only review a claim.
  private static let hurriedReviewPause = TimeSpan.seconds(60)

  /// The node with an endless attempt, if such attempts leave a request nothing to claim.
  func obstacle(to request: RequestKey) -> (node: Int, blocker: TaskNumber?)? {
    waits.isEmpty || !claims.nodes(of: request).isEmpty ? nil : waits[request]?.obstacle
  }

  var hasSearchStepsLeft: Bool { round.searchSteps < settings.budgets.stepsPerRound }

  /// Whether a request may examine other nodes than its own now.
  func maySearchNodes(for request: RequestKey) -> Bool {
    round.kind != .short && hasSearchStepsLeft && pass.hasSearchStepsLeft(for: request.owner)
  }

  mutating func spendSearchSteps(_ count: Int, for request: RequestKey) {
    guard count > 0 else { return }
    round.steps += count
    round.searchSteps += count
    if round.kind != .short { pass.searchSteps[request.owner, default: 0] += count }
  }

  mutating func beginSearch(for request: AllocationRequest) {
    var wait = waits[request.key] ?? WaitingTask(request: request, since: round.now, firstSearch: round.now)
    if wait.request.run?.front.first != request.run?.front.first {
      wait.since = round.now
      wait.rackDeadline = nil
    }
    if claims.nodes(of: request.key).isEmpty {
      wait.firstSearch = round.now
      wait.reviewAt = .distantPast
    }
    wait.request = request
    wait.obstacle = nil
    waits[request.key] = wait
  }

  mutating func scheduleReview(at time: Instant) {
    guard round.now < time, time < .distantFuture else { return }
    scheduleRound(at: isHurried ? max(time, round.now + Self.hurriedReviewPause) : time)
  }

  /// The further nodes that a request can claim at once, and those that other waiting tasks get before it.
  mutating func claimableNodes(for request: AllocationRequest, _ cluster: Cluster) -> (
    unclaimed: NodeBitset, awaited: NodeBitset
  ) {
    pass.searchers.insert(request.key)
    spendSearchSteps(claims.awaitedNodes.count / Self.claimsPerStep, for: request.key)
    var nodes = cluster.allowedNodes(among: request.nodes, for: request.shape, within: request.scope)
    for node in claims.nodes(of: request.key) { nodes[node] = false }
    let awaited = claims.awaitedNodes(before: request.task).intersection(nodes)
    return (nodes.subtracting(awaited), awaited)
  }

  /// Whether a passed request may claim nodes behind the claims of others.
  ///
  /// Otherwise a rival could renew its claims for ever, while the request's own user or role uses up their share.
  /// Behind a task that outranks it, it only has to wait.
  func mayStandInLine(_ request: AllocationRequest, on nodes: NodeBitset) -> Bool {
    !nodes.isEmpty && claims.nodes(of: request.key).isEmpty && !claims.outrank(request.task.rank, on: nodes)
  }

  /// The future of a node for a request, with the latest start of its task. `nil`: an endless attempt is in the way.
  mutating func outlook(of request: AllocationRequest, on node: Int, _ cluster: Cluster) -> (
    timeline: NodeTimeline, start: StartBound
  )? {
    var timeline = timeline(of: node, cluster)
    if claims.nodes[node] {
      updateClaims(on: node, cluster)
      let gapLength = cluster.shapes.isGang(request.shape) ? nil : request.task.bound
      claims.addClaims(before: request.task, gapLength: gapLength, on: node, to: &timeline)
    }
    spendSearchSteps(1 + timeline.occupants.count / AllocationRound.attemptsPerStep, for: request.key)
    let start = timeline.start(of: request.task.needs, waitingSince: waits[request.key]?.since ?? round.now)
    guard let endless = start.endlessFrom, endless <= round.now else { return (timeline, start) }
    if waits[request.key]?.obstacle == nil { waits[request.key]?.obstacle = (node, start.blocker) }
    return nil
  }

  /// Claims on the same nodes as before keep their place in line.
  mutating func replaceClaims(of request: RequestKey, by newClaims: [Claim]) {
    let formerNodes = Set(claims.nodes(of: request))
    for claim in newClaims where !formerNodes.contains(claim.node) { claims.add(claim) }
    for node in formerNodes.subtracting(newClaims.map(\.node)).sorted() { claims.release(node, of: request) }
  }

  /// The policy limits only the claims of the queue.
  private var claimingLanes: [RequestKey] { claims.nodesByRequest.keys.filter { $0.lane != nil } }

  /// The number of further tasks for which the policy allows claims, if a task displaces those that it outranks.
  func claimsLeft(for task: Applicant, _ cluster: Cluster) -> Int {
    guard let limit = cluster.state.policy.reservationsMax, task.key.lane != nil else { return .max }
    let others = claimingLanes.filter { claims.rank(of: $0).map(task.rank.outranks) != true }
    return others.reduce(limit) { $0 - claimedTaskCount(of: $1, cluster) }
  }

  mutating func enforceClaimLimit(for task: Applicant, _ cluster: Cluster) {
    guard let limit = cluster.state.policy.reservationsMax, task.key.lane != nil else { return }
    var count = claimingLanes.reduce(0) { $0 + claimedTaskCount(of: $1, cluster) }
    for key in claimingLanes.reversed()
    where count > limit && claims.rank(of: key).map(task.rank.outranks) == true {
      count -= claimedTaskCount(of: key, cluster)
      claims.trim(key, to: 0)
    }
  }

  func claimedTaskCount(of request: RequestKey, _ cluster: Cluster) -> Int {
    let count = claims.nodes(of: request).count
    return cluster.shapes.isGang(request.shape) ? min(count, 1) : count
  }

  /// The timeline of a node. The attempts that are being stopped end now.
  mutating func timeline(of node: Int, _ cluster: Cluster) -> NodeTimeline {
    var timeline = round.timeline(of: node, in: cluster)
    var stopping: [Int] = []
    for index in timeline.occupants.indices
    where timeline.occupants[index].isKilled || timeline.occupants[index].nodes > 1 || !gangs.victims.isEmpty
    {
      if isStopping(timeline.occupants[index].name.task, cluster) { stopping.append(index) }
    }
    timeline.endOccupants(at: stopping)
    return timeline
  }
}
