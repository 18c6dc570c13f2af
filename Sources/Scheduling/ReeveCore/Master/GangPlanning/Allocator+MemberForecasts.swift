import ReeveModel

// Forecasts when nodes have room for the members of a blocked gang.
extension Allocator {
  /// The forecasts for each set of nodes that has enough of them without an endless attempt in the way.
  mutating func memberForecasts(for request: AllocationRequest, _ cluster: inout Cluster)
    -> [[MemberForecast]]
  {
    // The nodes of a gang's victims may be anywhere.
    if isOverloaded, gangs.waiting[request.key]?.obstacle == nil,
      !gangs.victims.values.contains(where: { $0.preemptor == request.key })
    {
      let nodes = sample(forGang: request, &cluster)
      let domains = memberForecasts(for: request, within: nodes, &cluster)
      guard domains.isEmpty else { return domains }
      gangs.waiting[request.key]?.obstacle = nil
    }
    return memberForecasts(for: request, within: nil, &cluster)
  }

  private mutating func memberForecasts(
    for request: AllocationRequest,
    within sample: NodeBitset?,
    _ cluster: inout Cluster
  ) -> [[MemberForecast]] {
    let (task, now) = (request.run?.front.first, round.now)
    var gang = gangs.waiting.removeValue(forKey: request.key) ?? WaitingGang(task: task, since: now)
    if gang.task != task { gang = WaitingGang(task: task, since: now) }
    defer { gangs.waiting[request.key] = gang }
    // Many gangs can be without a plan, so only the first ones are examined in each round.
    if gang.obstacle != nil, round.forecastsLeft < settings.budgets.forecastsMax / 2,
      now < gang.forecastsExpire
    {
      return []
    }
    if gang.forecastsExpire <= now {
      (gang.forecasts, gang.forecastsExpire) = ([:], now + WaitingGang.forecastLifetime)
    }
    var (domains, obstacle) = ([[MemberForecast]](), MemberForecast?.none)
    for nodes in gangDomains(for: request, within: sample, &cluster) {
      var forecasts: [MemberForecast] = []
      for node in nodes {
        var forecast = memberForecast(on: node, for: request, of: &gang, at: now, &cluster)
        if let endless = forecast.endlessFrom, endless <= now {
          obstacle = obstacle ?? forecast
          continue
        }
        forecast.ready = forecast.ready.map { max($0, now) }
        let end = (forecast.ready ?? now) + request.timeNeed.span
        guard holds.maintenance.isClear(cluster.nodes.rooms[node].number, until: end) else { continue }
        forecasts.append(
          isPromised(node, before: request, &cluster) ? MemberForecast(node: node, shortage: 1) : forecast
        )
      }
      if forecasts.count >= cluster.shapes[request.shape].nodes { domains.append(forecasts) }
    }
    gang.obstacle = domains.isEmpty ? obstacle : nil
    if domains.isEmpty, round.forecastsLeft >= settings.budgets.forecastsMax / 2 {
      round.forecastsLeft -= min(gang.forecasts.count, settings.budgets.forecastsMax / 4)
    }
    return domains
  }

  private mutating func memberForecast(
    on node: Int,
    for request: AllocationRequest,
    of gang: inout WaitingGang,
    at now: Instant,
    _ cluster: inout Cluster
  ) -> MemberForecast {
    let (revision, kept) = (cluster.revision(of: node), gpuRoom(on: node, keptFrom: request) ?? .zero)
    if let cached = gang.forecasts[node], cached.revision == revision, cached.kept == kept {
      return cached.forecast
    }
    let timeline = memberTimeline(of: node, besides: kept, &cluster)
    let needs = cluster.shapes.needs(of: request.shape)
    var forecast = timeline.forecast(forMember: needs, on: node, waitingSince: gang.since)
    let user = cluster.state.jobs.user(of: request.job)
    forecast.isOwn =
      forecast.ready != now
      && timeline.hasSlot(for: needs) {
        cluster.state.jobs.has($0) && cluster.state.jobs.user(of: $0) == user
      }
    gang.forecasts[node] = (forecast, revision, kept)
    return forecast
  }

  /// The timeline of a node without some kept resources. The attempts that are being stopped end now.
  mutating func memberTimeline(of node: Int, besides kept: Resources = .zero, _ cluster: inout Cluster)
    -> ReleaseTimeline
  {
    var timeline = round.timeline(of: node, in: &cluster)
    timeline.room.free -= kept
    for index in timeline.occupants.indices
    where timeline.occupants[index].isKilled || timeline.occupants[index].nodes > 1 || !gangs.victims.isEmpty
    {
      if isStopping(timeline.occupants[index].name.task, &cluster) { timeline.endOccupant(index) }
    }
    return timeline
  }

  /// Whether the attempt of a task has been told to stop, or is a gang whose members are ending.
  func isStopping(_ task: TaskNumber, _ cluster: inout Cluster) -> Bool {
    guard let active = cluster.state.active[task] else { return false }
    return active.killReason != .none || gangs.victims[task]?.attempt == active.attempt
      || cluster.state.gangs[task]?.ends.isEmpty == false
  }

  /// The members on a rack that will end without a further preemption.
  func stoppingMembers(on rack: RackNumber, _ cluster: inout Cluster) -> [AttemptID] {
    var members: [GangRecord.Member] = []
    for (task, gang) in cluster.state.gangs where isStopping(task, &cluster) { members += gang.members }
    return members.filter { !$0.hasEnded && cluster.state.registry[$0.node].rack == rack }.map(\.attempt)
      .sorted()
  }
}
