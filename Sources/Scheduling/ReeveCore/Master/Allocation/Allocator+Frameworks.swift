import ReeveModel

extension Allocator {
  /// The maximum numbers of slices in a framework's open offers. Each slice can cost a step of the allocator,
  /// and each pinned one is a reservation on its rack.
  static let offeredSlicesMax = 16_384
  static let pinnedSlicesMax = 1_024

  /// Assigns a framework's returned tasks, or sets slices aside for an offer.
  /// - Returns: whether the framework received anything.
  mutating func assignOrOffer(
    to framework: FrameworkNumber,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) -> Bool {
    let job = cluster.state.frameworks[framework].job
    if pauses(ownerOf: job, cluster, queue) { return false }
    for shape in frameworks[framework].returned.shapes {
      let name = StarvationTable.Name(framework: framework, key: nil, shape: shape)
      if cluster.shapes.isGang(shape) {
        let request = AllocationRequest(name: name)
        guard self.allowance(for: request, &cluster, frameworks) > 0,
          placeGang(of: request, &cluster, &queue, &frameworks)
        else { continue }
        return true
      }
      guard
        case (var search, let allowance)? = searchWithinShare(
          for: AllocationRequest(name: name),
          &cluster,
          queue,
          frameworks
        )
      else { continue }
      let (tasks, placements) = takeTasks(allowance, in: &search, &cluster, &queue, &frameworks)
      assign(tasks, of: search.request, to: placements, cluster)
      for task in tasks { frameworks[framework].recordChangedTask(task) }
      return true
    }
    let slicesLeft = Self.offeredSlicesMax - frameworks[framework].offeredCount
    guard slicesLeft > 0, !frameworks[framework].isSilenced(at: round.now) else { return false }
    // A loop over the array itself would copy it for each offer.
    for index in frameworks[framework].demands.indices
    where frameworks[framework].demands[index].isOn(at: round.now) {
      let demand = frameworks[framework].demands[index]
      let name = StarvationTable.Name(framework: framework, key: demand.declared.key, shape: demand.shape)
      guard !round.blockedDemands.contains(name),
        !demand.declared.isPinned || pinnedSlicesLeft(for: framework) > 0,
        locateInputs(of: demand, by: framework, at: round.now, &cluster, &frameworks, &data)
      else { continue }
      var preference = demand.preference
      preference.racks = demand.declared.racks.compactMap(cluster.state.registry.rack(named:))
      let request = request(for: name, at: round.now, cluster, frameworks)
      if !request.racks.isEmpty || request.nodes != nil {
        scheduleRound(at: demand.declaredAt + demand.declared.wait)
      }
      if cluster.shapes.isGang(demand.shape) {
        guard self.allowance(for: request, &cluster, frameworks) > 0,
          placeGang(of: request, by: preference, &cluster, &queue, &frameworks)
        else { continue }
        return true
      }
      guard
        case (var search, let allowance)? = searchWithinShare(
          for: request,
          by: preference.isEmpty ? nil : preference,
          &cluster,
          queue,
          frameworks
        )
      else { continue }
      var remainingCount = min(allowance, demand.open, slicesLeft)
      if demand.declared.isPinned { remainingCount = min(remainingCount, pinnedSlicesLeft(for: framework)) }
      while remainingCount > 0, let (node, room) = bestNode(in: &search, &cluster) {
        setAside(min(remainingCount, room), of: demand.declared, on: node, in: &search, &cluster, &frameworks)
        remainingCount -= min(remainingCount, room)
      }
      return true
    }
    return false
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
    _ frameworks: inout FrameworkSessions
  ) {
    let (name, rack) = (search.request.name, cluster.nodes.rows[node].rack)
    let amounts = cluster.shapes.amounts(of: name.shape)
    round.shares.addUsage(amounts * count, name.framework)
    // A node that was freed for the framework is pinned, too. Otherwise the backlog could take it.
    let wasFreed = holds[node]?.request == search.request.key
    if demand.isPinned || wasFreed && count <= pinnedSlicesLeft(for: name.framework) {
      var row = ReservationTable.Reservation(name: name, rack: rack)
      if charge(count, to: node, in: &search, &cluster).cause != nil || search.preference != nil {
        row.predictedNode = node
      }
      for _ in 0..<count { reserve(row, &cluster, &frameworks) }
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

  /// The nodes for a framework's request, and the number of slices that it may have before another's turn.
  private mutating func searchWithinShare(
    for request: AllocationRequest,
    by preference: NodePreference? = nil,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> (NodeSearch, allowance: Int)? {
    let allowance = allowance(for: request, &cluster, frameworks)
    guard allowance > 0 else { return nil }
    if let search = searchNodes(for: request, by: preference, &cluster, queue, frameworks) {
      return (search, allowance)
    }
    block(request, &cluster, queue, frameworks)
    return nil
  }

  private func allowance(
    for request: AllocationRequest,
    _ cluster: inout Cluster,
    _ frameworks: FrameworkSessions
  ) -> Int {
    let name = request.name
    guard !round.blockedDemands.contains(name) else { return 0 }
    return min(
      round.shares.allowance(of: name.framework, for: cluster.shapes.amounts(of: name.shape)),
      countWithinLimit(of: request, cluster, frameworks)
    )
  }

  /// A framework's request. It is limited to the preferred racks and nodes while these are worth waiting for.
  func request(
    for name: StarvationTable.Name,
    at now: Instant,
    _ cluster: Cluster,
    _ frameworks: FrameworkSessions
  ) -> AllocationRequest {
    guard let demand = frameworks[name.framework].demand(named: name),
      demand.declaredAt + demand.declared.wait > now
    else {
      return AllocationRequest(name: name)
    }
    let racks = demand.declared.racks.compactMap(cluster.state.registry.rack(named:))
    let nodes = (demand.preference.inputShares ?? [:]).keys.filter {
      cluster.nodes.isDependable($0) && (racks.isEmpty || racks.contains(cluster.nodes.rows[$0].rack))
    }
    return AllocationRequest(name: name, racks: racks, nodes: nodes.isEmpty ? nil : Set(nodes))
  }
}
