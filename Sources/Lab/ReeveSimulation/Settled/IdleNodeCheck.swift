import ReeveCore
import ReeveModel

/// Checks that a task waits beside a node that fits it only for a true reason, which `explain` names.
struct IdleNodeCheck: Sendable {
  static let invariant = "no ready task waits while a node fits it"
  /// The longest wait without a reason. Backlogs are returned and offers are rescinded within this time.
  private static let unexplainedMax = TimeSpan.seconds(3)
  /// The longest wait for inputs or for the back-off of a simulated task.
  private static let delayMax = AgentSettings().dataWait + .seconds(15)

  /// A task that fits on a node, which has started nothing since.
  private struct IdleFit: Hashable, Sendable {
    var task: Int
    var retries: Int
    var node: NodeNumber
    var startCount: Int
  }

  private struct Wait: Sendable {
    var since: Instant
    var explainedAt: Instant
    /// When a reservation, a limit or an awaited node last forbade the start. A delay begins afterwards.
    var forbiddenAt: Instant
  }

  private var fits: [IdleFit: Wait] = [:]

  mutating func inspect(
    _ cluster: SettledCluster,
    _ tally: inout CoverageTally,
    explain: (Int) -> Explanation?
  ) -> String? {
    let earlierFits = fits
    let waiting = cluster.waitingTasks
    let shapes = waiting.map { cluster.ledger.tasks[$0].shape }
    fits = [:]
    for (task, shape) in zip(waiting, shapes) {
      let free = cluster.suitableNodes(for: shape).filter {
        !$0.hasLaunches && $0.fits(shape, beside: $0.processes)
      }
      let isUnhindered = free.filter { !$0.isClosed }.suffice(for: shape)
      guard free.suffice(for: shape), let node = free.first(where: { $0.isClosed != isUnhindered }) else {
        tally[.fittedNowhere] += 1
        continue
      }
      let fit = IdleFit(
        task: task,
        retries: cluster.ledger.tasks[task].retries,
        node: node.number,
        startCount: shape.isGang ? free.reduce(0) { $0 + $1.startCount } : node.startCount
      )
      let wait =
        earlierFits[fit] ?? Wait(since: cluster.now, explainedAt: cluster.now, forbiddenAt: cluster.now)
      fits[fit] = wait
      guard wait.since < cluster.now, let explanation = explain(task) else { continue }
      let isAwaited =
        node.isClosed
        && (cluster.frameworkShapes + shapes).contains {
          node.fits($0, beside: [])
            && ($0.isGang ? cluster.mayBlockGangs : !node.fits($0, beside: node.processes))
        }
      var reason = explanation.code
      var subject = cluster.ledger.tasks[task]
      if reason == .behindOthers,
        let reader = cluster.readers(above: subject.priority, fitting: node).first(where: {
          explain($0)?.code == .localityWait
        })
      {
        reason = .localityWait
        subject = cluster.ledger.tasks[reader]
      }
      if let mark = confirm(
        reason,
        for: subject,
        isAwaited: isAwaited,
        since: wait.forbiddenAt,
        in: cluster
      ) {
        tally[mark] += 1
        fits[fit]?.explainedAt = cluster.now
        if mark != .idleForDelay || reason == .awaitsNode { fits[fit]?.forbiddenAt = cluster.now }
      } else if wait.explainedAt + Self.unexplainedMax <= cluster.now {
        return "task \(task + 1) has fitted on \(node.name) since \(wait.since.seconds) s: "
          + explanation.sentence
      }
    }
    return nil
  }

  /// Compares a reason with the truth. `isAwaited`: the node is reserved, and a task needs more of it.
  /// - Returns: the kind of the reason. `nil`: it is false, or doesn't forbid the start.
  private func confirm(
    _ reason: Explanation.ReasonCode,
    for task: ReferenceLedger.LedgerTask,
    isAwaited: Bool,
    since: Instant,
    in cluster: SettledCluster
  ) -> CoverageMark? {
    let isRecent = cluster.now < since + Self.delayMax
    return switch reason {
    case .reserved where isAwaited, .gathering where isAwaited, .preempting where cluster.isPreempting:
      .idleForReservation
    case .limit where cluster.hasLimit, .reserved where cluster.hasLimit, .arrayLimit where task.mayWait:
      .idleForQuota
    case .limit where cluster.hasRival(underLimitOf: task): .idleForQuota
    case .offered where !cluster.frameworkShapes.isEmpty: .idleForReservation
    case .backOff where task.mayWait && isRecent, .awaitsNode where task.state == .assigned: .idleForDelay
    case .dependency where task.mayWait && task.readsData && cluster.hasOpenProducer(for: task): .idleForDelay
    // A launch on a machine that has just died returns when its node is lost.
    case .starting where cluster.hasUnsettledNode && cluster.now < since + Limits.defaultNodeTimeout:
      .idleForDelay
    case .localityWait, .locatingData, .waitsAtRack, .starting:
      task.readsData && isRecent ? .idleForDelay : nil
    default: nil
    }
  }
}

extension SettledCluster {
  var hasUnsettledNode: Bool {
    registry.nodes.count(where: { !$0.isLost && !$0.isForgotten }) > nodes.count
  }

  /// The more urgent waiting tasks with inputs. They keep their room on a node while they wait for better ones.
  fileprivate func readers(above priority: Int32, fitting node: SettledNode) -> [Int] {
    waitingTasks.filter { index in
      let task = ledger.tasks[index]
      return task.readsData && task.priority > priority && node.fits(task.shape, beside: node.processes)
        && suitableNodes(for: task.shape).contains { $0.number == node.number }
    }
  }

  /// Whether another task with outputs is unfinished in a reader's job or among its dependencies.
  fileprivate func hasOpenProducer(for reader: ReferenceLedger.LedgerTask) -> Bool {
    let jobs = [reader.job] + reader.edges.compactMap { $0.wholeJob }
    let numbers: [Int] = jobs.flatMap { ledger.jobs[$0]?.tasks ?? [] } + reader.edges.flatMap { $0.targets }
    return numbers.contains { number in
      let task = ledger.tasks[number - 1]
      return task.attempt != reader.attempt && !task.state.isTerminal && !task.template.outputs.isEmpty
    }
  }

  /// Whether a task of the same limited user waits for other room. It keeps its part of the limit meanwhile.
  fileprivate func hasRival(underLimitOf task: ReferenceLedger.LedgerTask) -> Bool {
    guard ledger.users[task.user]?.limits.resources != nil else { return false }
    return ledger.tasks.contains {
      $0.user == task.user && $0.state == .queued && !$0.isHeld
        && ($0.shapeIndex != task.shapeIndex || $0.runsAlone && !task.runsAlone)
    }
  }

  /// Whether a gang can have a reason to reserve idle nodes. `GangProgressCheck` limits the time.
  fileprivate var mayBlockGangs: Bool {
    !frameworkShapes.isEmpty || hasUnsettledNode
      || nodes.contains { $0.hasLaunches || !$0.processes.isEmpty }
  }

  fileprivate var isPreempting: Bool { nodes.contains { $0.processes.contains { $0.kill != .none } } }
}
