import ReeveModel

extension Allocator {
  /// The maximum numbers of slices in a framework's open offers. Each slice can cost a step of the allocator,
  /// and each pinned one is a reservation on its rack.
  static let offeredSlicesMax = 16_384
  static let pinnedSlicesMax = 1_024

  /// Sets up to `countMax` slices aside for an offer.
  mutating func offerSlices(
    _ countMax: Int,
    to request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) throws(WaitReason) {
    let framework = request.key.framework
    var request = request
    findPreferredNodes(of: &request, cluster, &frameworks)
    guard let demand = frameworks[framework].demand(named: request.key) else { throw .paused }
    var count = min(countMax, demand.open, Self.offeredSlicesMax - frameworks[framework].offeredCount)
    if demand.declared.isPinned { count = min(count, pinnedSlicesLeft(for: framework)) }
    guard count > 0 else { throw .paused }
    for end in demand.refusedNodes.values where end > round.now { scheduleRound(at: end) }
    guard locateInputs(of: demand, by: framework, at: round.now, &cluster, &frameworks, &data) else {
      throw .locatingInputs
    }
    let waitEnd = demand.waitEnd(in: cluster)
    if request.scope.isRestricted { scheduleRound(at: waitEnd) }
    var preference = demand.preference
    let preferred = demand.declared.preferences.isEmpty ? [] : (preference.inputShares ?? [:]).keys.sorted()
    preference.racks = demand.declared.racks.compactMap { cluster.state.registry.rack(named: $0) }
    if preference.racks.isEmpty {
      preference.racks = Set(preferred.map { cluster.nodes.rows[$0].rack }).sorted()
    }
    if cluster.shapes.isGang(demand.shape) {
      request.scope.prefer(
        preferred.filter { preference.nodeDeclines[$0] == nil },
        until: waitEnd,
        in: cluster.nodes
      )
      return try placeGang(of: request, by: preference, &cluster, &queue, &frameworks)
    }
    do throws(WaitReason) {
      let nodes = try admit(request, cluster, queue, frameworks)
      var search = searchNodes(nodes, for: request, by: preference.isEmpty ? nil : preference, cluster)
      while count > 0, let (node, room) = bestNode(in: &search, cluster) {
        setAside(min(count, room), of: demand.declared, on: node, in: &search, &cluster, &queue, &frameworks)
        count -= min(count, room)
      }
    } catch {
      block(request, cluster, &queue, frameworks)
      throw error
    }
  }

  /// Finds the nodes that a demand prefers, unless no node has changed since the last time.
  private mutating func findPreferredNodes(
    of request: inout AllocationRequest,
    _ cluster: Cluster,
    _ frameworks: inout FrameworkSessions
  ) {
    let framework = request.key.framework
    let version = cluster.nodes.profileVersion
    guard let demand = frameworks[framework].demand(named: request.key), !demand.declared.preferences.isEmpty,
      demand.profileVersion != version
    else { return }
    var budget = WorkBudget()
    let nodes = cluster.preferredNodes(demand.declared.preferences, for: demand.shape, &suitability, &budget)
    frameworks[framework].changeDemand(demand.declared.key, demand.shape) {
      $0.preference.inputShares = nodes.reduce(into: [:]) { $0[$1] = 1 }
      $0.profileVersion = version
    }
    request.scope = scope(of: request.key, cluster, frameworks)
  }

  private func pinnedSlicesLeft(for framework: FrameworkNumber) -> Int {
    Self.pinnedSlicesMax - reservations.count(of: framework)
  }

  /// Sets slices aside for an offer. For pinned slices, the rack reserves their resources first.
  private mutating func setAside(
    _ count: Int,
    of demand: ShapeDemand,
    on node: Int,
    in search: inout NodeSearch,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    let name = search.request.key
    let rack = cluster.nodes.rows[node].rack
    let amounts = cluster.shapes.amounts(of: name.shape)
    noteGrant(of: count, to: search.request, cluster, &queue)
    // A node that was freed for the framework is pinned, too. Otherwise the backlog could take it.
    let wasFreed = claims.awaits(name, on: node)
    if demand.isPinned || wasFreed && count <= pinnedSlicesLeft(for: name.framework) {
      var row = ReservationTable.Reservation(name: name, rack: rack, account: search.request.account)
      if charge(count, to: node, in: &search, &cluster).cause != nil || search.preference != nil
        || closedNodes[node]
      {
        row.predictedNode = node
      }
      for _ in 0..<count { reserve(row, &cluster, &queue, &frameworks) }
      return
    }
    let slices = AllocationRound.Slices(
      framework: name.framework,
      key: demand.key,
      shape: name.shape,
      rack: rack
    )
    let previousSlices = round.slices[slices] ?? (count: 0, charges: offers.newChargeNumber())
    round.slices[slices] = (previousSlices.count + count, previousSlices.charges)
    _ = charge(count, to: node, for: .slices(previousSlices.charges), in: &search, &cluster)
    frameworks[name.framework].offer(count, of: demand.key, name.shape, amounts)
  }

  /// The nodes that a request may use now.
  func scope(of name: RequestKey, _ cluster: Cluster, _ frameworks: FrameworkSessions) -> NodeScope {
    var scope = preferredScope(of: name, cluster, frameworks)
    for (node, end) in frameworks[name.framework].demand(named: name)?.refusedNodes ?? [:]
    where end > round.now {
      scope.refusedNodes.insert(node)
    }
    return scope
  }

  /// Limits a demand to its preferred racks and nodes while these are worth waiting for.
  private func preferredScope(of name: RequestKey, _ cluster: Cluster, _ frameworks: FrameworkSessions)
    -> NodeScope
  {
    guard let demand = frameworks[name.framework].demand(named: name),
      demand.waitEnd(in: cluster) > round.now, !cluster.shapes.isGang(demand.shape)
    else { return NodeScope() }
    let racks = demand.declared.racks.compactMap(cluster.state.registry.rack(named:))
    let nodes = (demand.preference.inputShares ?? [:]).keys.filter {
      cluster.nodes.isDependable($0) && (racks.isEmpty || racks.contains(cluster.nodes.rows[$0].rack))
    }
    return NodeScope(racks: racks, nodes: nodes.isEmpty ? nil : Set(nodes))
  }
}
