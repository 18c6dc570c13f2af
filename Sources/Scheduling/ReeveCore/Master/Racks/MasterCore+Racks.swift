import ReeveModel

extension MasterCore {
  mutating func connect(
    _ hello: RackHello,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    switch hello.claim {
    case .own:
      if let reason = ownershipConflict(hello) { return effects.append(.refuseRack(session, reason)) }
      serve(hello.rack, hello, on: session, at: now, into: &effects)
    case .standby: cluster.racks.offer(.init(session: session, hello: hello), at: now.boot)
    case .adopted:
      guard let rack = cluster.state.registry.rack(named: hello.rack),
        cluster.state.registry[rack].incarnation == hello.incarnation
      else {
        return effects.append(
          .refuseRack(session, "rack \(hello.rack) was assigned to another rack scheduler")
        )
      }
      serve(hello.rack, hello, on: session, at: now, into: &effects)
    }
  }

  mutating func disconnectRack(
    _ session: SessionNumber,
    silentFor silence: TimeSpan,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    if let rack = cluster.racks.rack(of: session) { voidOffers(of: rack, at: now, into: &effects) }
    cluster.racks.close(session, disconnectedSince: now - silence)
    queue.powerCuts.needsReview = true
  }

  /// The reason to refuse a rack scheduler that claims a rack by name. `nil`: none.
  ///
  /// The first one with a name keeps the rack. Otherwise two of them would replace each other forever.
  private func ownershipConflict(_ hello: RackHello) -> String? {
    guard let rack = cluster.state.registry.rack(named: hello.rack) else {
      return mayMakeRack ? nil : tooManyRacks
    }
    let holder = cluster.racks[rack]
    guard holder.session != nil, holder.isOwn, holder.address != hello.address else { return nil }
    return "rack \(hello.rack) is already served by \(holder.address), which was started with the same name"
  }

  /// Assigns racks without a rack scheduler to standbys. Running tasks continue, because agents follow the
  /// higher generation.
  mutating func reassignOrphanedRacks(at now: Now, into effects: inout [MasterEffect]) {
    while let next = nextReassignment, next.due <= now.boot {
      assignToStandby(cluster.state.registry[next.rack].name, at: now, into: &effects)
    }
  }

  /// The next rack to assign to a standby, and when. Empty racks wait for a node that names them.
  var nextReassignment: (rack: RackNumber, due: Instant)? {
    guard leadership.isLeading, !cluster.racks.standbys.isEmpty else { return nil }
    var next: (rack: RackNumber, due: Instant)?
    for (i, row) in cluster.racks.rows.enumerated() {
      guard let since = row.disconnectedSince, cluster.state.registry.racks[i].isInUse else { continue }
      let dueAt = since + settings.rackLostAfter
      if next.map({ dueAt < $0.due }) ?? true { next = (RackNumber(UInt32(i) + 1), dueAt) }
    }
    return next
  }

  mutating func assignToStandby(_ name: String, at now: Now, into effects: inout [MasterEffect]) {
    guard let standby = cluster.racks.takeStandby() else { return }
    serve(name, standby.hello, on: standby.session, at: now, into: &effects)
  }

  mutating func serve(
    _ name: String,
    _ hello: RackHello,
    on session: SessionNumber,
    byOrder isSetByOperator: Bool = false,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let registeredRack = cluster.state.registry.rack(named: name)
    let rack = registeredRack ?? cluster.state.registry.nextRack
    if registeredRack == nil || cluster.state.registry[rack].incarnation != hello.incarnation {
      let grant = RackOwnership(
        rack: rack,
        name: name,
        incarnation: hello.incarnation,
        generation: nextGeneration,
        isSetByOperator: isSetByOperator
      )
      commit(.rackGranted(grant), into: &effects)
    }
    cluster.racks.grow(to: cluster.state.registry.racks.count, disconnectedSince: now.boot)
    voidOffers(of: rack, at: now.boot, into: &effects)
    queue.powerCuts.needsReview = true
    if let olderSession = cluster.racks.open(session, rack: rack, hello) {
      effects.append(.refuseRack(olderSession, "rack \(name) has opened a newer session"))
    }
    effects.append(
      .assign(
        session,
        RackAssignment(
          rack: rack,
          name: name,
          term: cluster.state.term,
          generation: cluster.state.registry[rack].generation,
          nodes: cluster.state.registry.expected(in: rack),
          services: cluster.state.services(in: rack),
          placement: cluster.state.policy.placement ?? .pack,
          nodeTimeout: settings.nodeTimeout,
          removed: cluster.state.registry.removed
        )
      )
    )
  }

  /// The next generation. The whole cluster shares one sequence.
  var nextGeneration: Generation {
    let last = cluster.state.lastGeneration
    return Generation(term: cluster.state.term, number: last.term == cluster.state.term ? last.number + 1 : 1)
  }

  /// Handles a rack's registration. It lists all attempts, so a launch that it lacks will never arrive.
  mutating func handle(
    registration: RackReport,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let rack = cluster.racks.rack(of: session) else { return }
    cluster.racks[rack].isSynchronized = true
    queue.powerCuts.needsReview = true
    membership.mayBeUneven = true
    membership.blame.forgetAnswers(for: registration.nodes)
    // The rack may have inputs of the waiting tasks.
    data.windows = [:]
    expectMembers(cluster.state.members { cluster.state.registry[$0].rack == rack })
    var registration = registration
    let members = takeMembers(from: &registration)
    sendKnownAttempts(
      registration.started.filter { cluster.state.current($0.task, $0.attempt)?.hasStarted == false },
      to: rack
    )
    // The end of an older attempt doesn't show that the current one has arrived.
    var reported: Set<TaskNumber> = []
    reported.reserveCapacity(
      registration.ends.count + registration.started.count + registration.waiting.count
    )
    for end in registration.ends where isOf(rack, end.task, end.attempt) { reported.insert(end.task) }
    for start in registration.started where isOf(rack, start.task, start.attempt) {
      reported.insert(start.task)
    }
    for waiting in registration.waiting {
      if isOf(rack, waiting.task, waiting.attempt), reported.insert(waiting.task).inserted { continue }
      cluster.racks.kill(waiting.attempt, .cancelled, on: rack)
    }
    let missingAttempts = attempts(on: rack, besides: reported)
    cluster.racks[rack].forgetImages()
    apply(registration, of: rack, at: now, into: &effects)
    handle(members: members, on: rack, at: now, into: &effects)
    abandon(missingAttempts, of: rack, nodes: registration.nodes, at: now, into: &effects)
    repeatCancels(registration, on: rack)
    repeatEvictions(on: rack)
  }

  private func isOf(_ rack: RackNumber, _ task: TaskNumber, _ attempt: AttemptID) -> Bool {
    cluster.state.current(task, attempt)?.rack == rack
  }

  mutating func handle(
    _ report: RackReport,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let rack = cluster.racks.rack(of: session), cluster.racks[rack].isSynchronized else { return }
    guard !cluster.state.gangs.isEmpty else { return apply(report, of: rack, at: now, into: &effects) }
    var report = report
    let members = takeMembers(from: &report)
    apply(report, of: rack, at: now, into: &effects)
    handle(members: members, on: rack, at: now, into: &effects)
  }

  private mutating func apply(
    _ report: RackReport,
    of rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    start(report.started, on: rack, at: now, into: &effects)
    end(report.ends, on: rack, at: now, into: &effects)
    recordStatuses(report.nodes, on: rack, at: now, into: &effects)
    if !report.data.soughtNames.isEmpty { bind(report.data.soughtNames, for: rack, into: &effects) }
    data.handle(report.data, from: rack, in: &cluster)
    allocator.noteReturns(report.returned, from: rack, at: now.boot, &cluster)
    if !report.started.isEmpty || !report.ends.isEmpty { cluster.racks[rack].noteProgress() }
    takeBack(report.returned, at: now, into: &effects)
    let lost = report.lost.filter { lost in
      cluster.state.current(lost.name.task, lost.name.attempt).map { !isForged($0, by: lost.node, on: rack) }
        ?? true
    }
    lose(dropAttemptsOfMovedNodes(lost, by: rack, at: now, into: &effects), at: now, into: &effects)
    abandonUnreported(on: report.nodes, of: rack, at: now, into: &effects)
    if let offer = report.offer { cluster.store(offer, of: rack, countedIn: report.countedIn, at: now.boot) }
    handle(preempted: report.preempted, on: rack)
    handle(
      granted: report.grantedReservations,
      lostReservations: report.lostReservations,
      on: rack,
      at: now.boot,
      into: &effects
    )
  }

  /// Sends the commands that have gathered for a rack.
  mutating func sendCommands(to rack: RackNumber, at now: Now, into effects: inout [MasterEffect]) {
    guard let session = cluster.racks[rack].session,
      let commands = cluster.racks[rack].takeCommands(
        at: now.boot,
        acknowledgeWithin: settings.acknowledgeWithin
      )
    else { return }
    effects.append(.order(session, commands))
  }

  private mutating func start(
    _ starts: [TaskStart],
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    resumeMissing(starts, on: rack, into: &effects)
    var counting: [TaskStart] = []
    var resumedTasks: [TaskNumber] = []
    var seenTasks = Set<TaskNumber>(minimumCapacity: starts.count)
    counting.reserveCapacity(starts.count)
    for start in starts {
      guard let activeTask = cluster.state.current(start.task, start.attempt),
        cluster.state.registry.has(start.node)
      else {
        // The attempt is over or unknown. Stop it.
        cluster.racks.kill(start.attempt, .nodeLost, on: rack)
        continue
      }
      if isForged(activeTask, by: start.node, on: rack) { continue }
      // The node has moved. Its new rack reports the attempt.
      if activeTask.hasStarted, cluster.state.registry[start.node].rack != rack { continue }
      if activeTask.hasStarted { cluster.occupancy.add(registered: start, cluster.state, at: now) }
      // The node may have been lost before the start was reported.
      let wasAwaited = cluster.state.awaited[start.task] != nil
      if wasAwaited, activeTask.hasStarted { resumedTasks.append(start.task) }
      // Repeat a cancel that couldn't be sent, or that went to the node's old rack.
      if activeTask.killReason != .none, wasAwaited || activeTask.rack != rack {
        cluster.racks.kill(start.attempt, activeTask.reasonOnNode, on: rack)
      }
      // The rack may lack details of this attempt, because another rack or rack scheduler launched it.
      if activeTask.hasStarted || wasAwaited || activeTask.rack != rack {
        sendKnownAttempts(start.task, activeTask, to: rack)
      }
      guard !activeTask.hasStarted, starts.count == 1 || seenTasks.insert(start.task).inserted
      else { continue }
      counting.append(start)
    }
    if !resumedTasks.isEmpty {
      commit(.nodeReturned(resumedTasks), into: &effects)
      for task in resumedTasks {
        markChanged(task)
        evict(started: task)
      }
    }
    guard !counting.isEmpty else { return }
    commit(.started(counting), into: &effects)
    awaitArrivals(counting, from: rack, at: now, into: &effects)
    cluster.noteStarts(counting, at: now.latestReportedStart)
    for start in counting {
      markChanged(start.task)
      if cluster.state.registry.drains[start.node] != nil { evict(started: start.task) }
    }
  }

  private mutating func end(
    _ ends: [TaskEnd],
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard !ends.isEmpty else { return }
    resumeMissing(
      ends.lazy.map { TaskStart(attempt: $0.attempt, task: $0.task, node: $0.node, started: $0.started) },
      on: rack,
      into: &effects
    )
    var refused: [TaskAttempt] = []
    var counting: [TaskEnd] = []
    counting.reserveCapacity(ends.count)
    var seenTasks = Set<TaskNumber>(minimumCapacity: ends.count)
    cluster.racks.acknowledge(ends, on: rack)
    for end in ends {
      guard let activeTask = cluster.state.current(end.task, end.attempt),
        !isForged(activeTask, by: end.node, on: rack),
        ends.count == 1 || seenTasks.insert(end.task).inserted
      else { continue }
      if end.isRefusal, !activeTask.hasStarted {
        membership.blame.noteRefusal(end, in: cluster.state)
        refused.append(TaskAttempt(attempt: end.attempt, task: end.task))
        continue
      }
      var end = end
      if activeTask.killReason != .none, !outranksCancel(end, of: activeTask) {
        end.override(by: activeTask.killReason)
      }
      if !cluster.state.registry.has(end.node) {
        end.node = activeTask.node
        end.epoch = .none
      }
      end.correctTimes(at: now.wall)
      let preemptor = usage.takePreemptor(of: end.attempt)
      if end.reason == .preempted, let preemptor { end.preemptor = preemptor }
      if activeTask.hasStarted { end.placement = activeTask.placement }
      counting.append(end)
    }
    cluster.noteRunTimes(of: counting, on: rack, at: now.boot)
    if !cluster.state.pools.table.isEmpty { membership.observer.recordEnds(counting, in: cluster) }
    finish(consume counting, at: now, into: &effects)
    takeBack(refused, at: now, into: &effects)
  }

  /// The attempts that the journal assigns to a rack, except those of the reported tasks.
  ///
  /// This searches all active attempts. It is skipped if the counts match, as on most racks after a
  /// take-over.
  private func attempts(on rack: RackNumber, besides reported: Set<TaskNumber>) -> [TaskNumber: AttemptID] {
    let rackEntry = cluster.state.registry[rack]
    guard reported.count < rackEntry.waitingCount + rackEntry.runningCount else { return [:] }
    return cluster.state.active.filter {
      $0.value.rack == rack && !reported.contains($0.key) && !cluster.state.isActiveGang($0.key)
    }
    .mapValues(\.attempt)
  }

  /// Repeats journaled cancels, because the older session may not have received them.
  private mutating func repeatCancels(_ registration: RackReport, on rack: RackNumber) {
    let reported =
      registration.waiting + registration.started.map { TaskAttempt(attempt: $0.attempt, task: $0.task) }
    for name in reported {
      guard let activeTask = cluster.state.current(name.task, name.attempt), activeTask.killReason != .none,
        activeTask.rack == rack
      else { continue }
      cluster.racks.kill(name.attempt, activeTask.reasonOnNode, on: rack)
    }
  }

  private mutating func recordStatuses(
    _ nodes: [NodeStatus],
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    for node in nodes where cluster.state.registry.has(node.number) {
      let nodeEntry = cluster.state.registry[node.number]
      guard nodeEntry.rack == rack else {
        cluster.racks[rack].remove(node.number)
        // The departure that was sent on an older session may not have arrived.
        if node.state != .lost { cluster.racks.announceDeparture(of: node.number, from: rack) }
        if node.state == .up {
          raiseGeneration(of: node.number, above: cluster.state.registry[rack].generation, into: &effects)
        }
        continue
      }
      // The other rack's scheduler may have died before it could report the node.
      if let foreign = node.foreignGeneration {
        raiseGeneration(of: node.number, above: foreign, into: &effects)
      }
      membership.blame.noteStatus(node, in: cluster.state)
      cluster.racks[rack].recordStatus(node)
      noteReset(of: node, into: &effects)
      membership.noteInterruption(of: node)
      frameworks.evictions.recordStatus(node)
      if let event = composer.recordHealth(of: node, in: cluster.state) {
        commit(.messagesChanged(event), into: &effects)
      }
      noteWrites(of: node, on: rack, at: now, into: &effects)
      if nodeEntry.isLost != (node.state == .lost) || nodeEntry.isReturning {
        commit(.nodeMarked(node.number, lost: node.state == .lost), into: &effects)
        membership.mayBeUneven = true
      }
    }
  }
}
