import ReeveCore
import ReeveModel

/// Checks that later tasks pass the first blocked task only for a few turnovers of the cluster.
///
/// A turnover is complete when all processes that ran at its beginning have ended, except endless ones. A
/// claimed node is free after one turnover. Only the first task is watched.
struct PassingCheck: Sendable {
  static let invariant = "with backfilling, no task is passed for ever"
  /// A reservation may move several times.
  private static let turnoversMax = 6
  /// The age up to which the master may wait for an endless process. It is twice the longest other run time.
  private static let waitLimit = TimeSpan.seconds(82)

  private struct PassedTask: Sendable {
    let index: Int
    let since: Instant
    /// The attempts that waited in backlogs at that time. They have their place already, and are finitely many.
    let backlog: Set<AttemptID>
    var turnovers = 0
    /// The processes that have to end in this turnover.
    var remaining: Set<AttemptID> = []
    var wasPassed = false
    var isBesideEndless = false
  }

  private var watched: PassedTask?
  var service = ServiceLeads()

  mutating func noteCommand() { watched = nil }

  mutating func noteStart(of index: Int, _ ledger: ReferenceLedger, _ tally: inout CoverageTally) {
    guard let task = watched else { return }
    if index == task.index, task.wasPassed || task.turnovers > 0 {
      tally[task.isBesideEndless ? .passedBesideEndless : .passedTaskStarted] += 1
    }
    // Shares decide between roles. Their tasks neither pass this one, nor excuse those that do.
    guard ledger.tasks[index].role == ledger.tasks[task.index].role else { return }
    // Among equal ranks, a user who has had less may catch up first.
    if ledger.ordersUsers, let rank = ledger.rank(at: index), rank == ledger.rank(at: task.index),
      service.lead(of: ledger.account(at: task.index), over: ledger.account(at: index)) > 0
    {
      return watched = nil
    }
    guard ledger.isAhead(task.index, of: index) else { return watched = nil }
    if !task.backlog.contains(ledger.tasks[index].attempt) { watched?.wasPassed = true }
  }

  mutating func inspect(_ cluster: SettledCluster) -> String? {
    guard cluster.ledger.policy.backfills else {
      watched = nil
      return nil
    }
    if let task = watched, !canStartInTheEnd(task.index, in: cluster) { watched = nil }
    let waiting = cluster.waitingTasks
    lazy var backlog = Set(waiting.map { cluster.ledger.tasks[$0].attempt })
    for index in waiting
    where !cluster.ledger.tasks[index].mayWait
      && watched.map({
        cluster.ledger.isAhead(index, of: $0.index) && !cluster.ledger.isAhead($0.index, of: index)
      }) ?? true && canStartInTheEnd(index, in: cluster)
    {
      watched = PassedTask(index: index, since: cluster.now, backlog: backlog)
    }
    guard var task = watched, task.remaining.isDisjoint(with: cluster.running), !cluster.awaitsInputs else {
      return nil
    }
    let processes = cluster.nodes.flatMap(\.processes)
    let endless =
      processes.contains(where: \.isEndless)
      ? waiting.filter { !cluster.ledger.isAhead(task.index, of: $0) }.flatMap {
        endlessProcesses(blocking: $0, in: cluster)
      } : []
    task.isBesideEndless = task.isBesideEndless || !endless.isEmpty
    if task.wasPassed, endless.allSatisfy({ $0.startedAt + Self.waitLimit < cluster.now }) {
      task.turnovers = task.turnovers + 1
      task.wasPassed = false
    }
    task.remaining = Set(processes.filter { !$0.isEndless }.map(\.spawn.attempt))
    watched = task
    guard task.turnovers > Self.turnoversMax else { return nil }
    return
      "task \(task.index + 1) has been passed since \(task.since.seconds) s, in \(task.turnovers) turnovers"
  }

  /// Whether a task is within its limits, and has its nodes once all processes but the endless ones have ended.
  private func canStartInTheEnd(_ index: Int, in cluster: SettledCluster) -> Bool {
    let task = cluster.ledger.tasks[index]
    // A launch may be on a silent node. It returns to the queue only when that node is lost.
    guard task.state != .assigned || !cluster.hasUnsettledNode else { return false }
    let amounts = limitedAmounts(of: task, in: cluster)
    return !task.state.isTerminal
      && cluster.ledger.users[task.user]?.allows(cluster.ledger.limitedUse(of: task.user) + amounts) != false
      && cluster.queueRoles.allSatisfy {
        $0.name != task.role || $0.allows(endlessUsage(of: $0, in: cluster), and: amounts)
      }
      && cluster.suitableNodes(for: task.shape).filter {
        $0.fits(task.shape, beside: $0.processes.filter(\.isEndless))
      }.suffice(for: task.shape)
  }

  /// The amounts that a task adds to limits. An exclusive task counts as the largest node.
  private func limitedAmounts(of task: ReferenceLedger.LedgerTask, in cluster: SettledCluster) -> ResourceSet
  {
    var amounts = task.limitedAmounts
    guard task.template.placement.isExclusive else { return amounts }
    for node in cluster.nodes {
      amounts.standard = amounts.standard.maximum(node.total * task.template.nodes)
    }
    return amounts
  }

  /// The part of a role's limit that endless tasks use. The master doesn't wait for it.
  private func endlessUsage(of role: Role, in cluster: SettledCluster) -> ResourceSet {
    guard role.limit != .unlimited else { return .zero }
    let endless = cluster.nodes.flatMap(\.processes).filter(\.isEndless)
    var usage = ResourceSet.zero
    for number in Set(endless.map(\.spawn.task)) {
      if let task = cluster.ledger.task(number), task.role == role.name { usage += task.assignedAmounts }
    }
    return usage
  }

  private func endlessProcesses(blocking index: Int, in cluster: SettledCluster) -> [SimulatedMachine.Process]
  {
    let shape = cluster.ledger.tasks[index].shape
    return cluster.suitableNodes(for: shape).flatMap { node in
      let endless = node.processes.filter(\.isEndless)
      return node.fits(shape, beside: endless) ? [] : endless
    }
  }
}

extension SimulatedMachine.Process {
  var isEndless: Bool {
    spawn.template.timeLimit == nil
      && Behaviour(arguments: spawn.arguments).milliseconds >= Behaviour.nearlyEndless.milliseconds
  }
}
