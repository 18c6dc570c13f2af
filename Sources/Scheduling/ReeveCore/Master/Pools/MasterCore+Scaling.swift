import ReeveModel

// Passes demand and nodes to the scaler, and performs its effects.
extension MasterCore {
  mutating func scale(at now: Now, into effects: inout [MasterEffect]) {
    guard membership.scaler.isDue(at: now.boot) else { return }
    if membership.observer.takeExpiry(at: now.boot) { releaseExpiredFiles(at: now.wall, into: &effects) }
    var observation = ScalerObservation()
    observation.nodes = membership.observer.observe(cluster, at: now)
    allocation.noteClaims(on: &observation.nodes)
    noteNeededFiles(on: &observation.nodes, at: now, into: &effects)
    if !leadership.isDiskLow {
      var usageByRole: [String: ResourceSet] = [:]
      observation.demands =
        backlogDemands(at: now.boot) + queueDemands(usageByRole: &usageByRole, at: now.boot)
      observation.demands += frameworkDemands(usageByRole: &usageByRole, at: now.boot)
    }
    var scalerEffects: [ScalerEffect] = []
    membership.scaler.handle(.observed(observation), at: now, into: &scalerEffects)
    membership.scaler.decide(at: now, into: &scalerEffects)
    perform(scalerEffects, at: now, into: &effects)
  }

  mutating func notifyScaler(_ event: ScalerEvent, at now: Now, into effects: inout [MasterEffect]) {
    var scalerEffects: [ScalerEffect] = []
    membership.scaler.handle(event, at: now, into: &scalerEffects)
    perform(scalerEffects, at: now, into: &effects)
  }

  private mutating func perform(
    _ scalerEffects: [ScalerEffect],
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    for effect in scalerEffects {
      switch effect {
      case .record(let change): commit(.poolChanged(change), into: &effects)
      case .call(let call): effects.append(.provider(call))
      // Both calls only fail for unknown nodes, and the scaler has just observed these.
      case .drain(let node):
        _ = try? drain([node], within: nil, reason: "idle", by: Drain.poolAuthor, at: now, into: &effects)
      case .resume(let node):
        if cluster.isDrainedByPool(node) { _ = try? resume([node], at: now, into: &effects) }
      case .remove(let node): _ = expel(node, at: now, into: &effects)
      }
    }
  }

  /// The reason to reject the agent of a machine that is being stopped. `nil`: it may join.
  func rejection(ofStopping node: String) -> Refusal? {
    guard cluster.state.registry.node(named: node) == nil,
      cluster.state.pools.table.hasMachine(ofNode: node, in: .stopping)
    else { return nil }
    return Refusal(
      .denied,
      field: "node",
      "the machine of node \(node.quoted) is being stopped",
      hint: "see its pool with `reeve pools`"
    )
  }

  /// The number of shapes, and of tasks per lane, that an observation looks at. They keep it short.
  private static let demandsMax = 256
  private static let sampledTasks = 1_000

  /// The tasks that racks haven't started yet, by template. Those that are about to start fill free room.
  private func backlogDemands(at now: Instant) -> [MachineDemand] {
    var counts: [TemplateNumber: Int] = [:]
    for (task, attempt) in cluster.state.active
    where !attempt.hasStarted && cluster.racks[attempt.rack].isSynchronized
      && cluster.state.awaited[task] == nil
    {
      counts[attempt.template, default: 0] += 1
    }
    return counts.sorted { $0.key < $1.key }.prefix(Self.demandsMax).compactMap { template, count in
      let shape = membership.observer.demand(of: template, in: cluster.state, at: now)
      guard shape.placement.rackAntiAffinity == nil, shape.nodes == 1 else { return nil }
      return MachineDemand(shape, count: count, time: cluster.state.expectedRunTime(of: template))
    }
  }

  /// The ready tasks that some pool could run, in the order of the queue.
  private func queueDemands(usageByRole: inout [String: ResourceSet], at now: Instant) -> [MachineDemand] {
    var shapes: [Shape] = []
    var sums: [Shape: (count: Int, seconds: Double)] = [:]
    var planned: [UserNumber: ResourceSet] = [:]
    for run in queue.ready.runs.sorted() {
      let owner = cluster.state.owner(of: run.front.job)
      let shape = membership.observer.refusals.demand(for: cluster.shapes[run.shape], of: owner, at: now)
      if sums[shape] == nil {
        guard shapes.count < Self.demandsMax, cluster.state.pools.table.canRun(shape) else { continue }
        shapes.append(shape)
      }
      let lane = work(in: run)
      let sum = sums[shape] ?? (count: 0, seconds: 0)
      let user = cluster.state.jobs.user(of: run.front.job)
      let role = cluster.state.frameworks.role(named: cluster.state.role(ofJob: run.front.job))
      let usage = usageByRole[role.name] ?? frameworks.limitedUse(ofRole: role.name, in: cluster)
      let amounts = cluster.limitedAmounts(of: run.front.first)
      let count = min(
        lane.count,
        countMax(of: shape) - sum.count,
        allocator.countWithinLimit(of: run, besides: planned[user] ?? .zero, cluster, queue, frameworks),
        role.countWithinLimit(of: amounts, usage: usage)
      )
      planned[user, default: .zero] += amounts * count
      usageByRole[role.name] = usage + amounts * count
      let seconds = count == lane.count ? lane.seconds : lane.seconds * Double(count) / Double(lane.count)
      sums[shape] = (sum.count + count, sum.seconds + seconds)
    }
    return shapes.compactMap { shape in
      guard let sum = sums[shape], sum.count > 0 else { return nil }
      return MachineDemand(
        shape,
        count: sum.count,
        time: .microseconds(Int64(sum.seconds / Double(sum.count) * 1e6))
      )
    }
  }

  /// The demands of connected frameworks, within the limits of their roles. Their run times are unknown.
  ///
  /// A demand whose last offer was declined doesn't count, because a new machine would be declined, too.
  private func frameworkDemands(usageByRole: inout [String: ResourceSet], at now: Instant) -> [MachineDemand]
  {
    var demands: [MachineDemand] = []
    var planned: [String: ResourceSet] = [:]
    for number in cluster.state.frameworks.live where number != .batch && !frameworks[number].lacksRole {
      let role = cluster.state.frameworks.role(of: number)
      var usage =
        usageByRole[role.name] ?? frameworks.limitedUse(ofRole: role.name, in: cluster)
      for demand in frameworks[number].demands where demand.declines == 0 && demands.count < Self.demandsMax {
        let job = cluster.state.frameworks[number].job
        let user = cluster.state.frameworks[number].info.user
        let shape = membership.observer.refusals.demand(for: cluster.shapes[demand.shape], of: user, at: now)
        let userCount = allocator.countWithinLimit(
          of: shape.amounts,
          in: job,
          besides: planned[user] ?? .zero,
          cluster,
          queue,
          frameworks
        )
        let count = min(demand.open, userCount, role.countWithinLimit(of: shape.amounts, usage: usage))
        guard count > 0, cluster.state.pools.table.canRun(shape) else { continue }
        usage += shape.amounts * count
        planned[user, default: .zero] += shape.amounts * count
        demands.append(MachineDemand(shape, count: count, time: NodeObserver.unknownRunTime))
      }
      usageByRole[role.name] = usage
    }
    return demands
  }

  /// The number and the total run time of a lane's tasks, estimated from its first ranges.
  private func work(in run: ReadyQueue.LaneRun) -> (count: Int, seconds: Double) {
    let tasks = queue.ready.tasks(at: run.laneIndex)
    let readiness = queue.readiness(as: run.shape, in: cluster)
    var sampled = 0
    var ready = 0
    var seconds = 0.0
    for range in tasks.first(Self.sampledTasks) {
      sampled += Int(range.count)
      guard readiness.isReady(range.first, range) else { continue }
      let template = cluster.state.jobs[range.job].template(
        at: cluster.state.jobs[range.job].taskIndex(range.first)
      )
      ready += Int(range.count)
      seconds += Double(range.count) * cluster.state.expectedRunTime(of: template).seconds
    }
    // Outdated entries at the front say nothing about the rest of the lane.
    let count = ready + tasks.count - sampled
    return (
      count, Double(count) * (ready > 0 ? seconds / Double(ready) : NodeObserver.unknownRunTime.seconds)
    )
  }

  /// Limits tasks that need a rack of their own. New machines may all join the same rack.
  private func countMax(of shape: Shape) -> Int {
    guard let group = shape.placement.rackAntiAffinity else { return .max }
    return cluster.state.registry.racks.contains { $0.antiAffinity[group] != nil } ? 0 : 1
  }

  /// Adds the state of the pools to the explanation of a task that waits for room.
  func withPools(_ explanation: Explanation, for shape: Shape, of user: String, at now: Now) -> Explanation {
    let refusals = membership.observer.refusals
    let pools = cluster.state.pools.table.pools(thatCanRun: shape)
    var parts = refusals.sentences(about: pools, for: user, at: now.boot)
    parts += membership.scaler.sentences(for: refusals.demand(for: shape, of: user, at: now.boot), at: now)
    let sentences = parts.joined(separator: " ")
    guard !sentences.isEmpty else { return explanation }
    var explanation = explanation
    // New machines don't help if no rack scheduler can take them.
    let hasRack = cluster.racks.rows.contains(where: \.isSynchronized) || !cluster.racks.standbys.isEmpty
    switch explanation.code {
    case .noRack where hasRack, .constraints, .tooLarge:
      explanation.code = .awaitsMachine
      explanation.sentence =
        "Waiting for \(shape.nodes > 1 ? shape.nodesText : "a new machine"). \(sentences)"
    case .noRack, .drained, .unhealthy, .failing, .gathering, .reserved, .behindOthers, .resources:
      explanation.sentence += " \(sentences)"
    default: break
    }
    return explanation
  }
}
