import ReeveModel

// Makes offers, and takes them back.
extension Allocator {
  /// Creates offers from slices that the allocator has set aside.
  mutating func offer(
    _ slices: [AllocationRound.Slices: (count: Int, charges: UInt64)],
    at now: Instant,
    _ cluster: Cluster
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
      newOffers[slice.framework, default: []].append(makeOffer(row, cluster))
    }
    for (framework, list) in newOffers.sorted(by: { $0.key < $1.key }) {
      decide(.offer(list, framework))
    }
  }

  mutating func makeOffer(_ row: OfferTable.OutstandingOffer, _ cluster: Cluster) -> FrameworkOffer {
    var offer = FrameworkOffer(
      id: offers.make(row, in: cluster.state.term),
      key: row.key,
      resources: row.resources,
      count: row.count,
      rack: cluster.state.registry[row.rack].name,
      node: row.node.map { cluster.state.registry[$0].name },
      expires: settings.offerExpiry
    )
    offer.units = cluster.shapes[row.shape].placement.units
    if let node = row.node, let status = cluster.racks[row.rack].nodes[node] {
      offer.attributes = status.attributes
      offer.address = status.address
    }
    return offer
  }

  /// Removes an offer that is answered or void, and frees its resources.
  @discardableResult mutating func takeBack(
    _ id: OfferID,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) -> OfferTable.OutstandingOffer? {
    guard let row = offers.remove(id) else { return nil }
    if let charges = row.charges { cluster.nodes.removeCharges(of: row.rack) { $0 == .slices(charges) } }
    for reservation in row.reservations { release(reservation, &cluster) }
    frameworks[row.framework].offer(-row.count, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
    return row
  }

  /// Removes all offers of a framework that can't answer them any more.
  mutating func takeOffersBack(
    from framework: FrameworkNumber,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) {
    for id in offers.all(where: { $0.framework == framework }) { takeBack(id, &cluster, &frameworks) }
    dropReservations(&cluster, &frameworks) { $0.framework == framework && $0.key != nil }
  }

  /// Takes declined offers back, and refuses their node or their whole demand for `duration`.
  /// - Returns: the number of offers that were still open.
  mutating func decline(
    _ ids: [OfferID],
    by framework: FrameworkNumber,
    for duration: TimeSpan,
    at now: Instant,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) -> Int {
    let openIDs = Set(ids.filter { offers[$0]?.framework == framework }).sorted()
    for row in openIDs.compactMap({ offers[$0] }) {
      let node = cluster.nodeIndex(of: row)
      frameworks[framework].changeDemand(row.key, row.shape) { demand in
        if duration > .zero, let node, demand.declared.bindsTasks, row.members.isEmpty {
          demand.refusedNodes[node] = now + duration
        } else if duration > .zero {
          demand.refusedUntil = now + duration
        }
        guard let node else { return demand.preference.rackDeclines[row.rack, default: 0] += 1 }
        demand.preference.nodeDeclines[node, default: 0] += 1
      }
    }
    pauseDemands(openIDs, at: now, cluster, &frameworks)
    for id in openIDs { takeBack(id, &cluster, &frameworks) }
    frameworks[framework].offerCounts.declined += openIDs.count
    return openIDs.count
  }

  /// Pauses the demands of declined or expired offers. The pause doubles each time.
  ///
  /// It stays short while a framework declines each node for the first time, so that it can search for one.
  mutating func pauseDemands(
    _ ids: [OfferID],
    at now: Instant,
    _ cluster: Cluster,
    _ frameworks: inout FrameworkSessions
  ) {
    var pausedDemands: Set<UInt64> = []
    for id in ids {
      guard let row = offers[id],
        pausedDemands.insert(UInt64(row.framework.rawValue) << 32 | UInt64(row.key)).inserted
      else { continue }
      let first = settings.declinePause.microseconds
      let pauseMax = settings.declinePauseMax.microseconds
      let node = cluster.nodeIndex(of: row)
      frameworks[row.framework].changeDemand(row.key, row.shape) { demand in
        let repeats = node.flatMap { demand.preference.nodeDeclines[$0] }.map { $0 - 1 } ?? .max
        demand.pause(until: now + .microseconds(min(pauseMax, first << min(demand.declines, repeats, 16))))
        demand.declines += 1
      }
    }
  }

  mutating func offerGang(
    on nodes: [Int],
    to request: AllocationRequest,
    for key: UInt32,
    _ cluster: Cluster,
    _ frameworks: inout FrameworkSessions
  ) {
    let name = request.key
    for claim in OfferRule.claims(for: .init(to: name, of: request.task.needs, on: nodes)) {
      claims.add(claim)
    }
    frameworks[name.framework].offer(1, of: key, name.shape, cluster.shapes.amounts(of: name.shape))
    let row = OfferTable.OutstandingOffer(
      framework: name.framework,
      key: key,
      shape: name.shape,
      resources: cluster.shapes.resources(of: name.shape),
      count: 1,
      rack: cluster.nodes.rows[nodes[0]].rack,
      node: cluster.nodes.rooms[nodes[0]].number,
      members: nodes,
      createdAt: round.now
    )
    var offer = makeOffer(row, cluster)
    offer.nodes = nodes.map { cluster.nodes.rows[$0].attributes.node }
    decide(.offer([offer], name.framework))
  }

  /// The inputs of a waiting demand are located again after this time, because files get copied and deleted.
  private static let relocateAfter = TimeSpan.seconds(5)

  /// Asks the racks for the inputs of a demand, unless that has happened recently.
  /// - Returns: `false` while the demand should wait for the first answer.
  mutating func locateInputs(
    of demand: FrameworkSession.OpenDemand,
    by framework: FrameworkNumber,
    at now: Instant,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) -> Bool {
    guard !demand.declared.inputs.isEmpty else { return true }
    if demand.inputSearch.map({ $0.askedAt + Self.relocateAfter <= now }) ?? true,
      !cluster.awaitsRack(within: settings.rackLostAfter, at: now)
    {
      let key = demand.declared.key
      let job = cluster.state.jobs[cluster.state.frameworks[framework].job].spec.fileID
      let user = cluster.state.frameworks[framework].info.user
      let names = demand.declared.inputs.compactMap {
        try? cluster.state.bind(DataName(parsing: cluster.state.withFileID($0, of: user), of: job))
      }
      let query = data.search(
        [names],
        for: .demand(key: key, demand.shape),
        of: framework,
        in: &cluster,
        at: now
      )
      frameworks[framework].changeDemand(key, demand.shape) {
        $0.inputSearch = ($0.inputSearch?.query ?? query, now)
      }
    }
    let deadline = demand.declaredAt + max(DataLocality.timeout, demand.declared.wait)
    guard demand.preference.inputShares == nil, now < deadline else { return true }
    scheduleRound(at: min(deadline, now + DataLocality.timeout))
    return false
  }
}
