import ReeveModel

// Demands and offers of frameworks.
extension MasterCore {
  mutating func demand(
    _ shapes: [ShapeDemand],
    by framework: FrameworkNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    let shapes = applyingDefaults(to: shapes, of: framework)
    try check(shapes)
    try checkLimit(of: framework, for: shapes)
    try admit(
      bytes: shapes.reduce(-frameworks[framework].demandBytes) { $0 + $1.storedBytes },
      of: cluster.state.frameworks[framework].info.user
    )
    frameworks[framework].demand(shapes.map { ($0, cluster.shapes.number(of: $0.shape)) }, at: now)
    forgetUndemanded(from: framework, into: &effects)
  }

  /// Refuses a first slice above the limit of the user or role. Later ones wait, because operators may pause these.
  private func checkLimit(of framework: FrameworkNumber, for shapes: [ShapeDemand]) throws(Refusal) {
    guard cluster.state.jobs.counts(of: cluster.state.frameworks[framework].job).total == 0 else { return }
    let slices = shapes.filter { !$0.mayWaitForNodes }.map { demand in
      var template = TaskTemplate()
      (template.resources, template.placement.units, template.timeLimit) = (
        demand.resources, demand.units, TimeSpan.zero
      )
      template.memoryLimit = demand.resources.memory
      template.takeNodes(of: demand.shape)
      return template
    }
    try admit(AddedWork(templates: slices), of: cluster.state.frameworks[framework].info.user)
    let role = cluster.state.frameworks.role(of: framework)
    for (i, demand) in shapes.enumerated()
    where !demand.mayWaitForNodes && !role.allows(.zero, and: demand.shape.amounts) {
      throw Refusal(
        .tooLarge,
        field: "shapes[\(i)]",
        "one slice (\(demand.shape.amounts.words)) is above the limit of role \(role.name.quoted)",
        hint: "see the limit with `reeve roles`, and request less or use another role"
      )
    }
  }

  /// Refuses shapes that fit on no node and in no pool, and racks that don't exist.
  private func check(_ shapes: [ShapeDemand]) throws(Refusal) {
    var nodes = NodeFeasibility(of: cluster)
    for (i, shape) in shapes.enumerated() {
      if !shape.mayWaitForNodes, let refusal = neverFits(shape.shape, field: "shapes[\(i)]", &nodes) {
        guard nodes.haveAllReported, cluster.state.pools.table.isEmpty else { throw refusal }
        throw shape.constraints.compactMap { nodes.lacksDriver(for: $0, field: refusal.field) }.first
          ?? refusal
      }
      if let unknownRack = shape.racks.first(where: { cluster.state.registry.rack(named: $0) == nil }) {
        throw Refusal(
          .notFound,
          field: "shapes[\(i)].racks",
          "rack \(unknownRack.quoted) not found",
          hint: "list all racks with `reeve racks`"
        )
      }
    }
  }

  /// Rescinds offers and drops reservations that no longer match a demand.
  private mutating func forgetUndemanded(from framework: FrameworkNumber, into effects: inout [MasterEffect])
  {
    let demandedShapes = Set(
      frameworks[framework].demands.map {
        StarvationTable.Name(framework: framework, key: $0.declared.key, shape: $0.shape)
      }
    )
    func isUndemanded(_ name: StarvationTable.Name) -> Bool {
      name.framework == framework && name.key != nil && !demandedShapes.contains(name)
    }
    let pinnedKeys = Set(frameworks[framework].demands.lazy.filter(\.declared.isPinned).map(\.declared.key))
    // If a demand is now pinned, its offers without a node no longer match it.
    let voidOffers = allocator.offers.all {
      isUndemanded($0.name) || $0.framework == framework && $0.node == nil && pinnedKeys.contains($0.key)
    }
    rescind(voidOffers, for: .notDemanded, into: &effects)
    dropReservations { isUndemanded($0.name) }
  }

  /// Creates offers from slices that the allocator has set aside.
  mutating func offer(
    _ slices: [AllocationRound.Slices: (count: Int, charges: UInt64)],
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    var newOffers: [FrameworkNumber: [FrameworkOffer]] = [:]
    let inOrder = slices.sorted {
      ($0.key.framework, $0.key.key, $0.key.shape, $0.key.rack)
        < ($1.key.framework, $1.key.key, $1.key.shape, $1.key.rack)
    }
    for (slice, (count, charges)) in inOrder {
      let resources = cluster.shapes.resources(of: slice.shape)
      let row = OfferTable.OutstandingOffer(
        framework: slice.framework,
        key: slice.key,
        shape: slice.shape,
        resources: resources,
        count: count,
        rack: slice.rack,
        charges: charges,
        createdAt: now
      )
      newOffers[slice.framework, default: []].append(makeOffer(row))
    }
    for (framework, list) in newOffers.sorted(by: { $0.key < $1.key }) {
      if let session = frameworks[framework].session { effects.append(.offered(session, list)) }
    }
  }

  mutating func makeOffer(_ row: OfferTable.OutstandingOffer) -> FrameworkOffer {
    var offer = FrameworkOffer(
      id: allocator.offers.make(row, in: cluster.state.term),
      key: row.key,
      resources: row.resources,
      count: row.count,
      rack: cluster.state.registry[row.rack].name,
      node: row.node.map { cluster.state.registry[$0].name },
      expires: settings.offerExpiry
    )
    offer.units = cluster.shapes[row.shape].placement.units
    if let node = row.node, let status = cluster.racks[row.rack].nodes[node] {
      (offer.attributes, offer.address) = (status.attributes, status.address)
    }
    return offer
  }

  /// Removes an offer that is answered or void, and frees its resources.
  @discardableResult mutating func takeBack(_ id: OfferID) -> OfferTable.OutstandingOffer? {
    guard let row = allocator.offers.remove(id) else { return nil }
    if let charges = row.charges {
      for rack in racks(of: row) { cluster.nodes.removeCharges(of: rack) { $0 == .slices(charges) } }
    }
    allocator.plan.addOffers(-1, on: row.members)
    for reservation in row.reservations { release(reservation) }
    frameworks[row.framework].offer(-row.count, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
    return row
  }

  /// Removes all offers of a framework that can't answer them any more.
  mutating func takeOffersBack(from framework: FrameworkNumber) {
    for id in allocator.offers.all(where: { $0.framework == framework }) { takeBack(id) }
    dropReservations { $0.framework == framework && $0.key != nil }
  }

  /// Rescinds all offers and reservations of a rack whose session is over. The next session reports the free
  /// resources again.
  mutating func voidOffers(of rack: RackNumber, at now: Instant, into effects: inout [MasterEffect]) {
    for row in allocator.reservations.pending where row.rack == rack && !row.victims.isEmpty {
      allocator.failedPreemptions.noteInterruption(of: row.shape, at: now)
    }
    forgetGangVictims(on: rack, at: now)
    rescind(allocator.offers.all { racks(of: $0).contains(rack) }, for: .rackLost, into: &effects)
    dropReservations { $0.rack == rack }
    for node in cluster.nodes.nodes(of: rack) { allocator.plan.release(node) }
  }

  mutating func rescind(
    _ ids: [OfferID],
    for reason: RescindReason,
    into effects: inout [MasterEffect]
  ) {
    var rescinded: [FrameworkNumber: [OfferID]] = [:]
    for id in ids {
      if let row = takeBack(id) { rescinded[row.framework, default: []].append(id) }
    }
    for (framework, ids) in rescinded.sorted(by: { $0.key < $1.key }) {
      if reason == .expired || reason == .wantedByOthers {
        frameworks[framework].offerCounts.expired += ids.count
      } else {
        frameworks[framework].offerCounts.rescinded += ids.count
      }
      if let session = frameworks[framework].session { effects.append(.rescinded(session, ids, reason)) }
    }
  }

  /// Rescinds offers that weren't answered within `offerExpiry`.
  mutating func expireOffers(at now: Instant, into effects: inout [MasterEffect]) {
    let ids = allocator.expiredOffers(at: now)
    guard !ids.isEmpty else { return }
    pauseDemands(ids, at: now)
    rescind(ids, for: .expired, into: &effects)
  }

  /// Rescinds offers older than `contestedOfferTimeout` if another framework waits for resources.
  /// - Returns: whether any resources became free.
  mutating func rescindHoarded(at now: Instant, into effects: inout [MasterEffect]) -> Bool {
    var ids = allocator.hoardedOffers(at: now)
    for id in ids {
      guard let row = allocator.offers[id], frameworks[row.framework].answeredAt < row.createdAt,
        !frameworks[row.framework].isSilenced(at: now)
      else { continue }
      // The whole framework pauses. Otherwise its demands could take turns at holding the resources.
      frameworks[row.framework].silence(until: now + settings.silencePause)
      ids += allocator.offers.all { $0.framework == row.framework }
      dropReservations { $0.framework == row.framework && $0.key != nil }
    }
    pauseDemands(ids, at: now)
    rescind(ids, for: .wantedByOthers, into: &effects)
    return !ids.isEmpty
  }

  /// Pauses the demands of declined or expired offers. The pause doubles each time.
  ///
  /// It stays short while a framework declines each node for the first time, so that it can search for one.
  private mutating func pauseDemands(_ ids: [OfferID], at now: Instant) {
    var pausedDemands: Set<UInt64> = []
    for id in ids {
      guard let row = allocator.offers[id],
        pausedDemands.insert(UInt64(row.framework.rawValue) << 32 | UInt64(row.key)).inserted
      else { continue }
      let (first, pauseMax) = (settings.declinePause.microseconds, settings.declinePauseMax.microseconds)
      let node = nodeIndex(of: row)
      frameworks[row.framework].changeDemand(row.key, row.shape) { demand in
        let repeats = node.flatMap { demand.preference.nodeDeclines[$0] }.map { $0 - 1 } ?? .max
        demand.pausedUntil =
          now + TimeSpan(microseconds: min(pauseMax, first << min(demand.declines, repeats, 16)))
        demand.declines += 1
      }
    }
  }

  mutating func decline(
    _ ids: [OfferID],
    by framework: FrameworkNumber,
    at now: Instant
  ) throws(Refusal) {
    for row in try rows(ids, of: framework) {
      let node = nodeIndex(of: row)
      frameworks[framework].changeDemand(row.key, row.shape) { demand in
        guard let node else { return demand.preference.rackDeclines[row.rack, default: 0] += 1 }
        demand.preference.nodeDeclines[node, default: 0] += 1
      }
    }
    pauseDemands(ids, at: now)
    for id in ids { takeBack(id) }
    frameworks[framework].offerCounts.declined += ids.count
  }

  /// The index in `OfferedNodes` of a pinned offer's node.
  func nodeIndex(of offer: OfferTable.OutstandingOffer) -> Int? {
    offer.node.flatMap { cluster.nodes.index(of: $0, in: offer.rack) }
  }
}
