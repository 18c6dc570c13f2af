import ReeveCore
import ReeveModel

/// Checks that the gangs of a settled cluster start and stop in time.
struct GangProgressCheck: Sendable {
  static let planInvariant = "a gang starts by its planned time, and after its preemptions"
  static let stopInvariant = "the end of a member stops the others"
  /// The time for grace periods, checkpoints and messages.
  private static let tolerance = TimeSpan.seconds(7)

  /// The first known start of each gang with a plan, by its index.
  private var promises: [Int: (start: Instant, hasPreempted: Bool)] = [:]
  /// The first inspection at which each member ran although its gang had to stop.
  private var overdueSince: [AttemptID: Instant] = [:]

  var hasPromise: Bool { !promises.isEmpty }

  mutating func noteCommand() { promises = [:] }

  mutating func notePlan(for task: TaskNumber, start: Instant, hasPreempted: Bool) {
    if promises[task.index - 1] == nil || hasPreempted { promises[task.index - 1] = (start, hasPreempted) }
  }

  mutating func noteStart(of index: Int, _ ledger: ReferenceLedger, _ tally: inout CoverageTally) {
    if let promise = promises.removeValue(forKey: index) {
      tally[promise.hasPreempted ? .startedAfterPreemption : .startedAsPlanned] += 1
    }
    promises = promises.filter { $0.key >= ledger.tasks.count || ledger.isAhead($0.key, of: index) }
  }

  mutating func inspectPlans(_ cluster: SettledCluster) -> String? {
    promises = promises.filter { $0.key >= cluster.ledger.tasks.count || Self.isFirst($0.key, in: cluster) }
    let late = promises.filter { $0.value.start + Self.tolerance < cluster.now }.min { $0.key < $1.key }
    return late.map { "gang \($0.key + 1) should have started at \($0.value.start.seconds) s" }
  }

  /// Whether a gang still waits, and nothing may rightly delay it.
  private static func isFirst(_ gang: Int, in cluster: SettledCluster) -> Bool {
    !cluster.hasLimit && cluster.frameworkShapes.isEmpty && !cluster.awaitsInputs && !cluster.hasUnsettledNode
      && cluster.ledger.tasks[gang].state == .queued
      && !cluster.nodes.contains { $0.processes.contains { $0.spawn.template.grace == Limits.grace } }
      && cluster.waitingTasks.allSatisfy { $0 == gang || cluster.ledger.isAhead(gang, of: $0) }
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
  /// Checks the plans after a turn of the master, and notes their starts.
  mutating func notePlans(after effects: [MasterEffect]) {
    for case (let task?, let start, let nodes) in master.core.plannedGangs {
      if let size = invariants.ledger.task(task)?.template.nodes,
        nodes.count > size || master.core.state.active[task] != nil
      {
        reportViolation("the plan has only the nodes of one waiting gang", "gang \(task) has \(nodes)")
      }
      guard faults.settlesAt <= now else { continue }
      let hasPreempted = preemptedNodes(in: effects).contains(where: nodes.contains)
      let planned = start.map {
        Instant(microseconds: $0.microseconds - master.lifecycle.bootOffset.microseconds)
      }
      guard let start = hasPreempted ? now : planned else { continue }
      scheduling.gangs.notePlan(for: task, start: start, hasPreempted: hasPreempted)
    }
  }

  /// The nodes on which the master stops plain tasks. It also stops a gang of which a rack has preempted one member.
  private func preemptedNodes(in effects: [MasterEffect]) -> [NodeNumber] {
    var victims: [AttemptID] = []
    for case .order(_, let commands) in effects where master.core.state.registry.drains.isEmpty {
      victims += commands.kills.filter { $0.reason == .preempted }.map(\.attempt)
    }
    return victims.compactMap(invariants.ledger.task(of:)).filter { invariants.ledger.gangs[$0] == nil }
      .compactMap { master.core.state.active[$0]?.node }
  }

  mutating func inspectGangs(_ cluster: SettledCluster) {
    if let late = scheduling.gangs.inspectPlans(cluster) {
      reportViolation(GangProgressCheck.planInvariant, late)
    }
    if let left = scheduling.gangs.inspectStops(cluster) {
      reportViolation(GangProgressCheck.stopInvariant, left)
    }
  }
}
