import OrderedCollections
package import ReeveModel

/// The claims on all nodes. A task may start if it delays no claim of a better rank.
package struct ClaimTable: Sendable {
  private struct Row: Sendable {
    /// Standing claims, and then those of waiting tasks, the oldest first.
    var claims: [Claim] = []
    /// The window of each claim, and the revision of the node for which they hold.
    var windows: [BackfillWindow] = []
    var revision: UInt64?
    var barriers: [Barrier] = []

    var standingCount: Int { claims.count { $0.requestRank == nil } }
  }

  /// By index in `OfferedNodes`.
  private var rows: [Row] = []
  /// The nodes with a standing claim, and those among them where it has an end.
  private var standingNodes = NodeBitset()
  private(set) var brieflyClaimedNodes = NodeBitset()
  /// The nodes with claims that bind only some requests, until `confirmAll`.
  private var suspendedNodes = NodeBitset()
  /// The nodes whose claims may leave more room than at the last `takeReleasedNodes`.
  private var releasedNodes = NodeBitset()
  private var barriers: [Barrier: NodeBitset] = [:]
  /// The nodes with any claim, and those with a claim of a waiting task.
  private(set) var nodes = NodeBitset()
  private(set) var awaitedNodes = NodeBitset()
  /// The nodes whose room an owner is going to use.
  private(set) var ownedNodes = NodeBitset()
  /// The nodes of each request with claims. The oldest requests and nodes come first.
  private(set) var nodesByRequest: OrderedDictionary<RequestKey, [Int]> = [:]
  /// The number of times that a waiting task has given up a node without starting there.
  private(set) var releaseCount = 0

  package init() {}

  package subscript(node: Int) -> [Claim] { node < rows.count ? rows[node].claims : [] }

  package func nodes(of request: RequestKey) -> [Int] {
    nodesByRequest.isEmpty ? [] : nodesByRequest[request] ?? []
  }

  /// Whether a task of a request waits for a node.
  func awaits(_ request: RequestKey, on node: Int) -> Bool {
    awaitedNodes[node] && index(ofClaimAwaitedBy: request, on: node) != nil
  }

  /// The requests whose tasks wait for some nodes.
  func owners(on nodes: NodeBitset) -> OrderedSet<RequestKey> {
    OrderedSet(nodes.members().flatMap { self[$0].compactMap { $0.requestRank == nil ? nil : $0.owner } })
  }

  private func index(ofClaimAwaitedBy request: RequestKey, on node: Int) -> Int? {
    let claims = rows[node].claims
    return claims.indices.first { claims[$0].isAwaited(by: request) }
  }

  // MARK: Admission

  /// Whether `admission` first needs an `update` of a node.
  func isOutdated(_ node: Int, revision: UInt64) -> Bool { rows[node].revision != revision }

  /// Computes when each claim of a node starts, and which room it leaves then.
  package mutating func update(_ node: Int, from timeline: NodeTimeline, revision: UInt64) {
    rows[node].windows.removeAll(keepingCapacity: true)
    for (index, claim) in rows[node].claims.enumerated() {
      var timeline = timeline
      for earlier in 0..<index where rows[node].claims[earlier].precedes(claim) {
        let rival = rows[node].claims[earlier]
        guard !timeline.hasGap(before: rival, for: claim.needs, lasting: claim.gapLength) else { continue }
        timeline.add(rival, startingAt: rows[node].windows[earlier].start)
      }
      rows[node].windows.append(timeline.window(for: claim))
    }
    rows[node].revision = revision
  }

  /// The number of tasks that can start on a node now without delaying a claim of a better rank.
  /// - Returns: also the index of the claim that admits the fewest. `nil`: none limits them.
  package func admission(of task: Applicant, on node: Int, at now: Instant) -> (count: Int, claim: Int?) {
    var admission: (count: Int, claim: Int?) = (.max, nil)
    // The spans avoid a copy of each claim.
    let row = rows[node]
    let claims = row.claims.span
    let windows = row.windows.span
    for index in claims.indices
    where claims[index].rank.isBetter(than: task.rank) && !claims[index].isOpen(to: task.key) {
      let end = (claims[index].stopsTasks ? task.boundWithStop : task.bound).map { now + $0 }
      var count = windows[index].admittedCount(of: task.needs, until: end)
      // Tasks that use their own claim have its rank.
      for own in 0..<index where claims[own].isOpen(to: task.key) && claims[own].precedes(claims[index]) {
        count = max(count, claims[own].count)
      }
      if count < admission.count { admission = (count, index) }
    }
    return admission
  }

  /// Whether some room is missing at the start of a waiting task, if it is taken until `end`. `nil`: for ever.
  func delaysWaitingTask(_ needs: TaskNeeds, on node: Int, until end: Instant?) -> Bool {
    zip(rows[node].claims, rows[node].windows).contains { claim, window in
      claim.requestRank != nil && window.admittedCount(of: needs, until: end) == 0
    }
  }

  /// The latest start of a claim, as of the last `update`. `nil`: unknown.
  func start(ofClaim index: Int, on node: Int) -> Instant? {
    index < rows[node].windows.count ? rows[node].windows[index].start : nil
  }

  /// The last waiting request that gets a node before another one, as of the last `update`.
  func predecessor(of request: RequestKey, on node: Int) -> RequestKey? {
    guard let own = index(ofClaimAwaitedBy: request, on: node) else { return nil }
    let ownStart = start(ofClaim: own, on: node) ?? .distantFuture
    let claims = self[node]
    let earlier = (0..<own).filter {
      claims[$0].requestRank != nil && claims[$0].gapEnd ?? .distantPast <= ownStart
    }
    let starts = earlier.map { (start(ofClaim: $0, on: node) ?? .distantFuture, $0) }
    return starts.max { $0 < $1 }.flatMap { claims[$0.1].owner }
  }

  // MARK: Planning

  /// Adds the claims that a task must wait for to the timeline of a node. With a `gapLength`, it may end before a plan.
  package func addClaims(
    before task: Applicant,
    gapLength: TimeSpan? = nil,
    on node: Int,
    to timeline: inout NodeTimeline
  ) {
    for (index, claim) in self[node].enumerated() {
      if claim.isAwaited(by: task.key) { return }
      guard claim.rank.isBetter(than: task.rank) else { continue }
      guard !timeline.hasGap(before: claim, for: task.needs, lasting: gapLength) else { continue }
      timeline.add(claim, startingAt: rows[node].windows[index].start)
    }
  }

  /// The nodes that other waiting tasks get before a task.
  func awaitedNodes(before task: Applicant) -> NodeBitset {
    var nodes = NodeBitset()
    for node in awaitedNodes.members() {
      for claim in rows[node].claims {
        guard let rank = claim.requestRank else { continue }
        guard claim.owner != task.key else { break }
        if !task.rank.outranks(rank) { nodes[node] = true }
      }
    }
    return nodes
  }

  /// Whether any waiting task on some nodes outranks a request.
  func outrank(_ rank: RequestRank, on nodes: NodeBitset) -> Bool {
    nodes.members().contains { self[$0].contains { $0.requestRank?.outranks(rank) == true } }
  }

  /// The ranks of the claims that a request would use on some nodes. `nil`: one of the nodes has none for it.
  func ranks(openTo request: RequestKey, on nodes: NodeBitset) -> Set<Claim.Rank>? {
    guard nodes.subtracting(ownedNodes).isEmpty else { return nil }
    var ranks: Set<Claim.Rank> = []
    for node in nodes.members() {
      guard let claim = self[node].first(where: { $0.isOpen(to: request) }) else { return nil }
      ranks.insert(claim.rank)
    }
    return ranks
  }

  func rank(of request: RequestKey) -> RequestRank? {
    nodes(of: request).first.flatMap { rows[$0].claims.last { $0.owner == request }?.requestRank }
  }

  var hasBarriers: Bool { !barriers.isEmpty }

  /// The nodes for which a task would wait in vain, because claims without an end are in its way.
  func nodes(barring task: Applicant, at now: Instant) -> NodeBitset {
    var barred = NodeBitset()
    for (barrier, nodes) in barriers where barrier.latestStart(of: task) < now { barred.formUnion(nodes) }
    return barred
  }

  /// The time by which a task must start on a node, and the claim without an end that bars it afterwards.
  func deadline(for task: Applicant, on node: Int, ofSize total: Resources) -> (time: Instant, claim: Claim)?
  {
    guard hasBarriers else { return nil }
    let deadlines = Barrier.all(of: self[node], onNodeOfSize: total).map {
      (time: $0.barrier.latestStart(of: task), claim: $0.claim)
    }
    return deadlines.min { $0.time < $1.time }
  }

  /// The resources that standing claims keep from a task now.
  func amounts(keptFrom task: Applicant, on node: Int) -> Resources {
    let kept = self[node].filter { $0.requestRank == nil && $0.rank.isBetter(than: task.rank) }
    return kept.reduce(.zero) { $0 + $1.amounts }
  }

  /// The number of tasks of a shape for which standing claims keep room, on all but some nodes.
  func standingTaskCount(of shape: ShapeNumber, besides nodes: NodeBitset) -> Int {
    var count = 0
    for node in standingNodes.members(besides: nodes) {
      let claims = rows[node].claims
      for index in claims.indices
      where claims[index].requestRank == nil && claims[index].owner?.shape == shape {
        count += claims[index].count
        if claims[index].inherited != .zero {
          count += claims[index].needs.resources.count(in: claims[index].inherited)
        }
      }
    }
    return count
  }

  // MARK: Changes

  /// Replaces all claims that belong to no single waiting task.
  package mutating func replaceStanding(by claims: [Claim], _ rooms: CapacityIndex) {
    replaceStanding(on: standingNodes, by: claims, rooms)
  }

  /// Replaces the standing claims of some nodes, and of all that get one.
  mutating func replaceStanding(on nodes: NodeBitset, by claims: [Claim], _ rooms: CapacityIndex) {
    guard !claims.isEmpty || nodes.intersects(standingNodes) else { return }
    let claimsByNode = Dictionary(grouping: claims, by: \.node)
    for node in nodes.members() where claimsByNode[node] == nil { replaceStanding(on: node, by: [], rooms) }
    for (node, claims) in claimsByNode { replaceStanding(on: node, by: claims, rooms) }
  }

  private mutating func replaceStanding(on node: Int, by claims: [Claim], _ rooms: CapacityIndex) {
    let count = node < rows.count ? rows[node].standingCount : 0
    guard !self[node].prefix(count).elementsEqual(claims) else { return }
    change(node) { $0.replaceSubrange(..<count, with: claims) }
    standingNodes[node] = !claims.isEmpty
    brieflyClaimedNodes[node] = claims.contains { $0.end != .never }
    if count > 0 { releasedNodes[node] = true }
    for barrier in rows[node].barriers {
      barriers[barrier]?[node] = false
      if barriers[barrier]?.isEmpty == true { barriers[barrier] = nil }
    }
    rows[node].barriers = Barrier.all(of: claims, onNodeOfSize: rooms[node].total).map(\.barrier)
    for barrier in rows[node].barriers { barriers[barrier, default: NodeBitset()][node] = true }
  }

  /// Adds a claim. A waiting task displaces those that it outranks, and stands in line behind the others.
  package mutating func add(_ claim: Claim) {
    guard let request = claim.owner, let rank = claim.requestRank else {
      standingNodes[claim.node] = true
      brieflyClaimedNodes[claim.node] = true
      return change(claim.node) { $0.insert(claim, at: 0) }
    }
    displaceClaims(on: claim.node, outrankedBy: rank)
    change(claim.node) { $0.append(claim) }
    nodesByRequest[request, default: []].append(claim.node)
  }

  mutating func displaceClaims(on node: Int, outrankedBy rank: RequestRank) {
    for claim in self[node] where claim.requestRank.map(rank.outranks) == true { displace(claim) }
  }

  /// Takes a node from all waiting tasks.
  mutating func displaceAll(on node: Int) {
    for claim in self[node] where claim.requestRank != nil { displace(claim) }
  }

  mutating func displace(_ request: RequestKey, from node: Int) {
    for claim in self[node] where claim.isAwaited(by: request) { displace(claim) }
  }

  private mutating func displace(_ claim: Claim) {
    guard let owner = claim.owner else { return }
    if claim.isIndispensable { trim(owner, to: 0) } else { release(claim.node, of: owner) }
  }

  /// Gives the claims of a request a new rank and start. Claims that are then out of order are displaced.
  ///
  /// The first `firmCount` claims also bind the requests that come earlier in the round.
  package mutating func setRank(of task: Applicant, start: Instant?, firmCount: Int = .max) {
    for (number, node) in nodes(of: task.key).enumerated() {
      var rank = task.rank
      rank.isPending = number >= firmCount
      if rank.isPending { suspendedNodes[node] = true }
      guard let index = index(ofClaimAwaitedBy: task.key, on: node) else { continue }
      if rows[node].claims[index].renew(rank: rank, start: start, bound: task.bound) {
        rows[node].revision = nil
      }
      for earlier in self[node].prefix(index)
      where earlier.requestRank.map({ !$0.isPending && task.rank.outranks($0) }) == true {
        displace(earlier)
      }
    }
  }

  /// Lets a request's claims on some nodes bind only the requests that come after it, except the first `firmCount`.
  mutating func suspend(_ request: RequestKey, firmCount: Int, on isIncluded: (Int) -> Bool) {
    for node in nodes(of: request).dropFirst(firmCount) where isIncluded(node) {
      guard let index = index(ofClaimAwaitedBy: request, on: node) else { continue }
      rows[node].claims[index].setPending(true)
      suspendedNodes[node] = true
    }
  }

  /// Lets all claims bind again. The next round may not serve their owners.
  mutating func confirmAll() {
    for node in suspendedNodes.members() {
      for index in rows[node].claims.indices { rows[node].claims[index].setPending(false) }
    }
    suspendedNodes = NodeBitset()
  }

  mutating func takeReleasedNodes() -> NodeBitset {
    defer { releasedNodes = NodeBitset() }
    return releasedNodes
  }

  mutating func forgetReleases(on nodes: NodeBitset) { releasedNodes.subtract(nodes) }

  /// Takes tasks that start on a node out of the claim that is open to them.
  package mutating func use(on node: Int, by request: RequestKey, count: Int) {
    if awaits(request, on: node) { remove(node, of: request) }
    guard let index = self[node].firstIndex(where: { $0.isOpen(to: request) }) else { return }
    change(node) { claims in
      let usedCount = min(count, claims[index].count)
      claims[index].count -= usedCount
      claims[index].inherited += claims[index].needs.resources * usedCount
    }
  }

  mutating func release(_ node: Int, of request: RequestKey) {
    releaseCount += 1
    releasedNodes[node] = true
    remove(node, of: request)
  }

  private mutating func remove(_ node: Int, of request: RequestKey) {
    guard let index = nodes(of: request).firstIndex(of: node) else { return }
    nodesByRequest[request]?.remove(at: index)
    if nodesByRequest[request]?.isEmpty == true { nodesByRequest[request] = nil }
    change(node) { $0.removeAll { $0.isAwaited(by: request) } }
  }

  /// Releases the newest claims of a request, until at most `count` are left.
  package mutating func trim(_ request: RequestKey, to count: Int) {
    for node in nodes(of: request).dropFirst(max(0, count)) { release(node, of: request) }
  }

  private mutating func change(_ node: Int, _ body: (inout [Claim]) -> Void) {
    while rows.count <= node { rows.append(Row()) }
    body(&rows[node].claims)
    rows[node].revision = nil
    nodes[node] = !rows[node].claims.isEmpty
    awaitedNodes[node] = rows[node].claims.last?.requestRank != nil
    ownedNodes[node] = rows[node].claims.contains { $0.owner != nil && $0.count > 0 }
  }

  var standingShapes: [ShapeNumber] {
    standingNodes.members().flatMap { self[$0].compactMap { $0.owner?.shape } }
  }
}

/// The effect of a claim without an end. Most nodes have equal ones, so each is examined once for all of them.
private struct Barrier: Hashable {
  let rank: Claim.Rank
  let start: Instant?
  let stopsTasks: Bool
  /// The resources besides this claim and the earlier ones. `nil`: it takes the whole node.
  let rest: Resources?

  static func all(of claims: [Claim], onNodeOfSize total: Resources) -> [(barrier: Barrier, claim: Claim)] {
    var rest = total
    return claims.filter { $0.end == .never }.map { claim in
      rest -= claim.amounts + claim.inherited
      let room = claim.needs.isExclusive ? nil : rest.orZero
      return (Barrier(rank: claim.rank, start: claim.start, stopsTasks: claim.stopsTasks, rest: room), claim)
    }
  }

  func latestStart(of task: Applicant) -> Instant {
    let fitsBeside = !task.needs.isExclusive && rest.map(task.needs.resources.fits) == true
    guard rank.isBetter(than: task.rank), !fitsBeside else { return .distantFuture }
    guard let start, let bound = stopsTasks ? task.boundWithStop : task.bound else { return .distantPast }
    return start - bound
  }
}
