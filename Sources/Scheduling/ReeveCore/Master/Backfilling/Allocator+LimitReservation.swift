import ReeveModel

// Reserves a part of the queue's limit for the first task that doesn't fit into it yet.
extension Allocator {
  /// The interval at which the endless attempts are summed up again. That examines all attempts.
  private static let endlessUseInterval = TimeSpan.seconds(10)

  /// Number of tasks of a run that may start before another framework's turn, and within the limit.
  mutating func allowance(
    for run: ReadyQueue.LaneRun,
    _ cluster: inout Cluster,
    _ frameworks: FrameworkSessions
  ) -> Int {
    let amounts = cluster.shapes.amounts(of: run.shape)
    let allowance = round.shares.allowance(of: .batch, for: amounts)
    if allowance == 0, limitedShape == nil { reserveLimit(for: run, at: round.now, &cluster) }
    return allowance == 0 ? 0 : min(allowance, countBesideReservedLimit(of: amounts, cluster, frameworks))
  }

  /// Number of tasks that leave the reserved part of the limit free.
  func countBesideReservedLimit(of amounts: ResourceSet, _ cluster: Cluster, _ frameworks: FrameworkSessions)
    -> Int
  {
    guard let shape = limitedShape else { return .max }
    let role = cluster.state.frameworks.role(of: .batch)
    var usage =
      frameworks.usage(ofRole: role.name, in: cluster.state.frameworks) + cluster.shapes.amounts(of: shape)
    // A resource that is used up only stops the tasks that need it.
    usage.standard = usage.standard.minimum(role.limit.standard)
    return role.countWithinLimit(of: amounts, usage: usage)
  }

  private mutating func reserveLimit(for run: ReadyQueue.LaneRun, at now: Instant, _ cluster: inout Cluster) {
    let (role, amounts) = (cluster.state.frameworks.role(of: .batch), cluster.shapes.amounts(of: run.shape))
    guard cluster.state.policy.backfills, reservations.pendingCount(for: run.laneIndex) == 0,
      role.allows(.zero, and: amounts), !cluster.suitableNodes(for: run.shape).isEmpty
    else { return }
    if endlessUse.validUntil <= now {
      endlessUse = (endlessUse(ofRole: role.name, at: now, &cluster), now + Self.endlessUseInterval)
    }
    guard role.allows(endlessUse.amounts, and: amounts) else { return }
    limitedShape = run.shape
    scheduleRound(at: endlessUse.validUntil)
  }

  /// The resources of a role's attempts for which no reservation waits.
  private mutating func endlessUse(ofRole role: String, at now: Instant, _ cluster: inout Cluster)
    -> ResourceSet
  {
    var usage = ResourceSet.zero
    for node in cluster.nodes.rows.indices where cluster.nodes.rows[node].offer.availability != .absent {
      for occupant in cluster.occupants(of: node, at: now) {
        guard let endless = occupant.endlessFrom, endless <= now,
          cluster.state.role(ofJob: occupant.job) == role,
          let template = cluster.state.active[occupant.name.task]?.template
        else { continue }
        usage += cluster.state.shape(of: template).amounts
      }
    }
    return usage
  }
}
