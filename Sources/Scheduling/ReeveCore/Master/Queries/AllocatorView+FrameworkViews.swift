import ReeveModel

/// The dominant shares that weights, limits and demands allow.
struct FairShares {
  let roles: [String: Double]
  let frameworks: [FrameworkNumber: Double]
  let users: [UserNumber: Double]
}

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
    if let sentence = account.sentenceAboutPause { return (.limit, sentence) }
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
    let usage = frameworks.limitedUse(ofRole: role.name, in: cluster)
    if !shapes.contains(where: { role.allows(usage, and: cluster.shapes.amounts(of: $0)) }) {
      return (.limit, "Role \(role.name.quoted) has reached its limit.")
    }
    if number != .batch {
      let job = cluster.state.frameworks[number].job
      let amounts = shapes.map { cluster.shapes.amounts(of: $0) }
      if amounts.allSatisfy({ allocator.countWithinLimit(of: $0, in: job, cluster, queue, frameworks) == 0 })
      {
        return (.limit, sentence(aboutLimitOf: cluster.state.jobs.user(of: job), needing: amounts[0]))
      }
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
    let fairAmounts = fairDivision()
    let use = CurrentUse(self)
    return cluster.state.frameworks.roleNames.map { name in
      let members = cluster.state.frameworks.live.filter { cluster.state.frameworks[$0].info.role == name }
      let offered = members.reduce(ResourceSet.zero) { $1 == .batch ? $0 : $0 + frameworks[$1].offered }
      let share = use.share(ofRole: name)
      let fairShare = fairAmounts.roles[name] ?? 0
      return RoleView(
        role: cluster.state.frameworks.role(named: name),
        frameworks: members.count,
        used: use.usedOrOffered(inRole: name) - offered,
        offered: offered.standard,
        share: share,
        fairShare: fairShare,
        history: usage.history(ofRole: name, at: now),
        blocked: share < fairShare ? smallestBlocked(inRole: name) : nil,
        wasted: usage.wasted(ofRole: name)
      )
    }
  }

  /// The smallest shape of a role for which the last planning pass had no room.
  private func smallestBlocked(inRole name: String) -> BlockedShape? {
    let blocked = allocator.blocked.filter {
      queue.ready.shares.roles[$0.role].role.name == name && cluster.shapes.has($0.key.shape)
        && cluster.state.frameworks.rows.has($0.key.framework.index)
    }
    let sizes = blocked.map {
      (key: $0.key, share: cluster.shapes.amounts(of: $0.key.shape).dominantShare(of: cluster.total))
    }
    return sizes.min { $0.share < $1.share }.map {
      BlockedShape(
        framework: cluster.state.frameworks[$0.key.framework].info.id,
        resources: cluster.shapes.amounts(of: $0.key.shape)
      )
    }
  }

  /// The jobs of a user, or one of the user's frameworks.
  private struct Claimant {
    let framework: FrameworkNumber
    let user: UserNumber
    /// The resources in use, and those that are wanted.
    var demanded: ResourceSet
  }

  private func claimantsByRole() -> [String: [Claimant]] {
    // Demand beyond the whole cluster makes no difference.
    func demand(_ count: Int, _ amounts: ResourceSet) -> ResourceSet {
      amounts * (min(count - 1, amounts.standard.count(in: cluster.total.standard)) + 1)
    }
    var jobs: [String: [UserNumber: ResourceSet]] = [:]
    cluster.forEachChargedUse { user, role, used in jobs[role, default: [:]][user] = used }
    for userQueue in queue.ready.queues {
      let role = queue.ready.shares.roles[userQueue.member.role].role.name
      for lane in userQueue.lanes {
        guard let job = lane.ready.front?.job else { continue }
        jobs[role, default: [:]][cluster.state.jobs.user(of: job), default: .zero] += demand(
          lane.ready.count,
          lane.resources
        )
      }
    }
    var claimants = jobs.mapValues { users in
      users.sorted { $0.key < $1.key }.map { Claimant(framework: .batch, user: $0.key, demanded: $0.value) }
    }
    for number in cluster.state.frameworks.live where number != .batch {
      let row = cluster.state.frameworks[number]
      let demanded = frameworks[number].demands.reduce(row.used + frameworks[number].offered) {
        $0 + demand($1.open, cluster.shapes.amounts(of: $1.shape))
      }
      claimants[row.info.role, default: []].append(
        Claimant(framework: number, user: cluster.state.jobs.user(of: row.job), demanded: demanded)
      )
    }
    return claimants.mapValues { $0.map(withinLimit) }
  }

  private func withinLimit(_ claimant: Claimant) -> Claimant {
    guard let limit = cluster.state.limits.quota(of: cluster.state.jobs.users[claimant.user].name) else {
      return claimant
    }
    var limited = claimant
    limited.demanded = part(
      of: claimant.demanded,
      at: Self.shareMax(limit, for: claimant.demanded, of: cluster.total)
    )
    return limited
  }

  /// The part of a demand that has this dominant share.
  private func part(of demanded: ResourceSet, at share: Double) -> ResourceSet {
    let whole = demanded.dominantShare(of: cluster.total)
    // The margin makes up for rounding errors, because `scaled` rounds down.
    return share < whole ? demanded.scaled(by: share / whole * (1 + 1e-12)) : demanded
  }

  /// The fair share of each role by weight, and of the frameworks and users within the roles.
  ///
  /// No fair share exceeds its demand.
  func fairDivision() -> FairShares {
    let total = cluster.total
    let claimants = claimantsByRole()
    let names = cluster.state.frameworks.roleNames
    let claims = names.map { name in
      let role = cluster.state.frameworks.role(named: name)
      let totalDemand = claimants[name, default: []].reduce(ResourceSet.zero) { $0 + $1.demanded }
      var demand = FairDivision.WeightedDemand(
        weight: role.weight,
        demanded: totalDemand,
        shareMax: Self.shareMax(role.limit, for: totalDemand, of: total)
      )
      if let multiple = role.guarantee.map({ totalDemand.dominantShare(of: $0.finite) }), multiple > 0 {
        demand.shareMin = min(1, totalDemand.dominantShare(of: total) / max(1, multiple))
      }
      return demand
    }
    let roleShares = FairDivision.shares(of: total, among: claims)
    let roleParts = zip(claims, roleShares).map { part(of: $0.demanded, at: $1) }
    let unclaimed = roleParts.reduce(total, -)
    var byFramework = [FrameworkNumber: ResourceSet]()
    var byUser = [UserNumber: ResourceSet]()
    for (i, name) in names.enumerated() {
      let members = claimants[name, default: []]
      let countsByUser = members.reduce(into: [UserNumber: Double]()) { $0[$1.user, default: 0] += 1 }
      let shares = FairDivision.shares(
        of: total,
        // If a role is short of GPUs, its members can still have the idle CPUs.
        available: roleShares[i] < claims[i].shareMax - 1e-9 ? roleParts[i] + unclaimed : roleParts[i],
        among: members.map {
          let weight = cluster.state.policy.criteria.entitledShare(of: cluster.state.jobs.users[$0.user].name)
          return FairDivision.WeightedDemand(
            weight: weight / (countsByUser[$0.user] ?? 1),
            demanded: $0.demanded
          )
        }
      )
      for (member, share) in zip(members, shares) {
        let amounts = part(of: member.demanded, at: share)
        byFramework[member.framework, default: .zero] += amounts
        byUser[member.user, default: .zero] += amounts
      }
    }
    return FairShares(
      roles: Dictionary(uniqueKeysWithValues: zip(names, roleShares)),
      frameworks: byFramework.mapValues { min(1, $0.dominantShare(of: total)) },
      users: byUser.mapValues { min(1, $0.dominantShare(of: total)) }
    )
  }

  /// The dominant share at which a role or user reaches its limit or its demand.
  private static func shareMax(_ limit: ResourceQuota, for requested: ResourceSet, of total: ResourceSet)
    -> Double
  {
    let maximum = limit.standard
    let totalAmounts = total.standard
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

extension FrameworkSession {
  /// Says why the framework's user gets no offers at present.
  fileprivate var sentenceAboutPause: String? {
    if awaitsArchive {
      return "The user's ended tasks fill --max-stored. Offers continue when they are archived."
    }
    return lacksRole ? "The framework's user can't use its role any more." : nil
  }
}
