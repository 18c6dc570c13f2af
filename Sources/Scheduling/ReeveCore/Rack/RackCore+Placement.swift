import ReeveModel

// Places launches on nodes.
extension RackCore {
  /// Places waiting launches by priority and arrival. Later shapes may pass a shape that doesn't fit.
  mutating func placeWaiting(at now: Instant, into effects: inout [RackEffect]) {
    if let dueAt = locality.delayedUntil, dueAt <= now {
      locality.delayedUntil = nil
      backlog.hasGrown = true
    }
    guard master.generation != nil, !backlog.isEmpty, nodes.hasGrown || backlog.hasGrown else { return }
    locality.delayedUntil = nil
    nodes.hasGrown = false
    backlog.hasGrown = false
    if backlog.hasInputs, settings.locality == .prefer { placeWhereDataAre(at: now, into: &effects) }
    backlog.beginRound()
    // Constraints of shapes that don't fit yet. Nodes that meet them get no launches in advance, because
    // these would take all resources that become free.
    var awaitedConstraints: [ConstraintNumber] = []
    while let head = backlog.next() {
      if head.inputs != .none {
        switch placeNear(head, at: now, into: &effects) {
        case .placed:
          backlog.returnToPass(head)
          continue
        case .waits: continue
        case .anywhere: break
        }
      }
      if let node = nodes.bestNode(for: head.shape) {
        let reason = PlacementReason(
          nodes.rule(for: head.shape) == .pack ? .bestFit : .leastLoaded,
          choices: nodes.choices(for: head.shape)
        )
        fill(node, nodes.run(of: head.shape, on: node), with: head, because: reason, at: now, into: &effects)
        backlog.returnToPass(head)
      } else if let (node, room) = nodes.aheadNode(
        for: head.shape,
        besides: awaitedConstraints,
        where: maySendAhead(head),
        at: now
      ) {
        nodes.sendingAhead(head.shape.resources, to: node)
        // Only half of them are sent, so that nodes get about equally many.
        fill(node, (room + 1) / 2, with: head, because: PlacementReason(.ahead), at: now, into: &effects)
        backlog.returnToPass(head)
      } else if nodes.mayFit(head.shape) {
        if !awaitedConstraints.contains(head.shape.constraints) {
          awaitedConstraints.append(head.shape.constraints)
        }
        backlog.block(head, at: now)
      } else if master.isSynchronized {
        // No node of this rack can ever run this shape. The master may know another rack that can.
        for index in backlog.takeLast(.max, of: head.shape) { forget(index, returned: true) }
      }
    }
  }

  /// Starts a launch on the node that the master suggests, or on a free one with more of its input.
  ///
  /// If the suggested node is full, the launch stays in the backlog.
  mutating func followSuggestion(
    _ suggestion: NodeSuggestion,
    at now: Instant,
    into effects: inout [RackEffect]
  ) {
    guard let index = attempts.index(of: suggestion.attempt), attempts[index].phase == .waiting,
      let suggested = nodes.index(ofSuggested: suggestion.node, for: attempts[index].shape)
    else { return }
    let nearer = nodeWithMoreInput(of: attempts[index], than: suggested)
    let node = nearer ?? suggested
    leaveBacklog(attempts[index])
    send(index, to: node, because: PlacementReason(nearer == nil ? suggestion.cause : .nearData), at: now)
    if outbox.isFull(node) { sendCommands(to: node, at: now, into: &effects) }
  }

  /// Returns launches that can't start soon. The master can try another rack, reserve a node or preempt.
  ///
  /// Without a master, the rack keeps its whole backlog.
  mutating func returnStalled(at now: Instant) {
    guard master.isSynchronized else { return }
    for index in backlog.stalled(at: now) { handBack(index) }
  }

  /// Sends up to `room` launches of one shape to a node, until another shape has an earlier launch.
  mutating func fill(
    _ node: Int,
    _ room: Int,
    with head: Backlog.Head,
    because reason: PlacementReason,
    at now: Instant,
    into effects: inout [RackEffect]
  ) {
    var room = nodes[node].trust == .onTrial ? min(room, 1) : room
    while room > 0, let index = backlog.takeLaunch(head) {
      send(index, to: node, because: reason, at: now)
      if outbox.isFull(node) { sendCommands(to: node, at: now, into: &effects) }
      room -= 1
    }
  }

  mutating func send(_ index: Int, to node: Int, because reason: PlacementReason, at now: Instant) {
    guard let payload = attempts[index].payload else {
      return assertionFailure("attempt without payload waits")
    }
    let row = attempts[index]
    var reason = reason
    if let preferred = locality.catalogue.preferredNodes(of: payload.inputs) {
      reason.cause =
        preferred.contains(node) ? .preferredNode : preferred.isEmpty ? .notPreferred : .preferredRack
    }
    locality.catalogue.expect(payload.inputs, on: node)
    nodes.hold(row.resources, on: node)
    if row.constraints != .none {
      nodes.addExtras(nodes.needs(of: row.shape), by: .attempt(row.name.attempt, node: node), on: node)
    }
    attempts.send(index, to: node, because: reason, at: now)
    backlog.noteStart(ofLaunch: row.sequence)
    outbox.launch(payload, from: &launches.payloads, sharing: launches.templates, on: node)
    if nodes[node].trust == .onTrial {
      nodes.trust(.trying(attempts[index].name.attempt, since: now), in: node)
    }
  }

  /// Frees the resources and extras of an attempt on its node.
  mutating func free(_ index: Int) {
    let row = attempts[index]
    nodes.removeExtras(.attempt(row.name.attempt, node: row.node), on: row.node)
    nodes.release(row.resources, on: row.node)
  }

  /// Sends the remaining commands, in one message per node.
  mutating func sendCommands(at now: Instant, into effects: inout [RackEffect]) {
    guard master.generation != nil else { return }
    for node in nodes.indices where nodes[node].isConnected {
      sendCommands(to: node, at: now, into: &effects)
    }
  }

  mutating func sendCommands(to node: Int, at now: Instant, into effects: inout [RackEffect]) {
    guard let session = nodes[node].session,
      let commands = outbox.takeCommands(node, at: now, acknowledgeWithin: settings.acknowledgeWithin)
    else { return }
    effects.append(.order(session, nodes[node].number, commands))
  }

  var pauseDeadline: Instant? { nodes.indices.compactMap { nodes[$0].pausedUntil }.min() }
}
