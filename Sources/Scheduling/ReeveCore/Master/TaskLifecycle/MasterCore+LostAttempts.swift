import ReeveModel

// Attempts that never started, or were lost with their node.
extension MasterCore {
  /// Requeues tasks whose attempts were returned before their start. Tasks with a kill command end instead.
  mutating func takeBack(_ attempts: [TaskAttempt], at now: Now, into effects: inout [MasterEffect]) {
    guard !attempts.isEmpty else { return }
    var requeued: [TaskAttempt] = []
    var finalEnds: [TaskEnd] = []
    var seenTasks: Set<TaskNumber> = []
    for a in attempts {
      guard let activeTask = cluster.state.current(a.task, a.attempt), seenTasks.insert(a.task).inserted
      else {
        continue
      }
      if activeTask.reasonOnNode == .cancelled {
        finalEnds.append(end(of: a, activeTask, at: now.wall, activeTask.killReason))
      } else {
        requeued.append(a)
      }
    }
    requeue(requeued, lostAt: nil, into: &effects)
    finish(finalEnds, at: now, into: &effects)
  }

  /// Handles attempts whose node was lost, or returned without them. The task's `onNodeLoss` decides if it is
  /// retried.
  mutating func lose(_ attempts: [LostAttempt], at now: Now, into effects: inout [MasterEffect]) {
    guard !attempts.isEmpty else { return }
    var requeued: [TaskAttempt] = []
    var awaitedAttempts: [LostAttempt] = []
    var finalEnds: [TaskEnd] = []
    var seenTasks: Set<TaskNumber> = []
    let interrupted = membership.interruptedNodes(in: cluster.state)
    for a in attempts {
      guard let activeTask = cluster.state.current(a.name.task, a.name.attempt),
        seenTasks.insert(a.name.task).inserted
      else { continue }
      let template = cluster.state.templates[activeTask.template.index]
      let mayBeRepeated = activeTask.killReason == .none || activeTask.killReason.isRestart
      if template.onNodeLoss == .wait, mayBeRepeated, mayReturn(a) {
        if cluster.state.awaited[a.name.task] != a.node { awaitedAttempts.append(a) }
      } else if activeTask.killReason != .none {
        finalEnds.append(end(of: a.name, activeTask, at: now.wall, activeTask.killReason))
      } else if activeTask.hasStarted, interrupted.contains(activeTask.node) {
        // The machine has ended before its agent could report. The task isn't the cause.
        finalEnds.append(end(of: a.name, activeTask, at: now.wall, .interrupted))
      } else if !template.mayRunAgain {
        finalEnds.append(end(of: a.name, activeTask, at: now.wall, .nodeLost))
      } else if activeTask.hasStarted, hasNoLossLeft(a.name.task) {
        var failure = end(of: a.name, activeTask, at: now.wall, .nodeLost)
        failure.exceedsLosses = true
        finalEnds.append(failure)
      } else {
        requeued.append(a.name)
      }
    }
    if !awaitedAttempts.isEmpty {
      commit(.nodeAwaited(awaitedAttempts), into: &effects)
      for a in awaitedAttempts { markChanged(a.name.task) }
    }
    requeue(requeued, lostAt: now.wall, into: &effects)
    finish(finalEnds, at: now, into: &effects)
  }

  /// Ends the attempts that a registration lacks. They are lost if they had started, and returned otherwise.
  ///
  /// If the rack scheduler hasn't heard all of its nodes yet, attempts on the others may still run. Their
  /// tasks wait until these nodes are up or lost.
  mutating func abandon(
    _ missingAttempts: [TaskNumber: AttemptID],
    of rack: RackNumber,
    nodes: [NodeStatus],
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let unheard = Set(nodes.lazy.filter { $0.state == .unknown }.map(\.number))
    var unstarted: [TaskAttempt] = []
    var started: [LostAttempt] = []
    var awaitedAttempts: [LostAttempt] = []
    let movingBefore = movingBefore
    for (task, attempt) in missingAttempts.sorted(by: { $0.key < $1.key })
    where cluster.state.awaited[task] == nil {
      // The rest of the registration may have ended the attempt.
      guard let activeTask = cluster.state.current(task, attempt) else { continue }
      let name = TaskAttempt(attempt: attempt, task: task)
      if activeTask.hasStarted, unheard.contains(activeTask.node) {
        awaitedAttempts.append(LostAttempt(name, on: activeTask.node))
      } else if activeTask.hasStarted {
        started.append(LostAttempt(name, on: activeTask.node))
      } else if !unheard.isEmpty || attempt < movingBefore {
        // The attempt may have started on a node that no rack scheduler has heard yet.
        awaitedAttempts.append(LostAttempt(name, on: NodeNumber(0)))
      } else if cluster.state.countsAsStarted(activeTask) {
        started.append(LostAttempt(name, on: NodeNumber(0)))
      } else {
        unstarted.append(name)
      }
    }
    if !awaitedAttempts.isEmpty {
      commit(.nodeAwaited(awaitedAttempts), into: &effects)
      for attempt in awaitedAttempts { markChanged(attempt.name.task) }
    }
    takeBack(unstarted, at: now, into: &effects)
    lose(started, at: now, into: &effects)
  }

  /// Journals that a node may have lost its records of starts, with its disk or in a power cut.
  ///
  /// The first incarnation counts too, because a rack can use a node before it has reported it.
  mutating func noteReset(of node: NodeStatus, into effects: inout [MasterEffect]) {
    guard node.incarnation != 0 else { return }
    let hasNewDisk = node.incarnation != cluster.state.registry[node.number].incarnation
    // A lost node has had no launches since its last report.
    guard hasNewDisk || node.writes?.lost != nil && node.state != .lost else { return }
    commit(.nodeReset(node.number, incarnation: node.incarnation), into: &effects)
  }

  /// Whether a task must not run again, and a node that lacks its attempt may have started it all the same.
  func isInDoubt(_ name: TaskAttempt, on node: NodeNumber) -> Bool {
    name.attempt < cluster.state.registry[node].resetBefore
      && !cluster.state.templates[cluster.state.template(of: name.task).index].mayRunAgain
  }

  /// Whether the next loss of a node is a failure of the task, to which its retries apply.
  func hasNoLossLeft(_ task: TaskNumber) -> Bool {
    Int(cluster.state.retryStates[task]?.losses ?? 0) + 1 >= Int(settings.lossesMax)
  }

  /// Resumes attempts that returned with their lost node, if their tasks are queued again.
  ///
  /// If the task has another attempt by now, the old one isn't resumed, and the caller stops it.
  /// Members of gangs are never resumed, because the others have ended.
  mutating func resumeMissing(
    _ starts: some Sequence<TaskStart>,
    on rack: RackNumber,
    into effects: inout [MasterEffect]
  ) {
    guard !cluster.state.retryStates.isEmpty else { return }
    var resumedStarts: [TaskStart] = []
    var seenTasks: Set<TaskNumber> = []
    for start in starts {
      guard cluster.state.retryStates[start.task]?.missing?.attempt == start.attempt,
        cluster.state.state(of: start.task) == .queued, cluster.state.registry.has(start.node),
        cluster.state.registry[start.node].rack == rack,
        !cluster.state.templates[cluster.state.template(of: start.task).index].isGang,
        seenTasks.insert(start.task).inserted
      else { continue }
      resumedStarts.append(start)
    }
    guard !resumedStarts.isEmpty else { return }
    commit(.resumed(resumedStarts), into: &effects)
    for start in resumedStarts {
      markChanged(start.task)
      queue.backoffs.remove(start.task)
      guard let activeTask = cluster.state.active[start.task] else { continue }
      if let key = cluster.state.arrayKey(of: start.task, activeTask.job) {
        queue.throttle.countTask(start.task, of: key)
      }
      if cluster.state.registry.drains[start.node] != nil { evict(started: start.task) }
    }
  }

  /// Gives up awaited attempts that their node didn't report.
  ///
  /// A node that is up reports all its attempts. Attempts on a lost node are given up unless their task has
  /// `onNodeLoss: wait`.
  mutating func abandonUnreported(
    on nodes: [NodeStatus],
    of rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard !cluster.state.awaited.isEmpty else { return }
    // Reports about nodes that now belong to another rack are ignored.
    let registeredNodes = nodes.filter {
      ($0.state == .up || $0.state == .lost) && cluster.state.registry.has($0.number)
        && cluster.state.registry[$0.number].rack == rack
    }
    let numbers = Set(registeredNodes.map(\.number) + [NodeNumber(0)])
    guard cluster.state.awaited.values.contains(where: numbers.contains) else { return }
    abandonAwaited(on: numbers, at: now, into: &effects)
  }

  /// Gives up the attempts that were awaited on some nodes. Node 0: any node of the attempt's rack.
  private mutating func abandonAwaited(
    on nodes: Set<NodeNumber>,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    // Looked up once for each rack. Many attempts may be on any of its nodes.
    var openRacks: [RackNumber: (isUnheard: Bool, lostBefore: AttemptID)] = [:]
    let movingBefore = movingBefore
    var lostAttempts: [LostAttempt] = []
    var unstarted: [TaskAttempt] = []
    for (task, node) in cluster.state.awaited where nodes.contains(node) {
      guard let activeTask = cluster.state.active[task] else { continue }
      let name = TaskAttempt(attempt: activeTask.attempt, task: task)
      if node == NodeNumber(0) {
        let rack =
          openRacks[activeTask.rack] ?? (
            isUnheard(activeTask.rack), cluster.state.registry.lostBefore(in: activeTask.rack)
          )
        openRacks[activeTask.rack] = rack
        let template = cluster.state.templates[activeTask.template.index]
        if rack.isUnheard || activeTask.attempt < movingBefore
          || template.onNodeLoss == .wait && activeTask.attempt < rack.lostBefore
        {
          continue
        }
        if !template.mayRunAgain, !activeTask.hasStarted, !cluster.state.countsAsStarted(activeTask) {
          unstarted.append(name)
          continue
        }
      }
      lostAttempts.append(LostAttempt(name, on: node))
    }
    takeBack(unstarted.sorted { $0.task < $1.task }, at: now, into: &effects)
    lose(lostAttempts.sorted { $0.name.task < $1.name.task }, at: now, into: &effects)
  }

  /// Whether a lost node may still return with the attempt.
  private func mayReturn(_ attempt: LostAttempt) -> Bool {
    let node = attempt.node
    guard node != NodeNumber(0) else {
      guard let rack = cluster.state.active[attempt.name.task]?.rack else { return false }
      return cluster.state.registry.mayBeOnLostNode(attempt.name.attempt, of: rack) || isUnheard(rack)
        || attempt.name.attempt < movingBefore
    }
    return cluster.state.registry.has(node) && !cluster.isUp(node)
  }

  /// Whether some nodes of a rack haven't reported to its scheduler or this master.
  func isUnheard(_ rack: RackNumber) -> Bool {
    guard cluster.racks[rack].isSynchronized else { return true }
    return cluster.racks[rack].nodes.values.contains { node in
      node.state == .unknown && cluster.state.registry.has(node.number)
        && cluster.state.registry[node.number].rack == rack
    }
  }

  /// Attempts below this one may be on a node that has changed its rack and hasn't reported there.
  ///
  /// The former rack doesn't report them, although the journal still assigns them to it.
  var movingBefore: AttemptID {
    let nodes = cluster.state.registry.nodes
    return nodes.indices.lazy.filter {
      nodes[$0].movedBefore != .none && !nodes[$0].isLost && !nodes[$0].isForgotten
        && !cluster.isUp(NodeNumber(UInt32($0) + 1))
    }.map { nodes[$0].movedBefore }.max() ?? .none
  }

  mutating func requeue(
    _ attempts: [TaskAttempt],
    lostAt: WallTime?,
    into effects: inout [MasterEffect]
  ) {
    guard !attempts.isEmpty else { return }
    for a in attempts where lostAt != nil { chargeExclusiveNodes(of: a.task, on: nil, into: &effects) }
    commit(lostAt.map { JournalEntry.lost(attempts, at: $0) } ?? .returned(attempts), into: &effects)
    for a in attempts {
      markChanged(a.task)
      if let retryState = cluster.state.retryStates[a.task] { queue.suspicion.recordRetryState(retryState) }
      _ = usage.takePreemptor(of: a.attempt)
    }
    if !state.limits.bars.prologHolds.isEmpty { extendPrologHolds(to: attempts, into: &effects) }
  }

  private func end(
    of attempt: TaskAttempt,
    _ activeTask: ActiveTask,
    at wall: WallTime,
    _ reason: FailureReason
  ) -> TaskEnd {
    var end = TaskEnd(attempt: attempt.attempt, task: attempt.task, node: activeTask.node, ended: wall)
    end.started = activeTask.started
    end.placement = activeTask.placement
    end.reason = reason
    return end
  }

  /// Removes a lost node from the registry. Tasks no longer wait for it.
  ///
  /// For a removed node, this accepts its name again.
  mutating func forget(
    _ name: String,
    by user: String,
    for request: RequestNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let actor = CommandRecord(user: user, command: "nodes forget")
    if unblock(name, into: &effects) {
      noteActor(actor, into: &effects)
      return effects.append(.forgotten(request, .success(0)))
    }
    guard let node = cluster.state.registry.node(named: name) else {
      let refusal = Refusal(
        .notFound,
        field: "node",
        "node \"\(name)\" not found",
        hint: "list all nodes with `reeve nodes`"
      )
      return effects.append(.forgotten(request, .failure(refusal)))
    }
    guard cluster.state.registry[node].isLost else {
      let refusal = Refusal(
        .conflict,
        field: "node",
        "node \"\(name)\" isn't lost",
        hint: "stop its agent, and wait until `reeve nodes` shows it as lost"
      )
      return effects.append(.forgotten(request, .failure(refusal)))
    }
    let waiting = cluster.state.awaited.values.count { $0 == node }
    unregister(node, at: now, into: &effects)
    noteActor(actor, into: &effects)
    effects.append(.forgotten(request, .success(waiting)))
  }

  /// Takes a node out of the registry, and gives up the attempts that were awaited on it.
  mutating func unregister(_ node: NodeNumber, at now: Now, into effects: inout [MasterEffect]) {
    // The pools know an interrupted node by its name, which the registry is about to forget.
    if membership.interruptedNodes(in: cluster.state).contains(node) { membership.interrupted.insert(node) }
    commit(.nodeForgotten(node), into: &effects)
    queue.powerCuts.needsReview = true
    cluster.racks[cluster.state.registry[node].rack].remove(node)
    // All racks are notified, because the agent may have tickets for its former racks.
    for rack in cluster.state.registry.rackList { cluster.racks.announceRemoval(of: node, on: rack) }
    abandonAwaited(on: [node, NodeNumber(0)], at: now, into: &effects)
    loseRemovedMembers(at: now, into: &effects)
  }
}
