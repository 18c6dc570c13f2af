import ReeveModel

// Excludes nodes on which tasks fail that don't fail elsewhere.
extension RackCore {
  /// Records the result of an attempt, unless Reeve stopped it.
  mutating func recordOutcome(from end: TaskEnd, of row: RackAttempts.Attempt, on node: Int, at now: Instant)
  {
    guard row.kill == .none else { return }
    if end.reason == .none {
      guard nodes.failures.succeeded(row.kind, on: node, sent: row.sent), nodes[node].trust != .trusted else {
        return
      }
      restoreTrust(in: node)
    } else if end.reason.mayBeNodeFault, !end.isRefusal {
      // The command of a gang fails on its first node, whichever node is the cause.
      let isOfGang = row.taskNodes > 1 && (end.reason == .exitCode || end.reason == .signal)
      let isComparable = !isOfGang && mayRunElsewhere(row, than: node)
      nodes.failures.failed(end.task, isComparable ? row.kind : 0, on: node, at: now)
      updateTrust(node, end, at: now)
      // This failure can show that a task fails on all nodes. Other nodes excluded for it are then
      // readmitted.
      for other in nodes.indices where other != node && nodes[other].trust != .trusted {
        if nodes.failures.blamedFailureCount(against: other) < FailureTracker.streakMax {
          restoreTrust(in: other)
        }
      }
    }
  }

  /// Whether another node could run the attempt. Otherwise its failure can't be compared.
  private func mayRunElsewhere(_ row: RackAttempts.Attempt, than node: Int) -> Bool {
    nodes.indices.contains { $0 != node && nodes.isInService($0) && nodes.wouldFit(row.shape, on: $0) }
  }

  private mutating func updateTrust(_ node: Int, _ end: TaskEnd, at now: Instant) {
    switch nodes[node].trust {
    case .trusted:
      let countedFailures = nodes.failures.blamedFailureCount(against: node)
      if countedFailures >= FailureTracker.streakMax, mayDistrustAnother { distrust(node, end, at: now) }
    case .trying(let attempt, _) where attempt == end.attempt:
      if nodes.failures.isLastFailureEvidence(against: node) {
        distrust(node, end, at: now)
      } else {
        // The node isn't at fault, because similar tasks also fail elsewhere. Another trial is needed.
        nodes.trust(.onTrial, in: node)
      }
    case .resting, .onTrial, .trying: break
    }
  }

  /// Whether one more node can be excluded.
  ///
  /// At most half of the nodes in service can be. If more of them fail, the cause is probably something else.
  /// A single node is never excluded, because it can't be compared.
  private var mayDistrustAnother: Bool {
    let inService = nodes.indices.filter(nodes.isInService)
    return 2 * (inService.count { nodes[$0].trust != .trusted } + 1) <= inService.count
  }

  private mutating func distrust(_ node: Int, _ end: TaskEnd, at now: Instant) {
    let pause = min(
      max(settings.trialAfter, nodes[node].exclusionTime + nodes[node].exclusionTime),
      settings.trialAfterMax
    )
    let status = end.reason == .exitCode ? " \(end.status)" : ""
    nodes.distrust(
      node,
      until: now + pause,
      pause: pause,
      because:
        "\(FailureTracker.streakMax) tasks in a row failed only on this node: \(end.reason.code)\(status)"
    )
    dropReservations(on: node)
    takeBackUnstarted(on: node)
  }

  /// Returns a node to service that the failure of a task has taken out. The master keeps its user away instead.
  mutating func excuse(_ task: TaskNumber, on node: Int) {
    if nodes[node].failedTasks.last == task { restoreTrust(in: node) }
    if nodes[node].health.hookFailure?.task == task, nodes[node].isConnected { outbox.excuse(task, on: node) }
  }

  private mutating func restoreTrust(in node: Int) {
    nodes.trust(.trusted, in: node)
    nodes.failures.forget(node)
  }

  /// Starts trials when pauses are over, and readmits nodes whose trial has lasted long enough.
  ///
  /// If no trusted node is in service, all nodes are readmitted.
  mutating func reviewTrust(at now: Instant) {
    guard nodes.distrusted > 0 else { return }
    let isOneTrusted = nodes.indices.contains { nodes.isInService($0) && nodes[$0].trust == .trusted }
    for node in nodes.indices where nodes[node].trust != .trusted {
      guard isOneTrusted else {
        restoreTrust(in: node)
        continue
      }
      switch nodes[node].trust {
      case .resting(let end): if end <= now { nodes.trust(.onTrial, in: node) }
      case .trying(let attempt, let since):
        if let index = attempts.index(of: attempt), attempts[index].holds, attempts[index].node == node {
          if since + settings.trialPasses <= now { restoreTrust(in: node) }
        } else {
          // The trial attempt was returned or lost, so the node needs another trial.
          nodes.trust(.onTrial, in: node)
        }
      case .onTrial, .trusted: break
      }
    }
  }

  var trustDeadline: Instant? {
    guard nodes.distrusted > 0 else { return nil }
    return nodes.indices.compactMap { node in
      switch nodes[node].trust {
      case .resting(let end): end
      case .trying(_, let since): since + settings.trialPasses
      case .trusted, .onTrial: nil
      }
    }.min()
  }

  /// Number of nodes that are excluded or on trial.
  package var distrustedNodes: Int { nodes.distrusted }
}

extension FailureReason {
  /// Whether the node can be the cause, rather than a command or the task itself.
  fileprivate var mayBeNodeFault: Bool {
    switch self {
    case .exitCode, .signal, .couldNotStart, .outOfDisk, .exitUnknown: true
    case .none, .timedOut, .outOfMemory, .nodeLost, .dependencyFailed, .cancelled, .jobStopped, .notNeeded,
      .preempted, .interrupted, .requeued, .gangStopped, .dataMissing, .dataUnavailable, .inputChanged,
      .imageMissing,
      .driverFailed:
      false
    }
  }
}
