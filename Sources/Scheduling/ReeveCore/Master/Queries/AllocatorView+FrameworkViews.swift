import ReeveModel

// Views of frameworks, offers and roles.
extension AllocatorView {
  func demandViews(of number: FrameworkNumber, at now: Instant) -> [FrameworkView.DemandView] {
    guard number != .batch else {
      return queue.ready.readyShapes.map { shape in
        FrameworkView.DemandView(
          key: shape.rawValue,
          resources: cluster.shapes.resources(of: shape),
          units: cluster.shapes[shape].placement.units,
          nodes: cluster.shapes[shape].nodes,
          constraints: cluster.shapes[shape].constraints,
          count: queue.ready.readyCount(shape),
          offered: 0,
          declines: 0,
          remainingPause: .zero
        )
      }
    }
    return frameworks[number].demands.map { demand in
      FrameworkView.DemandView(
        key: demand.declared.key,
        resources: demand.declared.resources,
        units: demand.declared.units,
        nodes: demand.declared.nodes,
        constraints: demand.declared.constraints,
        count: demand.declared.count,
        offered: demand.offered,
        declines: demand.declines,
        remainingPause: demand.pausedUntil.map { max(.zero, $0 - now) } ?? .zero
      )
    }
  }

  /// The dominant share of a framework's use and offers.
  func share(of number: FrameworkNumber, in total: ResourceSet) -> Double {
    (cluster.state.frameworks[number].used + frameworks[number].offered).dominantShare(of: total)
  }

  func explainNoOffer(
    _ number: FrameworkNumber,
    has share: Double,
    due fairShare: Double,
    at now: Instant
  ) -> (FrameworkView.OfferCode, String) {
    let account = frameworks[number]
    let shapes =
      number == .batch ? queue.ready.readyShapes : account.demands.filter { $0.open > 0 }.map(\.shape)
    if number != .batch, account.session == nil {
      return (.away, "The framework is disconnected, so it gets no offers.")
    }
    if leadership.isDiskLow { return (.diskLow, "The master's disk is nearly full, so no tasks start.") }
    if let pendingReservation = reservation(where: { $0.framework == number }) {
      return (
        .gathering,
        "Rack \(cluster.state.registry[pendingReservation.rack].name) is reserving "
          + "\(cluster.shapes.resources(of: pendingReservation.shape).words) for the framework."
      )
    }
    if shapes.isEmpty {
      return account.offered == .zero
        ? (.noDemand, "The framework has no demand.")
        : (.offered, "The whole demand is offered. Waiting for the framework's answer.")
    }
    if account.isSilenced(at: now) {
      return (
        .resting, "The framework didn't answer offers that others needed. It gets new ones after a delay."
      )
    }
    if account.offeredCount >= Allocator.offeredSlicesMax
      || allocator.reservations.count(of: number) >= Allocator.pinnedSlicesMax
    {
      return (.offered, "The framework has the maximum number of offered slices. Waiting for its answer.")
    }
    if number != .batch, !account.hasDemand(at: now) {
      return (
        .resting,
        "The framework didn't use its last offers. It gets new ones after a delay, or when its "
          + "demand changes."
      )
    }
    let role = cluster.state.frameworks.role(of: number)
    let usage = frameworks.usage(ofRole: role.name, in: cluster.state.frameworks)
    if !shapes.contains(where: { role.allows(usage, and: cluster.shapes.amounts(of: $0)) }) {
      return (.limit, "Role \(role.name.quoted) has reached its limit.")
    }
    if number != .batch {
      let job = cluster.state.frameworks[number].job
      let sentences = shapes.compactMap { limitSentence(for: cluster.shapes.amounts(of: $0), in: job) }
      if sentences.count == shapes.count { return (.limit, sentences[0]) }
    }
    if cluster.total == .zero {
      return (.noRack, "No rack with a node is connected.")
    }
    guard allocator.contenders.contains(number) else {
      return (.notYetConsidered, "The framework is considered in the next round.")
    }
    return share < fairShare * 0.98
      ? (
        .resources,
        "The framework is below its fair share, but no rack has enough free resources for its demand."
      )
      : (.share, "The framework has its fair share. Other frameworks use the rest.")
  }

  func offerViews(at now: Instant) -> [OfferView] {
    allocator.offers.rows.sorted { $0.key < $1.key }.map { id, row in
      let info = cluster.state.frameworks[row.framework].info
      return OfferView(
        id: id,
        framework: info.id,
        role: info.role,
        rack: cluster.state.registry[row.rack].name,
        resources: row.resources,
        units: cluster.shapes[row.shape].placement.units,
        nodes: cluster.shapes[row.shape].nodes,
        count: row.count,
        age: max(.zero, now - row.createdAt),
        expires: max(.zero, row.createdAt + allocator.settings.offerExpiry - now)
      )
    }
  }

  func roleViews(with usage: UsageRecorder, at now: Instant) -> [RoleView] {
    let (fairAmounts, total) = (fairDivision(), cluster.total)
    return cluster.state.frameworks.roleNames.map { name in
      let members = cluster.state.frameworks.live.filter { cluster.state.frameworks[$0].info.role == name }
      let usedResources = members.reduce(ResourceSet.zero) { $0 + cluster.state.frameworks[$1].used }
      let offered = members.reduce(ResourceSet.zero) { $0 + frameworks[$1].offered }
      let share = (usedResources + offered).dominantShare(of: total)
      let fairShare = fairAmounts.roles[name] ?? 0
      return RoleView(
        role: cluster.state.frameworks.role(named: name),
        frameworks: members.count,
        used: usedResources,
        offered: offered.standard,
        share: share,
        fairShare: fairShare,
        history: usage.history(ofRole: name, at: now),
        blocked: share < fairShare ? smallestBlocked(of: members, at: now) : nil,
        wasted: usage.wasted(ofRole: name)
      )
    }
  }

  /// Smallest shape that these frameworks wait for. `nil`: the last allocation had room for all of them.
  func smallestBlocked(of members: [FrameworkNumber], at now: Instant) -> BlockedShape? {
    let total = cluster.total
    var smallest: (share: Double, shape: BlockedShape)?
    for number in members where allocator.contenders.contains(number) {
      for shape in number == .batch ? queue.ready.readyShapes : frameworks[number].wantedShapes(at: now) {
        let resources = cluster.shapes.resources(of: shape)
        let share = cluster.shapes.amounts(of: shape).dominantShare(of: total)
        guard smallest.map({ share < $0.share }) ?? true else { continue }
        smallest = (
          share, BlockedShape(framework: cluster.state.frameworks[number].info.id, resources: resources)
        )
      }
    }
    return smallest?.shape
  }

  /// The fair share of each role by weight, and of each framework within its role.
  func fairDivision() -> (roles: [String: Double], frameworks: [FrameworkNumber: Double]) {
    let total = cluster.total
    let demandedResources = cluster.state.frameworks.live.map { number in
      let shapes =
        number == .batch
        ? queue.ready.readyShapes.map { (cluster.shapes.amounts(of: $0), queue.ready.readyCount($0)) }
        : frameworks[number].demands.map { (cluster.shapes.amounts(of: $0.shape), $0.open) }
      return shapes.reduce(cluster.state.frameworks[number].used + frameworks[number].offered) { sum, shape in
        // Demand beyond the whole cluster makes no difference.
        sum + shape.0 * (min(shape.1 - 1, shape.0.standard.count(in: total.standard)) + 1)
      }
    }
    let names = cluster.state.frameworks.roleNames
    let claims = names.map { name in
      let role = cluster.state.frameworks.role(named: name)
      let totalDemand = zip(cluster.state.frameworks.live, demandedResources).reduce(ResourceSet.zero) {
        cluster.state.frameworks[$1.0].info.role == name ? $0 + $1.1 : $0
      }
      return FairDivision.WeightedDemand(
        weight: role.weight,
        demanded: totalDemand,
        shareMax: Self.shareMax(role.limit, for: totalDemand, of: total)
      )
    }
    let roleShares = FairDivision.shares(of: total, among: claims)
    var frameworkShares: [FrameworkNumber: Double] = [:]
    for ((name, claim), share) in zip(zip(names, claims), roleShares) {
      let members = zip(cluster.state.frameworks.live, demandedResources).filter {
        cluster.state.frameworks[$0.0].info.role == name
      }
      let demandedShare = claim.demanded.dominantShare(of: total)
      let users = members.map { cluster.state.frameworks[$0.0].info.user }
      let countsByUser = users.reduce(into: [String: Double]()) { $0[$1, default: 0] += 1 }
      let parts = FairDivision.shares(
        of: total,
        available: claim.demanded.scaled(by: demandedShare > 0 ? share / demandedShare : 0),
        among: zip(members, users).map {
          FairDivision.WeightedDemand(weight: 1 / (countsByUser[$1] ?? 1), demanded: $0.1)
        }
      )
      for (member, part) in zip(members, parts) { frameworkShares[member.0] = part }
    }
    return (Dictionary(uniqueKeysWithValues: zip(names, roleShares)), frameworkShares)
  }

  /// The dominant share at which a role reaches its limit or its demand.
  private static func shareMax(_ limit: ResourceQuota, for requested: ResourceSet, of total: ResourceSet)
    -> Double
  {
    let (maximum, totalAmounts) = (limit.standard, total.standard)
    let pairs = [
      (maximum.cpuMillis, totalAmounts.cpuMillis), (maximum.memory, totalAmounts.memory),
      (maximum.disk, totalAmounts.disk),
    ]
    let standard = pairs.filter { $0.0 != .max && $0.1 > 0 }.map { Double($0.0) / Double($0.1) }.min()
    // The limit of a custom resource doesn't hold back the tasks without it.
    var allowedAmounts = requested
    for (name, millis) in limit.custom { allowedAmounts[name] = min(requested[name], millis) }
    return min(standard ?? .infinity, allowedAmounts.dominantShare(of: total))
  }
}
