import ReeveCore
import ReeveModel

// The master's runtime: turns, the journal, and effects that wait for the journal.
extension World {
  mutating func startMaster() {
    begin(.master)
    recover()
    (master.ledSince, scheduling) = (now, SchedulingChecks())
    let replayed = master.core.state
    see(.replayed(replayed))
    master.held.removeAll()
    master.sessions.removeAll()
    master.requests.removeAll()
    master.said.removeAll()
    var effects: [MasterEffect] = []
    let term = Term(replayed.term.rawValue + 1)
    note(.master, 10, "leads in term \(term), with \(master.disk.durable.count) facts")
    // The clock starts at the latest wall time in the journal, because that never runs backwards.
    master.life.lastWall = promises.ledger.lastWall
    let time = clock(of: .master)
    master.core.handle(.leading(term), at: time, into: &effects)
    promises.tally[.terms] += 1
    finishMasterTurn(&effects)
  }

  /// Restores the core from the newest readable snapshot and the later entries.
  private mutating func recover() {
    if plants(.forgetsCancel) { return recoverWithoutCancels() }
    let (snapshot, laterEntries) = master.disk.recover(newestIsDamaged: options.faults && chance.chance(0.1))
    if snapshot.position > 0 { promises.tally[.restartsFromSnapshot] += 1 }
    master.core = MasterCore(settings: options.master, restoring: snapshot.state)
    for entry in laterEntries { master.core.replay(entry) }
  }

  /// Takes snapshots at random times, even while the master decides or writes a group.
  mutating func snapshotNowAndThen() {
    if master.life.isUp, master.life.stoppedUntil == nil { takeSnapshot() }
    queue.schedule(.snapshot, at: now + chance.skewedSpan(.milliseconds(200), .seconds(30)))
  }

  mutating func takeSnapshot() {
    promises.tally[.snapshots] += 1
    note(.master, 17, "takes a snapshot of \(master.disk.durable.count) facts")
    if plants(.snapshotsUndurable) {
      master.disk.keep(Disk.Snapshot(position: master.disk.end, state: master.core.state))
    } else {
      master.disk.takeSnapshot()
    }
  }

  mutating func masterTurn() {
    var effects: [MasterEffect] = []
    let time = clock(of: .master)
    let inbox = master.life.inbox
    master.life.inbox.removeAll()
    for item in inbox {
      guard let event = masterEvent(item) else { continue }
      master.core.handle(event, at: time, into: &effects)
    }
    tickMaster(&effects, time)
    finishMasterTurn(&effects)
  }

  private mutating func finishMasterTurn(_ effects: inout [MasterEffect]) {
    let time = clock(of: .master)
    master.core.decide(at: time, into: &effects)
    noteDecisions(effects)
    var outgoingEffects: [MasterEffect] = []
    // Early effects may leave now, because all entries of earlier turns are durable.
    let earlyEffects = master.held.isEmpty && master.disk.isIdle ? effects.takeEarly() : []
    for effect in effects {
      guard case .record(let entry) = effect else {
        outgoingEffects.append(effect)
        continue
      }
      note(.master, 18, "records \(entry)")
      see(.recorded(entry))
      for written in planted(entry) { master.disk.append(written) }
    }
    note(.master, 11, "decides \(effects.count) effects, journal at \(master.disk.end)")
    let core = master.core
    see(.decided(core, at: time))
    for effect in earlyEffects {
      if meetsItsDoom(.master) { return }
      perform(effect)
    }
    if !outgoingEffects.isEmpty { master.held.append((master.disk.end, outgoingEffects)) }
    if plants(.answersDuplicateEarly) { answerDuplicates(in: outgoingEffects) }
    if plants(.acknowledgesEarly), chance.chance(0.1) { release(upTo: .max) }
    beginSync()
    release(upTo: master.disk.durable.count)
    guard master.life.isUp else { return }
    wake(.master, at: master.core.nextDeadline)
  }

  private mutating func beginSync() {
    guard master.disk.beginSync() else { return }
    let time = now + chance.skewedSpan(.microseconds(200), master.syncMax)
    queue.schedule(.synced(life: master.life.number), at: time)
    mayDieInSync(until: time)
  }

  mutating func synced() {
    for entry in master.disk.finishSync() { see(.durable(entry)) }
    note(.master, 12, "is durable up to \(master.disk.durable.count)")
    release(upTo: master.disk.durable.count)
    if master.life.isUp { beginSync() }
  }

  mutating func stopMaster() {
    let underWay = master.disk.end
    for entry in master.disk.crash(keeping: chance.fraction()) { see(.durable(entry)) }
    if master.disk.end < underWay { promises.tally[.tornGroups] += 1 }
    master.held.removeAll()
    see(.crashed)
    end(.master, silently: false)
    promises.tally[.masterDied] += 1
    note(.master, 13, "dies, with \(master.disk.durable.count) facts durable")
  }

  mutating func releaseDurable() { release(upTo: master.disk.durable.count) }

  /// Performs the effects whose entries are durable, in their order. A suspended process sends nothing.
  private mutating func release(upTo position: Int) {
    guard master.life.stoppedUntil == nil else { return }
    while let first = master.held.first, first.position <= position {
      master.held.removeFirst()
      for effect in first.effects {
        if meetsItsDoom(.master) { return }
        perform(effect)
      }
    }
  }

  mutating func perform(_ intended: MasterEffect) {
    let effect = planted(intended)
    see(.left(effect))
    seeCancelled(effect)
    switch effect {
    case .record: break
    case .assign(let session, let assignment): tell(session, .assignment(assignment))
    case .order(let session, let commands): tell(session, .rackOrders(commands))
    case .refuseRack(let session, _):
      guard let id = master.connection(of: session) else { return }
      master.sessions.removeAll { $0.session == session }
      send(.rackRefused, on: id, from: .master)
      close(id, by: .master)
    case .provider(let call): callProvider(call)
    case .saveFiles(let request): saveFiles(request)
    case .welcomed(let session, let welcome): tell(session, .welcome(welcome))
    case .offered(let session, let offers): tell(session, .offers(offers))
    case .rescinded(let session, let offers, _): tell(session, .rescinded(offers))
    case .updated(let session, let updates):
      if !strikes(.losesUpdates) { tell(session, .updates(updates)) }
    case .refuseFramework(let session, let refusal): tell(session, .refused(refusal))
    case .replied(let request, let result):
      guard let sentRequest = master.said.removeValue(forKey: request) else { return }
      tell(sentRequest.session, .reply(sentRequest.serial, result))
    case .located(let request, let result):
      guard let pendingRequest = master.requests.removeValue(forKey: request) else { return }
      send(.located(result), on: pendingRequest.connection, from: .master)
    case .submitted(let request, _), .obeyed(let request, _), .forgotten(let request, _),
      .answered(let request, _), .copied(let request, _), .holdersFound(let request, _),
      .watchEnded(let request, _), .followRefused(let request, _), .accessAnswered(let request, _):
      guard let pendingRequest = master.requests.removeValue(forKey: request) else { return }
      send(.answer(pendingRequest.tag, effect), on: pendingRequest.connection, from: .master)
    case .progress(let request, _), .followed(let request, _, _):
      guard let pendingRequest = master.requests[request] else { return }
      send(.answer(pendingRequest.tag, effect), on: pendingRequest.connection, from: .master)
    }
  }

  private mutating func tell(_ session: SessionNumber, _ message: Message) {
    guard let id = master.connection(of: session) else { return }
    note(.master, 14, "\(id) \(message.summary)")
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
    case .born, .ended, .saved, .synced, .stored, .fetched, .fetchFailed, .foundInStorage: return nil
    }
  }

  private mutating func masterEvent(_ message: Message, on id: ConnectionID) -> MasterEvent? {
    if case .beat = message { return nil }
    note(.master, 15, "hears \(id) \(message.summary)")
    switch message {
    case .hello(let hello):
      let session = master.life.takeSession()
      master.sessions.append((session, id))
      connections[id.index].server.session = session
      return .rackConnected(session, hello)
    case .rackRegistration(let report):
      return connections[id.index].server.session.map { .rackRegistered($0, planted(report)) }
    case .rackReport(let report):
      return connections[id.index].server.session.map { .rackReported($0, planted(report)) }
    case .locate(let node, let rack):
      // Real machines join with a certificate, which is revoked when they are gone.
      if case .agent(let i) = connections[id.index].client.process, !cloud.isOn(i) { return nil }
      return .nodeLocated(takeRequest(0, on: id), node: node, rack: rack)
    case .request(let tag, let request): return masterEvent(request, takeRequest(tag, on: id))
    case .framework(let message): return frameworkEvent(message, on: id)
    default: return nil
    }
  }

  /// Reports an answered cancel to the checkers.
  private mutating func seeCancelled(_ effect: MasterEffect) {
    guard case .obeyed(let request, .success) = effect, let pendingRequest = master.requests[request],
      case .client(let i) = connections[pendingRequest.connection.index].client.process,
      case .order(.cancel, let selectors) = clients[i].errands[pendingRequest.tag].request
    else { return }
    see(.cancelAcknowledged(selectors))
  }

  private func masterEvent(_ request: Request, _ number: RequestNumber) -> MasterEvent {
    switch request {
    case .submit(let spec): .submitted(number, planted(spec))
    case .order(let command, let selectors): .ordered(number, command, selectors)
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
    guard master.life.isTickDue else { return }
    master.life.isTickDue = false
    for (session, id) in master.sessions {
      send(.beat(hasMaster: true), on: id, from: .master)
      guard isSilent(id, for: .master) else { continue }
      note(.master, 16, "gives up on \(id)")
      close(id, by: .master)
      master.sessions.removeAll { $0.session == session }
      master.core.handle(disconnected(session, id), at: time, into: &effects)
    }
  }
}
