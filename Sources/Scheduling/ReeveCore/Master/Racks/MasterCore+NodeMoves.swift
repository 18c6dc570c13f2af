import ReeveModel

// Moves of nodes between racks. Running tasks continue.
extension MasterCore {
  /// Moves nodes to a rack and keeps them there. Without a rack, kept nodes may move again.
  /// - Returns: the number of nodes that were moved or may move again.
  mutating func moveNodes(
    _ names: [String],
    to name: String?,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let nodes = try cluster.state.registry.numbers(of: names)
    guard let name else {
      let keptNodes = nodes.filter { cluster.state.registry[$0].isKept }
      for node in keptNodes { commit(.nodeKept(node, false), into: &effects) }
      return keptNodes.count
    }
    if isToBeReassigned(name, at: now) { assignToStandby(name, at: now, into: &effects) }
    guard let rack = cluster.state.registry.rack(named: name), cluster.racks[rack].session != nil else {
      throw unserved(name)
    }
    for (i, node) in nodes.enumerated()
    where cluster.state.registry[node].rack != rack && isChangingRack(node) {
      throw Refusal(
        .unavailable,
        field: "nodes[\(i)]",
        "node \(names[i].quoted) is still connecting to its rack",
        hint: "try again in a moment"
      )
    }
    let boundNodes = cluster.state.nodesBoundToRack
    for (i, node) in nodes.enumerated() where cluster.state.registry[node].rack != rack {
      if let task = boundNodes[node] {
        throw Refusal(
          .conflict,
          field: "nodes[\(i)]",
          "node \(cluster.state.registry[node].name.quoted) runs task \(cluster.state.fullName(of: task)), "
            + "which must stay in one rack",
          hint: "drain the node, and move it when the task has ended"
        )
      }
    }
    for node in nodes where !cluster.state.registry[node].isKept {
      commit(.nodeKept(node, true), into: &effects)
    }
    let movedNodes = nodes.filter { cluster.state.registry[$0].rack != rack }
    for node in movedNodes { move(node, to: rack, into: &effects) }
    return movedNodes.count
  }

  /// Whether a node has moved and hasn't registered with its new rack yet.
  ///
  /// Another move would then rely on outdated reports. A lost node can always move.
  private func isChangingRack(_ node: NodeNumber) -> Bool {
    guard !cluster.state.registry[node].isLost, !cluster.isUp(node) else { return false }
    return cluster.state.awaited.values.contains(node)
      || membership.unreportedMembers.contains { cluster.state.member($0.value, $0.key)?.node == node }
  }

  /// The reason why a node can't move to the rack that its agent names. `nil`: it can.
  func moveConflict(_ node: NodeNumber, to rack: RackNumber) -> Refusal? {
    let oldRack = cluster.state.registry[node].rack
    guard oldRack != rack else { return nil }
    let name = cluster.state.registry[node].name.quoted
    if isChangingRack(node) {
      return Refusal(.unavailable, field: "rack", "node \(name) is still connecting to its rack")
    }
    // Two agents with the same name would replace each other forever.
    guard cluster.racks[oldRack].isSynchronized, let status = cluster.racks[oldRack].nodes[node],
      status.state == .up
    else {
      return nil
    }
    return Refusal(
      .unavailable,
      field: "node",
      "node \(name) already exists: its agent at \(status.address) is in rack "
        + "\(cluster.state.registry[oldRack].name.quoted)",
      hint: "stop that agent, or choose another --name"
    )
  }

  /// Moves nodes from the fullest to the emptiest rack until all are about even. Their running tasks
  /// continue.
  mutating func balanceNodes(into effects: inout [MasterEffect]) {
    guard membership.mayBeUneven, let (node, rack) = membership.nextMove(in: cluster) else { return }
    move(node, to: rack, into: &effects)
  }

  /// Moves a node to another rack.
  ///
  /// The old rack releases the node and the new one expects it. The move has a new generation, so that the
  /// agent ignores its old rack scheduler. Started attempts are awaited until the new rack has reported them.
  mutating func move(_ node: NodeNumber, to rack: RackNumber, into effects: inout [MasterEffect]) {
    let oldRack = cluster.state.registry[node].rack
    let placed = RegisteredNode(
      number: node,
      name: cluster.state.registry[node].name,
      lowestGeneration: nextGeneration
    )
    commit(.nodePlaced(placed, rack), into: &effects)
    cluster.racks[oldRack].remove(node)
    cluster.racks.announceDeparture(of: node, from: oldRack)
    cluster.racks.announceArrival(of: placed, on: rack)
    // A node in service is reported, too, because the rack may know an earlier drain of it.
    sendService(of: node)
    expectMembers(cluster.state.members { $0 == node })
    let awaitedAttempts = cluster.state.active.filter {
      $0.value.node == node && cluster.state.awaited[$0.key] == nil && !cluster.state.isActiveGang($0.key)
    }.sorted { $0.key < $1.key }
    guard !awaitedAttempts.isEmpty else { return }
    commit(
      .nodeAwaited(
        awaitedAttempts.map { LostAttempt(TaskAttempt(attempt: $0.value.attempt, task: $0.key), on: node) }
      ),
      into: &effects
    )
    for (task, _) in awaitedAttempts { markChanged(task) }
  }

  /// Raises the generation of a node that may have obeyed a rack that it has left.
  ///
  /// If its own rack had a lower one, the agent would leave it again and again.
  mutating func raiseGeneration(
    of node: NodeNumber,
    above foreign: Generation,
    into effects: inout [MasterEffect]
  ) {
    // No generation could exceed a forged one.
    guard foreign > cluster.state.registry.generation(of: node), foreign < nextGeneration else { return }
    let currentRack = cluster.state.registry[node].rack
    let placed = RegisteredNode(
      number: node,
      name: cluster.state.registry[node].name,
      lowestGeneration: nextGeneration
    )
    commit(.nodePlaced(placed, currentRack), into: &effects)
    cluster.racks.announceArrival(of: placed, on: currentRack)
  }

  /// Handles the lost attempts whose node belongs to another rack by now.
  ///
  /// The other rack reports their end. An unstarted attempt is awaited until the node has registered there.
  /// If the registration lacks the attempt, it never arrived, unless the node has lost its records.
  /// - Returns: the attempts that are lost.
  mutating func dropAttemptsOfMovedNodes(
    _ lostAttempts: [LostAttempt],
    by rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> [LostAttempt] {
    func isGone(_ node: NodeNumber) -> Bool {
      cluster.state.registry.has(node) && cluster.state.registry[node].rack != rack
        && !cluster.state.registry[node].isLostForGood
    }
    guard lostAttempts.contains(where: { isGone($0.node) }) else { return lostAttempts }
    var awaitedAttempts: [LostAttempt] = []
    var unstarted: [TaskAttempt] = []
    var remaining = lostAttempts.filter { !isGone($0.node) }
    for attempt in lostAttempts where isGone(attempt.node) {
      guard let activeTask = cluster.state.current(attempt.name.task, attempt.name.attempt),
        !activeTask.hasStarted
      else {
        continue
      }
      if !cluster.isUp(attempt.node) {
        awaitedAttempts.append(attempt)
      } else if isInDoubt(attempt.name, on: attempt.node) {
        remaining.append(attempt)
      } else {
        unstarted.append(attempt.name)
      }
    }
    if !awaitedAttempts.isEmpty { commit(.nodeAwaited(awaitedAttempts), into: &effects) }
    for attempt in awaitedAttempts { markChanged(attempt.name.task) }
    takeBack(unstarted, at: now, into: &effects)
    return remaining
  }

  /// Awaits started attempts whose node has moved and hasn't registered with its new rack. If the node is
  /// lost, the attempts are lost, too.
  mutating func awaitArrivals(
    _ starts: [TaskStart],
    from rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let movedStarts = starts.filter { cluster.state.registry[$0.node].rack != rack && !cluster.isUp($0.node) }
    guard !movedStarts.isEmpty else { return }
    let lostAttempts = movedStarts.map {
      LostAttempt(TaskAttempt(attempt: $0.attempt, task: $0.task), on: $0.node)
    }
    let awaitedAttempts = lostAttempts.filter { !cluster.state.registry[$0.node].isLostForGood }
    if !awaitedAttempts.isEmpty { commit(.nodeAwaited(awaitedAttempts), into: &effects) }
    lose(lostAttempts.filter { cluster.state.registry[$0.node].isLostForGood }, at: now, into: &effects)
  }
}
