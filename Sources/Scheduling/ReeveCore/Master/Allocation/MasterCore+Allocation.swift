import ReeveModel

extension MasterCore {
  /// The maximum numbers of slices in a framework's open offers. Each slice can cost a step of the allocator,
  /// and each pinned one is a reservation on its rack.
  static let offeredSlicesMax = 16_384
  static let pinnedSlicesMax = 1_024

  /// Allocates the free resources of all racks, in fair order, until no request fits.
  ///
  /// The queue gets assignments in the order of its policy. Frameworks get offers, and their returned tasks
  /// are assigned at once. Each framework uses first fit over its shapes, so that a large task never blocks a
  /// small one that fits.
  mutating func allocate(at now: Now, into effects: inout [MasterEffect]) {
    expireOffers(at: now.boot, into: &effects)
    rescindIncompleteOffers(into: &effects)
    allocator.gangs.pause.review(in: cluster.state, at: now.boot)
    guard allocator.gangs.pause.deadline == nil else { return }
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
      among: cluster.state,
      frameworks,
      queueWants: !queue.ready.isEmpty,
      at: now.boot
    )
    chargeReturnedGangs()
    reviewReservedNodes(in: &round)
    weighOwners(in: &round)
    while let framework = round.shares.next {
      let didAllocate =
        framework == .batch
        ? assignFromQueue(in: &round, at: now, into: &effects)
        : assignOrOffer(to: framework, in: &round, at: now, into: &effects)
      if !didAllocate { round.shares.close(framework) }
      weighOwners(after: framework, in: &round)
    }
    offer(round.slices, at: now.boot, into: &effects)
    allocator.endRound(round, countsWaits: frameworks.hasOthers || cluster.state.policy.preempts)
    dropUnneededPreemptions()
    preempt(after: round)
    reclaim(after: round, at: now)
    settleReservedNodes(after: round)
    settleGangs(after: round)
    announceReservedNodes(after: round)
    guard !round.postponed.isEmpty || !allocator.gangs.launched.isEmpty else { return }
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
    let job = cluster.state.frameworks[framework].job
    if allocator.pauses(ownerOf: job, in: cluster.state.jobs, at: now.boot) { return false }
    for shape in frameworks[framework].returned.shapes {
      let name = StarvationTable.Name(framework: framework, key: nil, shape: shape)
      if cluster.shapes.isGang(shape) {
        let request = AllocationRequest(name: name)
        guard self.allowance(for: request, in: round) > 0,
          placeGang(of: request, in: &round, at: now, into: &effects)
        else { continue }
        return true
      }
      guard
        case (var search, let allowance)? = searchNodes(
          for: AllocationRequest(name: name),
          withinShareOf: &round
        )
      else { continue }
      let (tasks, placements) = takeTasks(allowance, in: &search, &round)
      assign(tasks, of: search.request, to: placements, in: &round, at: now, into: &effects)
      for task in tasks { frameworks[framework].recordChangedTask(task) }
      return true
    }
    let slicesLeft = Self.offeredSlicesMax - frameworks[framework].offeredCount
    guard slicesLeft > 0, !frameworks[framework].isSilenced(at: now.boot) else { return false }
    // A loop over the array itself would copy it for each offer.
    for index in frameworks[framework].demands.indices
    where frameworks[framework].demands[index].isOn(at: now.boot) {
      let demand = frameworks[framework].demands[index]
      let name = StarvationTable.Name(framework: framework, key: demand.declared.key, shape: demand.shape)
      guard !round.blockedDemands.contains(name),
        !demand.declared.isPinned || pinnedSlicesLeft(for: framework) > 0,
        locateInputs(of: demand, by: framework, at: now.boot)
      else { continue }
      var preference = demand.preference
      preference.racks = demand.declared.racks.compactMap(cluster.state.registry.rack(named:))
      let request = request(for: name, at: now.boot)
      if !request.racks.isEmpty || request.nodes != nil {
        allocator.scheduleRound(at: demand.declaredAt + demand.declared.wait)
      }
      if cluster.shapes.isGang(demand.shape) {
        guard self.allowance(for: request, in: round) > 0,
          placeGang(of: request, by: preference, in: &round, at: now, into: &effects)
        else { continue }
        return true
      }
      guard
        case (var search, let allowance)? = searchNodes(
          for: request,
          by: preference.isEmpty ? nil : preference,
          withinShareOf: &round
        )
      else { continue }
      var remainingCount = min(allowance, demand.open, slicesLeft)
      if demand.declared.isPinned { remainingCount = min(remainingCount, pinnedSlicesLeft(for: framework)) }
      while remainingCount > 0, let (node, room) = bestNode(in: &search, &round) {
        setAside(min(remainingCount, room), of: demand.declared, on: node, in: &search, &round)
        remainingCount -= min(remainingCount, room)
      }
      return true
    }
    return false
  }

  private func pinnedSlicesLeft(for framework: FrameworkNumber) -> Int {
    Self.pinnedSlicesMax - allocator.reservations.count(of: framework)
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
    let wasFreed = allocator.plan[node]?.request == search.request.key
    if demand.isPinned || wasFreed && count <= pinnedSlicesLeft(for: name.framework) {
      var row = ReservationTable.Reservation(name: name, rack: rack)
      if charge(count, to: node, in: &search).cause != nil || search.preference != nil {
        row.predictedNode = node
      }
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
    for request: AllocationRequest,
    by preference: NodePreference? = nil,
    withinShareOf round: inout AllocationRound
  ) -> (NodeSearch, allowance: Int)? {
    let allowance = allowance(for: request, in: round)
    guard allowance > 0 else { return nil }
    if let search = searchNodes(for: request, by: preference, in: &round) { return (search, allowance) }
    block(request, in: &round)
    return nil
  }

  private func allowance(for request: AllocationRequest, in round: AllocationRound) -> Int {
    let name = request.name
    guard !round.blockedDemands.contains(name) else { return 0 }
    return min(
      round.shares.allowance(of: name.framework, for: cluster.shapes.amounts(of: name.shape)),
      countWithinLimit(of: request)
    )
  }

  /// A framework's request. It is limited to the preferred racks and nodes while these are worth waiting for.
  func request(for name: StarvationTable.Name, at now: Instant) -> AllocationRequest {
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
