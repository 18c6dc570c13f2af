import ReeveCore
import ReeveModel

// The master's runtime: turns, the journal, and effects that wait for the journal.
extension World {
  mutating func startMaster() {
    begin(.master)
    mayFlipBit()
    recover()
    electReplica()
    master.ledSince = now
    scheduling = SchedulingChecks()
    let replayedState = master.core.state
    observe(.replayed(replayedState))
    master.undurableEffects.removeAll()
    master.sessions.removeAll()
    master.requests.removeAll()
    master.frameworkRequests.removeAll()
    master.resizes.removeAll()
    var effects: [MasterEffect] = []
    let term = Term(max(replayedState.term.rawValue, bitFlips.highestTerm) + 1)
    addTrace(.master, 10, "leads in term \(term), with \(master.disk.durable.count) facts")
    // The clock starts at the latest wall time in the journal, because that never runs backwards.
    master.lifecycle.lastWall = invariants.ledger.lastWall
    let time = clock(of: .master)
    master.core.handle(.leading(term), at: time, into: &effects)
    if isPlanted(.restartsSchedules) { restartSchedules(at: time, into: &effects) }
    invariants.tally[.terms] += 1
    finishMasterTurn(&effects)
  }

  /// Restores the core from the newest readable snapshot and the later entries.
  private mutating func recover() {
    if isPlanted(.forgetsCancel) { return recoverWithoutCancels() }
    let (snapshot, laterEntries) = master.disk.recover(newestIsDamaged: options.faults && random.chance(0.1))
    if snapshot.position > 0 { invariants.tally[.restartsFromSnapshot] += 1 }
    master.core = MasterCore(settings: options.master, restoring: snapshot.state)
    for entry in laterEntries { master.core.replay(entry) }
  }

  /// Takes snapshots at random times, even while the master decides or writes a group.
  mutating func snapshotNowAndThen() {
    if master.lifecycle.isUp, master.lifecycle.stoppedUntil == nil { takeSnapshot() }
    queue.schedule(.snapshot, at: now + random.skewedSpan(.milliseconds(200), .seconds(30)))
  }

  mutating func takeSnapshot() {
    invariants.tally[.snapshots] += 1
    addTrace(.master, 17, "takes a snapshot of \(master.disk.durable.count) facts")
    if isPlanted(.snapshotsUndurable) {
      master.disk.storeSnapshot(Disk.Snapshot(position: master.disk.end, state: master.core.state))
    } else {
      master.disk.takeSnapshot()
    }
  }

  mutating func masterTurn() {
    var effects: [MasterEffect] = []
    let time = clock(of: .master)
    let inbox = master.lifecycle.inbox
    master.lifecycle.inbox.removeAll()
    for item in inbox {
      guard let event = masterEvent(item) else { continue }
      let start = effects.count
      master.core.handle(event, at: time, into: &effects)
      observeCommand(in: effects, from: start)
    }
    tickMaster(&effects, time)
    finishMasterTurn(&effects)
  }

  private mutating func finishMasterTurn(_ effects: inout [MasterEffect]) {
    let time = clock(of: .master)
    let earlierRounds = master.core.roundCounts
    master.core.decide(at: time, into: &effects)
    noteDecisions(effects)
    invariants.tally.countShortcuts(of: master.core)
    var outgoingEffects: [MasterEffect] = []
    // Early effects may leave now, because all entries of earlier turns are durable.
    let earlyEffects = master.undurableEffects.isEmpty && master.disk.isIdle ? effects.takeEarlyEffects() : []
    for effect in effects {
      guard case .record(let entry) = effect else {
        outgoingEffects.append(effect)
        continue
      }
      addTrace(.master, 18, "records \(entry)")
      observe(.recorded(entry))
      for written in planted(entry) { master.disk.append(written) }
    }
    addTrace(.master, 11, "decides \(effects.count) effects, journal at \(master.disk.end)")
    let findingCount = invariants.findings.count
    invariants.inspect(master.core, clock: time, at: now)
    traceFindings(after: findingCount)
    if eventCount.isMultiple(of: 307), options.bug == nil { tryForecast(at: time) }
    for effect in earlyEffects {
      if diesBeforeEffect(.master) { return }
      perform(effect)
    }
    if !outgoingEffects.isEmpty { master.undurableEffects.append((master.disk.end, outgoingEffects)) }
    if isPlanted(.answersDuplicateEarly) { answerDuplicates(in: outgoingEffects) }
    if isPlanted(.acknowledgesEarly), random.chance(0.1) { release(upTo: .max) }
    beginSync()
    release(upTo: master.disk.durable.count)
    guard master.lifecycle.isUp else { return }
    // A round takes time, so events can come between the slices of a pass.
    let turnEnd = master.core.roundCounts == earlierRounds ? time.boot : time.boot + .microseconds(1)
    wake(.master, at: master.core.nextDeadline.map { max($0, turnEnd) })
  }

  /// Runs the first steps of a forecast, because a trap in it would kill the leader.
  private func tryForecast(at time: Now) {
    let snapshot = ForecastSnapshot(master.core, at: time)
    let forecaster = Forecaster(snapshot, basis: eventCount.isMultiple(of: 2) ? .limits : .likely)
    for _ in 0..<100 { _ = forecaster.step() }
    _ = forecaster.result()
  }

  private mutating func beginSync() {
    guard master.disk.beginSync() else { return }
    let time = now + random.skewedSpan(.microseconds(200), master.syncMax)
    queue.schedule(.synced(life: master.lifecycle.number), at: time)
    mayDieInSync(until: time)
  }

  mutating func synced() {
    for entry in master.disk.finishSync() { observe(.durable(entry)) }
    addTrace(.master, 12, "is durable up to \(master.disk.durable.count)")
    release(upTo: master.disk.durable.count)
    if master.lifecycle.isUp { beginSync() }
  }

  mutating func stopMaster() {
    let underWay = master.disk.end
    for entry in master.disk.crash(keeping: random.fraction()) { observe(.durable(entry)) }
    if master.disk.end < underWay { invariants.tally[.tornGroups] += 1 }
    master.undurableEffects.removeAll()
    observe(.crashed)
    end(.master, silently: false)
    invariants.tally[.masterDied] += 1
    addTrace(.master, 13, "dies, with \(master.disk.durable.count) facts durable")
  }

  mutating func releaseDurable() { release(upTo: master.disk.durable.count) }

  /// Performs the effects whose entries are durable, in their order. A suspended process sends nothing.
  private mutating func release(upTo position: Int) {
    guard master.lifecycle.stoppedUntil == nil else { return }
    while let first = master.undurableEffects.first, first.position <= position {
      master.undurableEffects.removeFirst()
      for effect in first.effects {
        if diesBeforeEffect(.master) { return }
        perform(effect)
      }
    }
  }

  mutating func perform(_ intended: MasterEffect) {
    let effect = planted(intended)
    observe(.left(effect))
    observeCancelled(effect)
    if losesAnswer(effect) { return }
    switch effect {
    case .record, .receiptFound, .deliver, .resultsDoubted: break
    case .assign(let session, let assignment): notify(session, .assignment(assignment))
    case .order(let session, let commands): notify(session, .rackOrders(commands))
    case .refuseRack(let session, _):
      guard let id = master.connection(of: session) else { return }
      master.sessions.removeAll { $0.session == session }
      send(.rackRefused, on: id, from: .master)
      close(id, by: .master)
    case .provider(let call): callProvider(call)
    case .saveFiles(let request): saveFiles(request)
    case .archive(let rows): store(rows)
    case .lookUp(let number, let keys): lookUp(keys, number)
    case .welcomed(let session, let welcome): notify(session, .welcome(welcome))
    case .offered(let session, let offers): notify(session, .offers(offers))
    case .rescinded(let session, let offers, _): notify(session, .rescinded(offers))
    case .inverseOffered(let session, let offers): notify(session, .inverseOffers(offers))
    case .updated(let session, let updates):
      if !triggersBug(.losesUpdates) { notify(session, .updates(updates)) }
    case .refuseFramework(let session, let refusal): notify(session, .refused(refusal))
    case .replied(let request, let result):
      guard let sentRequest = master.frameworkRequests.removeValue(forKey: request) else { return }
      notify(sentRequest.session, .reply(sentRequest.serial, result))
    case .answered(let request, let answer) where share.calls[request] != nil:
      endDataSetCall(request, with: answer)
    case .accessAnswered(let request, let result):
      endAdmission(request, isGranted: (try? result.get()) != nil)
    case .located(let request, let nodeLocation):
      guard let pendingRequest = master.requests.removeValue(forKey: request) else { return }
      send(.located(nodeLocation), on: pendingRequest.connection, from: .master)
    case .submitted(let request, _), .obeyed(let request, _), .forgotten(let request, _),
      .answered(let request, _), .copied(let request, _), .holdersFound(let request, _),
      .watchEnded(let request, _), .followRefused(let request, _):
      guard let pendingRequest = master.requests.removeValue(forKey: request) else { return }
      send(.answer(pendingRequest.tag, effect), on: pendingRequest.connection, from: .master)
    case .progress(let request, _), .followed(let request, _):
      guard let pendingRequest = master.requests[request] else { return }
      send(.answer(pendingRequest.tag, effect), on: pendingRequest.connection, from: .master)
    }
  }

  private mutating func notify(_ session: SessionNumber, _ message: Message) {
    guard let id = master.connection(of: session) else { return }
    addTrace(.master, 14, "\(id) \(message.summary)")
    send(message, on: id, from: .master)
  }

  private mutating func masterEvent(_ item: Inbound) -> MasterEvent? {
    switch item {
    case .heard(let id, let message):
      guard connections[id.index].server.isOpen else { return nil }
      noteHeard(id, by: .master)
      return masterEvent(message, on: id)
    case .closed(let id): return masterClosed(id)
    case .providerReplied(let reply): return .providerReplied(reply)
    case .filesSaved(let request, let problem): return .filesSaved(request, problem: problem)
    case .masterEvent(let event): return event
    case .born, .ended, .saved, .synced, .stored, .dataLost, .fetched, .fetchFailed, .foundInStorage,
      .agentEvent:
      return nil
    }
  }

  private mutating func masterEvent(_ message: Message, on id: ConnectionID) -> MasterEvent? {
    if case .beat = message { return nil }
    addTrace(.master, 15, "hears \(id) \(message.summary)")
    switch message {
    case .hello(let hello):
      let session = master.lifecycle.takeSession()
      master.sessions.append((session, id))
      connections[id.index].server.session = session
      return .rackConnected(session, hello)
    case .rackRegistration(let report):
      return connections[id.index].server.session.map { .rackRegistered($0, planted(report)) }
    case .rackReport(let report):
      return connections[id.index].server.session.map { .rackReported($0, planted(report)) }
    case .rackUnreachable(let node, let address, let reached):
      return .rackUnreachable(node: node, at: address, reached: reached)
    case .locate(let node, let rack):
      // Real machines join with a certificate, which is revoked when they are gone.
      if case .agent(let i) = connections[id.index].client.process, !cloud.isOn(i) { return nil }
      return .nodeLocated(takeRequest(0, on: id), node: node, rack: rack)
    case .request(let tag, let request):
      return identify(masterEvent(request, takeRequest(tag, on: id)), tag: tag, on: id)
    case .framework(let message): return frameworkEvent(message, on: id)
    default: return nil
    }
  }

  /// Reports an answered cancel to the checkers.
  private mutating func observeCancelled(_ effect: MasterEffect) {
    guard case .obeyed(let request, .success) = effect, let pendingRequest = master.requests[request],
      case .client(let i) = connections[pendingRequest.connection.index].client.process,
      case .order(.cancel, let selectors) = clients[i].plannedRequests[pendingRequest.tag].request
    else { return }
    observe(.cancelAcknowledged(selectors))
  }

  private func masterEvent(_ request: Request, _ number: RequestNumber) -> MasterEvent {
    switch request {
    case .submit(let spec): .submitted(number, planted(spec))
    case .order(let command, let selectors): .ordered(number, planted(command), selectors)
    case .watch(let job): .watchOpened(number, [job])
    case .follow(let selector): .followOpened(number, selector)
    case .ask(let query): .asked(number, query)
    }
  }

  private mutating func takeRequest(_ tag: Int, on id: ConnectionID) -> RequestNumber {
    let number = master.takeRequest()
    master.requests[number] = (id, tag)
    return number
  }

  private mutating func masterClosed(_ id: ConnectionID) -> MasterEvent? {
    guard let session = connections[id.index].server.session else {
      forgetRequests(on: id)
      return nil
    }
    master.sessions.removeAll { $0.session == session }
    return disconnected(session, id)
  }

  private func disconnected(_ session: SessionNumber, _ id: ConnectionID) -> MasterEvent {
    if case .frameworkSession = connections[id.index].kind { return .frameworkDisconnected(session) }
    return .rackDisconnected(session)
  }

  /// Closes the watches and other requests of a client that has disconnected.
  private mutating func forgetRequests(on id: ConnectionID) {
    let time = clock(of: .master)
    let droppedRequests = master.requests.filter { $0.value.connection == id }.map(\.key).sorted()
    var effects: [MasterEffect] = []
    for request in droppedRequests {
      master.requests[request] = nil
      master.core.handle(.closed(request), at: time, into: &effects)
    }
  }

  /// Sends heartbeats, and closes sessions without them.
  private mutating func tickMaster(_ effects: inout [MasterEffect], _ time: Now) {
    guard master.lifecycle.isTickDue else { return }
    master.lifecycle.isTickDue = false
    for (session, id) in master.sessions {
      send(.beat(hasMaster: true), on: id, from: .master)
      guard connections[id.index].isSilent(for: .master, at: now) else { continue }
      addTrace(.master, 16, "gives up on \(id)")
      close(id, by: .master)
      master.sessions.removeAll { $0.session == session }
      master.core.handle(disconnected(session, id), at: time, into: &effects)
    }
  }
}
