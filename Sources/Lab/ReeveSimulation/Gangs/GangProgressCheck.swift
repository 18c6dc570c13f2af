import ReeveCore
import ReeveModel

/// Checks that the gangs of a settled cluster start and stop in time.
struct GangProgressCheck: Sendable {
  static let planInvariant = "a gang starts by its planned time, and after its preemptions"
  static let stopInvariant = "the end of a member stops the others"
  /// The time for grace periods, checkpoints and messages.
  private static let tolerance = TimeSpan.seconds(7)

  /// The first known start of the gang that has the plan.
  private var promise: (index: Int, start: Instant, hasPreempted: Bool)?
  /// The first inspection at which each member ran although its gang had to stop.
  private var overdueSince: [AttemptID: Instant] = [:]

  var hasPromise: Bool { promise != nil }

  mutating func noteCommand() { promise = nil }

  mutating func notePlan(for task: TaskNumber, start: Instant, hasPreempted: Bool) {
    if promise == nil || hasPreempted { promise = (task.index - 1, start, hasPreempted) }
  }

  mutating func noteStart(of index: Int, _ ledger: ReferenceLedger, _ tally: inout CoverageTally) {
    guard let gang = promise, gang.index < ledger.tasks.count else { return }
    if index == gang.index { tally[gang.hasPreempted ? .startedAfterPreemption : .startedAsPlanned] += 1 }
    if !ledger.isAhead(gang.index, of: index) { promise = nil }
  }

  mutating func inspectPlan(_ cluster: SettledCluster) -> String? {
    guard let gang = promise, gang.index < cluster.ledger.tasks.count else { return nil }
    guard !cluster.hasLimit, cluster.frameworkShapes.isEmpty, !cluster.awaitsInputs,
      !cluster.hasUnsettledNode,
      cluster.ledger.tasks[gang.index].state == .queued,
      !cluster.nodes.contains(where: { $0.processes.contains { $0.spawn.template.grace == Limits.grace } }),
      cluster.waitingTasks.allSatisfy({ $0 == gang.index || cluster.ledger.isAhead(gang.index, of: $0) })
    else {
      promise = nil
      return nil
    }
    guard gang.start + Self.tolerance < cluster.now else { return nil }
    return "gang \(gang.index + 1) should have started at \(gang.start.seconds) s"
  }

  mutating func inspectStops(_ cluster: SettledCluster) -> String? {
    let earlier = overdueSince
    overdueSince = [:]
    for process in cluster.nodes.lazy.flatMap(\.processes) where process.kill == .none {
      // After an eviction, the others wait for the first member.
      guard let gang = cluster.ledger.gangs[process.spawn.task],
        gang.ends[gang.first] != nil
          || gang.ends.values.contains(where: { $0.reason != .none && !$0.reason.isEviction })
      else { continue }
      let since = earlier[process.spawn.attempt] ?? cluster.now
      overdueSince[process.spawn.attempt] = since
      if since + Self.tolerance < cluster.now { return "member \(process.spawn.attempt) continues alone" }
    }
    return nil
  }
}

extension World {
  /// Checks the plan after a turn of the master, and notes its start.
  mutating func notePlan(after effects: [MasterEffect]) {
    guard let plan = master.core.plannedGang, let task = plan.task else { return }
    if let size = invariants.ledger.task(task)?.template.nodes,
      plan.nodes.count > size || master.core.state.active[task] != nil
    {
      reportViolation("the plan has only the nodes of one waiting gang", "gang \(task) has \(plan.nodes)")
    }
    guard faults.settlesAt <= now else { return }
    var victims: [AttemptID] = []
    for case .order(_, let commands) in effects where master.core.state.registry.drains.isEmpty {
      victims += commands.kills.filter { $0.reason == .preempted }.map(\.attempt)
    }
    // The master also stops a gang of which a rack has preempted one member.
    let hasPreempted = victims.compactMap(invariants.ledger.task(of:)).contains {
      invariants.ledger.gangs[$0] == nil
    }
    let start = plan.start.map {
      Instant(microseconds: $0.microseconds - master.lifecycle.bootOffset.microseconds)
    }
    guard let start = hasPreempted ? now : start else { return }
    scheduling.gangs.notePlan(for: task, start: start, hasPreempted: hasPreempted)
  }

  mutating func inspectGangs(_ cluster: SettledCluster) {
    if let late = scheduling.gangs.inspectPlan(cluster) {
      reportViolation(GangProgressCheck.planInvariant, late)
    }
    if let left = scheduling.gangs.inspectStops(cluster) {
      reportViolation(GangProgressCheck.stopInvariant, left)
    }
  }
}
