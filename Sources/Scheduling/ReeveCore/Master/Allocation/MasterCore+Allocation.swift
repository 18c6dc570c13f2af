import ReeveModel

extension MasterCore {
  /// Allocates the free resources of all racks, in fair order, until no request fits.
  ///
  /// The queue gets assignments in the order of its policy. Frameworks get offers, and their returned tasks
  /// are assigned at once. Each framework uses first fit over its shapes, so that a large task never blocks a
  /// small one that fits.
  mutating func allocate(at now: Now, into effects: inout [MasterEffect]) {
    expireOffers(at: now.boot, into: &effects)
    runAllocationRound(at: now, into: &effects)
    // Rescinded offers have freed resources that others wait for.
    if rescindHoarded(at: now.boot, into: &effects) { runAllocationRound(at: now, into: &effects) }
    recallForIdleNodes(at: now.boot)
  }

  private mutating func runAllocationRound(at now: Now, into effects: inout [MasterEffect]) {
    cluster.refreshNodes(reserved: allocator.plan.nodes, at: now.boot)
    queue.ready.beginRound()
    data.beginRound(queue.ready, cluster.racks, at: now.boot)
    assignToReservations(at: now, into: &effects)
    var round = allocator.beginRound(
      sharing: cluster.total,
      among: cluster.state.frameworks,
      frameworks,
      queueWants: !queue.ready.isEmpty,
      at: now.boot
    )
    reviewReservedNodes(in: &round)
    while let framework = round.shares.next {
      let didAllocate =
        framework == .batch
        ? assignFromQueue(in: &round, at: now, into: &effects)
        : assignOrOffer(to: framework, in: &round, at: now, into: &effects)
      if !didAllocate { round.shares.close(framework) }
    }
    offer(round.slices, at: now.boot, into: &effects)
    allocator.endRound(round, countsWaits: frameworks.hasOthers || cluster.state.policy.preempts)
    dropUnneededPreemptions()
    preempt(after: round)
    reclaim(after: round)
    settleReservedNodes(after: round)
    announceReservedNodes(after: round)
    guard !round.postponed.isEmpty else { return }
    for rack in cluster.state.registry.rackList { cluster.nodes.removeCharges(of: rack) { $0 == .round } }
  }

  /// Assigns a framework's returned tasks, or sets slices aside for an offer.
  /// - Returns: whether the framework received anything.
  private mutating func assignOrOffer(
    to framework: FrameworkNumber,
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> Bool {
    for shape in frameworks[framework].returned.shapes {
      let name = StarvationTable.Name(framework: framework, key: nil, shape: shape)
      guard case (var search, let allowance)? = searchNodes(for: name, in: &round) else { continue }
      let (tasks, placements) = takeTasks(allowance, in: &search, &round)
      assign(tasks, of: search.request, to: placements, in: &round, at: now, into: &effects)
      for task in tasks { frameworks[framework].recordChangedTask(task) }
      return true
    }
    for demand in frameworks[framework].demands where demand.isOn(at: now.boot) {
      let name = StarvationTable.Name(framework: framework, key: demand.declared.key, shape: demand.shape)
      guard
        case (var search, let allowance)? = searchNodes(
          for: name,
          preferring: demand.declared.racks,
          in: &round
        )
      else { continue }
      var remainingCount = min(allowance, demand.open)
      while remainingCount > 0, let (node, room) = bestNode(in: &search, &round) {
        setAside(min(remainingCount, room), of: demand.declared, on: node, in: &search, &round)
        remainingCount -= min(remainingCount, room)
      }
      return true
    }
    return false
  }

  /// Sets slices aside for an offer. For pinned slices, the rack reserves their resources first.
  private mutating func setAside(
    _ count: Int,
    of demand: ShapeDemand,
    on node: Int,
    in search: inout NodeSearch,
    _ round: inout AllocationRound
  ) {
    let (name, rack) = (search.request.name, cluster.nodes.rows[node].rack)
    let amounts = cluster.shapes.amounts(of: name.shape)
    round.shares.addUsage(amounts * count, name.framework)
    // A node that was freed for the framework is pinned, too. Otherwise the backlog could take it.
    guard !demand.isPinned, allocator.plan[node]?.request != search.request.key else {
      var row = ReservationTable.Reservation(name: name, rack: rack)
      if charge(count, to: node, in: &search).cause != nil { row.predictedNode = node }
      for _ in 0..<count { reserve(row) }
      return
    }
    let slices = AllocationRound.Slices(
      framework: name.framework,
      key: demand.key,
      shape: name.shape,
      rack: rack
    )
    let previousSlices = round.slices[slices] ?? (count: 0, charges: allocator.offers.newChargeNumber())
    round.slices[slices] = (previousSlices.count + count, previousSlices.charges)
    _ = charge(count, to: node, for: .slices(previousSlices.charges), in: &search)
    frameworks[name.framework].offer(count, of: demand.key, name.shape, amounts)
  }

  /// The nodes for a framework's request, and the number of slices that it may have before another's turn.
  private mutating func searchNodes(
    for name: StarvationTable.Name,
    preferring racks: [String] = [],
    in round: inout AllocationRound
  ) -> (NodeSearch, allowance: Int)? {
    guard !round.blockedDemands.contains(name) else { return nil }
    let allowance = round.shares.allowance(of: name.framework, for: cluster.shapes.amounts(of: name.shape))
    guard allowance > 0 else { return nil }
    let request = request(for: name, at: round.now)
    if request.racks.isEmpty, !racks.isEmpty {
      let preferred = AllocationRequest(
        name: name,
        racks: racks.compactMap(cluster.state.registry.rack(named:))
      )
      if let search = searchNodes(for: preferred, in: &round) { return (search, allowance) }
    }
    if let search = searchNodes(for: request, in: &round) { return (search, allowance) }
    block(request, in: &round)
    return nil
  }

  /// A framework's request. It is limited to the preferred racks of its demand while these are worth waiting for.
  func request(for name: StarvationTable.Name, at now: Instant) -> AllocationRequest {
    guard let demand = frameworks[name.framework].demand(named: name),
      demand.declaredAt + demand.declared.wait > now
    else {
      return AllocationRequest(name: name)
    }
    return AllocationRequest(
      name: name,
      racks: demand.declared.racks.compactMap(cluster.state.registry.rack(named:))
    )
  }
}
