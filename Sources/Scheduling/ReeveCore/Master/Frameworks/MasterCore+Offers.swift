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
      template.resources = demand.resources
      template.placement.units = demand.units
      template.timeLimit = TimeSpan.zero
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
        RequestKey(.demand(framework, key: $0.declared.key), $0.shape)
      }
    )
    func isUndemanded(_ name: RequestKey) -> Bool {
      name.framework == framework && name.demandKey != nil && !demandedShapes.contains(name)
    }
    let pinnedKeys = Set(frameworks[framework].demands.lazy.filter(\.declared.isPinned).map(\.declared.key))
    // If a demand is now pinned, its offers without a node no longer match it.
    let voidOffers = allocator.offerIDs {
      isUndemanded($0.name) || $0.framework == framework && $0.node == nil && pinnedKeys.contains($0.key)
    }
    rescind(voidOffers, for: .notDemanded, into: &effects)
    allocator.dropReservations(&cluster, &frameworks) { isUndemanded($0.name) }
  }

  /// Rescinds all offers and reservations of a rack whose session is over. The next session reports the free
  /// resources again.
  mutating func voidOffers(of rack: RackNumber, at now: Instant, into effects: inout [MasterEffect]) {
    rescind(allocator.offerIDs { cluster.racks(of: $0).contains(rack) }, for: .rackLost, into: &effects)
    allocator.forgetRack(rack, at: now, &cluster, &frameworks)
  }

  mutating func rescind(
    _ ids: [OfferID],
    for reason: RescindReason,
    into effects: inout [MasterEffect]
  ) {
    var rescinded: [FrameworkNumber: [OfferID]] = [:]
    for id in ids {
      if let row = allocator.takeBack(id, &cluster, &frameworks) {
        rescinded[row.framework, default: []].append(id)
      }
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
    allocator.pauseDemands(ids, at: now, cluster, &frameworks)
    rescind(ids, for: .expired, into: &effects)
  }

  /// Rescinds offers that weren't answered in time while others wait for resources.
  /// - Returns: whether any resources became free.
  mutating func rescindHoarded(at now: Instant, into effects: inout [MasterEffect]) -> Bool {
    var ids = allocator.hoardedOffers(at: now, frameworks)
    for id in ids {
      guard let row = allocator.offer(id), frameworks[row.framework].timer.answeredAt < row.createdAt,
        !frameworks[row.framework].isSilenced(at: now)
      else { continue }
      // The whole framework pauses. Otherwise its demands could take turns at holding the resources.
      frameworks[row.framework].timer.silence(at: now)
      ids += allocator.offerIDs { $0.framework == row.framework }
      allocator.dropReservations(&cluster, &frameworks) { $0.framework == row.framework && $0.key != nil }
    }
    allocator.pauseDemands(ids, at: now, cluster, &frameworks)
    rescind(ids, for: .wantedByOthers, into: &effects)
    return !ids.isEmpty
  }

  /// Rescinds offers that one of their nodes can't keep.
  mutating func rescindFromNodes(_ ids: [OfferID], into effects: inout [MasterEffect]) {
    for id in ids {
      if let row = allocator.offer(id) { rescind([id], for: cluster.rescindReason(of: row), into: &effects) }
    }
  }
}
