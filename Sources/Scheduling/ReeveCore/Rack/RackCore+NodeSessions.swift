import ReeveModel

// Handles the sessions, reports and timeouts of nodes.
extension RackCore {
  mutating func nodeConnected(
    _ session: SessionNumber,
    _ registration: NodeRegistration,
    at now: Now,
    into effects: inout [RackEffect]
  ) {
    guard !master.removedNodes.contains(registration.node) else {
      return effects.append(.refuse(session, registration.node, Self.removalReason))
    }
    let previousNode = nodes.index(of: registration.node).map { nodes[$0] }
    if let previousNode, previousNode.isConnected, previousNode.state == .up,
      previousNode.incarnation != registration.incarnation,
      previousNode.session.map({ $0 < session }) ?? false
    {
      // Rejects a second agent with the same node name. Otherwise two of them would replace each other
      // forever. A restarted agent is accepted when the old stream has ended or the node is suspect.
      return effects.append(
        .refuse(
          session,
          registration.node,
          "node \(registration.name.quoted) already exists with an agent at \(previousNode.address); stop "
            + "that agent, or choose another --name"
        )
      )
    }
    guard let node = nodes.connect(session, registration, at: now.boot) else {
      return effects.append(.refuse(session, registration.node, "the registration is outdated"))
    }
    if let previousNode, previousNode.isConnected, let olderSession = previousNode.session {
      effects.append(.refuse(olderSession, registration.node, "the node has opened a newer session"))
    }
    outbox.reset(node)
    locality.catalogue.forget(node)
    nodes.record([NodeImage](), of: node)
    recheckReservations(on: node)
    if !nodes[node].health.isHealthy { dropReservations(on: node) }
    releaseStrays(of: node)
    let isFromOlderGeneration =
      previousNode.map { $0.welcomed != master.generation.map { nodes.generation(of: node, in: $0) } }
      ?? false
    takeBackMissing(
      in: registration,
      on: node,
      hasForgotten: previousNode?.hasForgotten(registration) ?? false,
      isFromOlderGeneration
    )
    for reportedAttempt in registration.running { reconcile(reportedAttempt, on: node, at: now) }
    for end in registration.ends { receive(end, from: node, at: now) }
    repeatKills(on: node)
    let windows = nodes.windows(of: node)
    if registration.knowsWindows || !windows.isEmpty { outbox.send(windows: windows, on: node) }
    for reportedAttempt in registration.running {
      for signal in attempts.takeSignals(of: reportedAttempt.start.attempt) { outbox.send(signal, on: node) }
    }
    welcome(node, into: &effects)
  }

  mutating func nodeDisconnected(_ session: SessionNumber, _ number: NodeNumber) {
    guard let node = nodes.index(of: number), nodes[node].session == session, nodes[node].isConnected else {
      return
    }
    nodes.disconnect(node)
    outbox.reset(node)
  }

  mutating func receive(_ report: NodeReport, from node: Int, at now: Now) {
    // Health comes first, so that launches refused below aren't placed on this node again.
    if let health = report.health {
      nodes.record(health, of: node)
      if !health.isHealthy { dropReservations(on: node) }
    }
    if let attributes = report.attributes {
      nodes.record(attributes: attributes, of: node)
      recheckReservations(on: node)
    }
    if let waits = report.waits { nodes.record(waits, of: node) }
    if let writes = report.writes { nodes.record(writes, of: node) }
    if let usage = report.usage { nodes.record(usage, of: node) }
    if let bytes = report.usableDisk {
      nodes.record(usableDisk: bytes, of: node)
      recheckReservations(on: node)
    }
    if !report.data.isEmpty { receive(report.data, from: node) }
    for grant in report.sharedGPUs { nodes.confirmSharedGPU(grant, on: node) }
    for start in report.starts { receive(start, from: node, at: now) }
    for resized in report.resized { receive(resized, from: node, at: now.boot) }
    for end in report.ends { receive(end, from: node, at: now) }
    for name in report.refused { takeRefusal(of: name, from: node, at: now.boot) }
  }

  private mutating func receive(_ start: TaskStart, from node: Int, at now: Now) {
    guard let index = attempts.index(of: start.attempt), attempts[index].node == node,
      attempts[index].phase == .sent
    else { return }
    releasePayload(index)
    var start = start
    start.placement = attempts.placementReason(of: index, started: start.started, at: now)
    master.started(start)
    attempts.recordUnits(of: start)
    attempts.recordStart(index, at: now.boot)
    attempts.run(index, on: node, since: start.started, holding: attempts[index].resources)
  }

  private mutating func receive(_ resized: ResizedAttempt, from node: Int, at now: Instant) {
    guard let index = attempts.index(of: resized.attempt), attempts[index].node == node,
      attempts[index].phase == .running
    else { return }
    nodes.release(attempts[index].resources, on: node)
    // Only an attempt whose result is delayed has no CPUs.
    if resized.resources.cpuMillis == 0 { recordRelease(of: attempts[index].resources, on: node, at: now) }
    attempts.run(index, on: node, since: attempts[index].started, holding: resized.resources)
    nodes.hold(resized.resources, on: node)
  }

  private mutating func receive(_ end: TaskEnd, from node: Int, at now: Now) {
    guard end.detail?.awaitsEpilog != true else { return attempts.keep(untilEpilog: end, on: node) }
    var end = end
    if let stray = attempts.removeStray(end.attempt, on: node) {
      nodes.removeExtras(.attempt(stray.attempt, node: node), on: node)
      nodes.release(stray.resources, on: node)
      return outbox.acknowledge(end.attempt, on: node)
    }
    if let index = attempts.index(of: end.attempt) {
      let row = attempts[index]
      // The attempt was placed on another node. Only its end there counts.
      if row.phase != .waiting, row.node != node { return outbox.acknowledge(end.attempt, on: node) }
      if row.phase == .waiting { leaveBacklog(row) }
      if row.holds {
        if row.kill == .preempted {
          reservations.spend(preemptible(index, at: now).taskResources, of: row.role)
        }
        free(index)
        if row.resources.cpuMillis > 0 { recordRelease(of: row.resources, on: node, at: now.boot) }
        recordOutcome(from: end, of: row, on: node, at: now.boot)
        // The start may be unreported. The end then carries the placement reason.
        end.placement = attempts.placementReason(of: index, started: end.started, at: now)
      }
      releasePayload(index)
    }
    attempts.end(end, on: node)
    master.ended(end)
  }

  private mutating func recordRelease(of resources: Resources, on node: Int, at now: Instant) {
    // Repeated failures don't count as throughput. Otherwise a node that fails fast would get more launches in
    // advance.
    if nodes.failures.streak(on: node) < 2 { nodes.ended(on: node, freeing: resources, at: now) }
    locality.releaseRates.ended(on: node, at: now)
  }

  private mutating func takeRefusal(of name: TaskAttempt, from node: Int, at now: Instant) {
    guard let index = attempts.index(of: name.attempt), attempts[index].node == node,
      attempts[index].phase == .sent
    else { return }
    let wasAhead = !nodes.rooms[node].free.isNonNegative
    let wasKillRequested = attempts[index].kill != .none
    // Only the master knows which tasks end before a maintenance window, and how often a prolog has failed.
    let mayMissWindow = !wasAhead && !nodes.windows(of: node).isEmpty
    takeBack(index, toMaster: mayMissWindow || nodes[node].health.hookFailure?.task == name.task)
    guard !wasKillRequested else { return }
    if wasAhead { nodes.wasTooSlow(node) } else { nodes.pause(node, until: now + settings.refusalPause) }
  }

  /// Returns a launch that didn't start to the backlog. Members and stopped launches return to the master.
  private mutating func takeBack(_ index: Int, toMaster: Bool = false) {
    let row = attempts[index]
    free(index)
    guard row.kill == .none, row.taskNodes == 1, !toMaster else { return forget(index, returned: true) }
    locality.catalogue.unexpect(row.inputs, on: row.node)
    attempts.takeBack(index)
    backlog.push(index, sequence: row.sequence, shape: row.shape, inputs: row.inputs)
  }

  // MARK: Registrations

  /// Handles the attempts that a node's registration lacks.
  ///
  /// Launches without a reported start never arrived, so they return to the backlog. If they were sent under
  /// an older generation, they return to the master, like the backlog of that time. If the node may have
  /// forgotten them, they count as lost, because they may have run. Running attempts are lost in any case.
  private mutating func takeBackMissing(
    in registration: NodeRegistration,
    on node: Int,
    hasForgotten: Bool,
    _ isFromOlderGeneration: Bool
  ) {
    let knownAttempts = Set(registration.running.map(\.start.attempt)).union(registration.ends.map(\.attempt))
    for index in attempts.occupying(on: node) where !knownAttempts.contains(attempts[index].name.attempt) {
      if attempts[index].phase == .sent, !hasForgotten, !isFromOlderGeneration {
        takeBack(index)
      } else {
        free(index)
        forget(index, returned: attempts[index].phase == .sent && !hasForgotten)
      }
    }
  }

  /// Updates an attempt that a node runs. If the attempt is on another node or has ended, this copy is a
  /// stray.
  private mutating func reconcile(_ reportedAttempt: NodeRegistration.HeldAttempt, on node: Int, at now: Now)
  {
    nodes.hold(reportedAttempt.resources, on: node)
    // Must run last, because `free` releases the previous extras of the same attempt.
    defer {
      nodes.addExtras(
        TaskNeeds(reportedAttempt.resources, reportedAttempt.placement),
        device: reportedAttempt.sharedGPU,
        by: .attempt(reportedAttempt.start.attempt, node: node),
        on: node
      )
    }
    guard let index = attempts.index(of: reportedAttempt.start.attempt) else {
      attempts.adopt(reportedAttempt, on: node, at: now)
      return master.started(reportedAttempt.start)
    }
    let row = attempts[index]
    guard row.phase == .waiting || row.holds && row.node == node else {
      return attempts.addStray(reportedAttempt, on: node)
    }
    if row.phase == .waiting { leaveBacklog(row) }
    if row.holds { free(index) }
    if row.phase != .running {
      var start = reportedAttempt.start
      start.placement = attempts.placementReason(of: index, started: start.started, at: now)
      master.started(start)
      attempts.recordUnits(of: start)
      attempts.recordStart(index, at: start.estimatedInstant(at: now))
    }
    releasePayload(index)
    attempts.run(index, on: node, since: reportedAttempt.start.started, holding: reportedAttempt.resources)
  }

  private mutating func releaseStrays(of node: Int) {
    for stray in attempts.removeStrays(on: node) {
      nodes.removeExtras(.attempt(stray.attempt, node: node), on: node)
      nodes.release(stray.resources, on: node)
    }
  }

  private mutating func repeatKills(on node: Int) {
    for index in attempts.occupying(on: node) where attempts[index].kill != .none {
      outbox.kill(KillCommand(attempt: attempts[index].name.attempt, reason: attempts[index].kill), on: node)
    }
    for stray in attempts.strays where stray.node == node {
      outbox.kill(KillCommand(attempt: stray.attempt, reason: .cancelled), on: node)
    }
  }

  mutating func welcomeAll(into effects: inout [RackEffect]) {
    for node in nodes.indices where nodes[node].isConnected { welcome(node, into: &effects) }
  }

  mutating func welcome(_ node: Int, into effects: inout [RackEffect]) {
    guard let ownGeneration = master.generation, let session = nodes[node].session else { return }
    let generation = nodes.generation(of: node, in: ownGeneration)
    nodes.welcome(node, under: generation)
    effects.append(.welcome(session, nodes[node].number, generation))
  }

  // MARK: Timeouts

  mutating func expireSilentNodes(at now: Now, into effects: inout [RackEffect]) {
    for node in nodes.indices {
      let silence = now.boot - nodes[node].lastHeardAt
      switch nodes[node].state {
      case .lost: break
      case .up, .suspect, .unknown:
        if now.boot - nodes[node].timeoutStart >= master.nodeTimeout {
          let lastContact = WallTime(microseconds: now.wall.microseconds - silence.microseconds)
          abandon(
            node,
            silentSince: nodes[node].incarnation == 0 ? .none : lastContact,
            at: now,
            into: &effects
          )
        } else if nodes[node].state == .up, silence >= settings.nodeSuspectAfter {
          nodes.suspect(node)
        }
      }
    }
  }

  private mutating func abandon(
    _ node: Int,
    silentSince: WallTime,
    at now: Now,
    into effects: inout [RackEffect]
  ) {
    if nodes[node].isConnected, let session = nodes[node].session {
      // The node must register again, because its attempts have been given up.
      effects.append(
        .refuse(
          session,
          nodes[node].number,
          "silent for \(master.nodeTimeout): the node is lost and must reconnect"
        )
      )
    }
    for end in attempts.endsInEpilog(on: node) { receive(end, from: node, at: now) }
    nodes.lose(node, because: lossReason(node), silentSince: silentSince)
    disown(node)
  }

  private func lossReason(_ node: Int) -> String {
    guard nodes[node].incarnation != 0 else {
      return "not connected within \(master.nodeTimeout) after its rack scheduler started"
    }
    let count = attempts.occupying(on: node).count
    return count == 0 ? "timed out" : "timed out with \(Amounts.count(count, "task"))"
  }

  /// Gives up the attempts, reservations and data of a node.
  ///
  /// Launches without a reported start are lost, too. They may have arrived, and a second launch could run
  /// the same attempt twice.
  ///
  /// - Parameters:
  ///   - node: its index in `NodeTable`.
  ///   - belongsToOtherRack: whether another rack reports the running attempts. This rack then doesn't report them.
  mutating func disown(_ node: Int, belongsToOtherRack: Bool = false) {
    outbox.reset(node)
    locality.catalogue.forget(node)
    nodes.record([NodeImage](), of: node)
    dropReservations(on: node)
    releaseStrays(of: node)
    for index in attempts.occupying(on: node) {
      free(index)
      if belongsToOtherRack, attempts[index].phase == .running {
        attempts.remove(index)
      } else {
        forget(index, returned: false)
      }
    }
  }

  var silenceDeadline: Instant? {
    nodes.indices.compactMap { node in
      switch nodes[node].state {
      case .up: nodes[node].lastHeardAt + settings.nodeSuspectAfter
      case .suspect, .unknown: nodes[node].timeoutStart + master.nodeTimeout
      case .lost: nil
      }
    }.min()
  }
}

extension NodeTable.Node {
  /// Whether the node may have forgotten launches that its registration lacks.
  ///
  /// This is so if its incarnation is new, if a power cut may have destroyed its records of starts, or if
  /// another rack scheduler has commanded it since and acknowledged its ends.
  fileprivate func hasForgotten(_ registration: NodeRegistration) -> Bool {
    guard incarnation != 0 else { return false }
    if let lost = registration.writes?.lost, lost != writes?.lost { return true }
    return incarnation != registration.incarnation || welcomed < registration.obeyed
  }
}
