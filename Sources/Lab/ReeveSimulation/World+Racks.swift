import ReeveCore
import ReeveModel

// The runtime of a rack scheduler.
extension World {
  mutating func startRack(_ rackIndex: Int) {
    begin(.rack(rackIndex))
    racks[rackIndex].core = RackCore(plantedRackSettings)
    racks[rackIndex].incarnation = random.next() | 1
    racks[rackIndex].generation = .none
    racks[rackIndex].rack = nil
    racks[rackIndex].adoptedRackName = ""
    racks[rackIndex].isRefused = false
    racks[rackIndex].master = nil
    racks[rackIndex].masterSession = nil
    racks[rackIndex].registeredSession = nil
    racks[rackIndex].nodes.removeAll()
    racks[rackIndex].newest.removeAll()
    racks[rackIndex].heardAt.removeAll()
    racks[rackIndex].earlierHearings.removeAll()
    addTrace(.rack(rackIndex), 20, "begins")
  }

  mutating func stopRack(_ rackIndex: Int) {
    addTrace(.rack(rackIndex), 21, "dies")
    end(.rack(rackIndex), silently: false)
    invariants.tally[.rackDied] += 1
  }

  mutating func rackTurn(_ rackIndex: Int) {
    var effects: [RackEffect] = []
    let time = clock(of: .rack(rackIndex))
    let inbox = racks[rackIndex].lifecycle.inbox
    racks[rackIndex].lifecycle.inbox.removeAll()
    let distrusted = inPlace(&racks[rackIndex].core) { $0.distrustedNodes }
    if isPlanted(.timersBeforeMailbox) { racks[rackIndex].core.decide(at: time, into: &effects) }
    for item in inbox {
      guard let event = rackEvent(item, rackIndex) else { continue }
      racks[rackIndex].core.handle(event, at: time, into: &effects)
    }
    if racks[rackIndex].isRefused { return release(rackIndex) }
    connectToMaster(rackIndex)
    tickRack(rackIndex)
    racks[rackIndex].core.decide(at: time, into: &effects)
    noteTrust(of: rackIndex, distrusted)
    for effect in effects {
      if diesBeforeEffect(.rack(rackIndex)) { return }
      perform(effect, by: rackIndex)
    }
    if options.checksEachStep {
      for violation in racks[rackIndex].core.violations() {
        reportViolation("the rack's books balance", "rack \(rackIndex): \(violation)")
      }
    }
    wake(.rack(rackIndex), at: inPlace(&racks[rackIndex].core) { $0.nextDeadline })
  }

  private mutating func connectToMaster(_ rackIndex: Int) {
    guard racks[rackIndex].lifecycle.isRetryDue else { return }
    racks[rackIndex].lifecycle.isRetryDue = false
    guard racks[rackIndex].master == nil else { return }
    let id = dial(.rackSession, from: .rack(rackIndex), to: .master)
    racks[rackIndex].master = id
    send(.hello(racks[rackIndex].hello(from: "\(rackIndex)")), on: id, from: .rack(rackIndex))
  }

  private mutating func rackEvent(_ item: Inbound, _ rackIndex: Int) -> RackEvent? {
    switch item {
    case .heard(let id, let message):
      let connection = connections[id.index]
      if connection.kind == .rackSession {
        noteHeard(id, by: .rack(rackIndex))
        return rackEvent(fromMaster: message, on: id, rackIndex)
      }
      guard connection.kind == .nodeSession else { return nil }
      noteHeard(id, by: .rack(rackIndex))
      return rackEvent(fromNode: message, on: id, rackIndex)
    case .closed(let id): return rackClosed(id, rackIndex)
    case .born, .ended, .saved, .synced, .stored, .dataLost, .fetched, .fetchFailed, .foundInStorage,
      .providerReplied,
      .filesSaved, .masterEvent, .agentEvent:
      return nil
    }
  }

  private mutating func rackEvent(fromMaster message: Message, on id: ConnectionID, _ rackIndex: Int)
    -> RackEvent?
  {
    switch message {
    case .assignment(let assignment):
      guard racks[rackIndex].master == id else { return nil }
      addTrace(.rack(rackIndex), 22, "hears \(id) \(message.summary)")
      let session = racks[rackIndex].lifecycle.takeSession()
      connections[id.index].client.session = session
      racks[rackIndex].masterSession = session
      racks[rackIndex].generation = assignment.generation
      racks[rackIndex].rack = assignment.rack
      if racks[rackIndex].name.isEmpty {
        if racks[rackIndex].adoptedRackName.isEmpty { invariants.tally[.racksAdopted] += 1 }
        racks[rackIndex].adoptedRackName = assignment.name
      }
      racks[rackIndex].lifecycle.attemptsToConnect = 0
      return .masterConnected(session, planted(assignment))
    case .rackOrders(let commands):
      addTrace(.rack(rackIndex), 23, "hears \(id) \(message.summary)")
      return connections[id.index].client.session.map { .masterOrdered($0, commands) }
    case .rackRefused:
      racks[rackIndex].isRefused = racks[rackIndex].master == id && !racks[rackIndex].adoptedRackName.isEmpty
      return nil
    default: return nil
    }
  }

  /// Makes a process a standby again, after its adopted rack has gone to another one.
  private mutating func release(_ rackIndex: Int) {
    addTrace(.rack(rackIndex), 27, "lets go of \(racks[rackIndex].adoptedRackName)")
    invariants.tally[.racksLetGo] += 1
    end(.rack(rackIndex), silently: false)
    startRack(rackIndex)
  }

  private mutating func rackEvent(fromNode message: Message, on id: ConnectionID, _ rackIndex: Int)
    -> RackEvent?
  {
    if case .nodeRegistration(let registration, let rack) = message {
      guard racks[rackIndex].rack == rack else {
        addTrace(.rack(rackIndex), 28, "does not serve rack \(rack)")
        close(id, by: .rack(rackIndex))
        return nil
      }
      addTrace(.rack(rackIndex), 24, "hears \(id) \(message.summary)")
      let session = racks[rackIndex].lifecycle.takeSession()
      connections[id.index].server.session = session
      racks[rackIndex].nodes.append((session, registration.node, id))
      return .nodeConnected(session, registration)
    }
    guard let session = connections[id.index].server.session, let node = connections[id.index].node else {
      return nil
    }
    switch message {
    case .nodeReport(let report):
      addTrace(.rack(rackIndex), 25, "hears \(id) of node \(node) \(message.summary)")
      return .nodeReported(session, node, report)
    case .beat: return .nodeBeat(session, node)
    default: return nil
    }
  }

  private mutating func rackClosed(_ id: ConnectionID, _ rackIndex: Int) -> RackEvent? {
    if racks[rackIndex].master == id { return masterGone(rackIndex) }
    guard let nodeLink = racks[rackIndex].nodes.first(where: { $0.connection == id }) else { return nil }
    racks[rackIndex].nodes.removeAll { $0.connection == id }
    return .nodeDisconnected(nodeLink.session, nodeLink.node)
  }

  private mutating func masterGone(_ rackIndex: Int) -> RackEvent? {
    racks[rackIndex].master = nil
    retryLater(.rack(rackIndex))
    defer { racks[rackIndex].masterSession = nil }
    return racks[rackIndex].masterSession.map { .masterDisconnected($0) }
  }

  private mutating func perform(_ effect: RackEffect, by rackIndex: Int) {
    switch effect {
    case .state(let session, let report):
      observeLost(report, by: rackIndex)
      racks[rackIndex].registeredSession = session
      sendToMaster(session, .rackRegistration(report), rackIndex)
    case .report(let session, let report):
      observeLost(report, by: rackIndex)
      noteVictims(in: report)
      sendToMaster(session, .rackReport(report), rackIndex)
    case .welcome(let session, _, let generation):
      if let id = nodeStream(of: session, rackIndex) { racks[rackIndex].earlierHearings[id] = nil }
      notify(session, .welcome(generation), rackIndex)
    case .order(let session, _, let commands): notify(session, .nodeOrders(planted(commands)), rackIndex)
    case .refuse(let session, let node, let reason):
      guard let id = nodeStream(of: session, rackIndex) else { return }
      addTrace(.rack(rackIndex), 26, "refuses node \(node): \(reason)")
      // Later messages on this connection don't count.
      let previousHearing = racks[rackIndex].earlierHearings.removeValue(forKey: id)
      if racks[rackIndex].newest[node] == id {
        racks[rackIndex].newest[node] = previousHearing?.newest
        if let previousHearing { racks[rackIndex].heardAt[node] = previousHearing.heardAt }
      }
      guard let link = racks[rackIndex].nodes.firstIndex(where: { $0.session == session }) else { return }
      racks[rackIndex].nodes.remove(at: link)
      close(id, by: .rack(rackIndex))
    }
  }

  /// The stream of a node's session, even if it has ended before the answer to its registration.
  private func nodeStream(of session: SessionNumber, _ rackIndex: Int) -> ConnectionID? {
    racks[rackIndex].nodes.first { $0.session == session }?.connection
      ?? racks[rackIndex].earlierHearings.keys.first { connections[$0.index].server.session == session }
  }

  /// Tells the checkers which nodes were declared lost, and how long they had been silent.
  ///
  /// The silence is the true one, without the time in which the rack scheduler was suspended.
  private mutating func observeLost(_ report: RackReport, by rackIndex: Int) {
    for node in report.nodes where node.state == .lost {
      guard let lastHeard = racks[rackIndex].heardAt[node.number] else {
        observe(.declaredLost(node.number, by: rackIndex, silentFor: nil, stops: 0))
        continue
      }
      let stops = racks[rackIndex].lifecycle.stops.map { min(now, $0.end) - max(lastHeard, $0.begin) }.filter
      { $0 > .zero }
      let stoppedMicros = stops.reduce(0) { $0 + $1.microseconds }
      let silence = TimeSpan(microseconds: (now - lastHeard).microseconds - stoppedMicros)
      observe(.declaredLost(node.number, by: rackIndex, silentFor: silence, stops: stops.count))
    }
  }

  private mutating func sendToMaster(_ session: SessionNumber, _ message: Message, _ rackIndex: Int) {
    guard session == racks[rackIndex].masterSession, let id = racks[rackIndex].master else { return }
    send(message, on: id, from: .rack(rackIndex))
  }

  private mutating func notify(_ session: SessionNumber, _ message: Message, _ rackIndex: Int) {
    guard let nodeLink = racks[rackIndex].nodes.first(where: { $0.session == session }) else { return }
    send(message, on: nodeLink.connection, from: .rack(rackIndex))
  }

  private mutating func tickRack(_ rackIndex: Int) {
    guard racks[rackIndex].lifecycle.isTickDue else { return }
    racks[rackIndex].lifecycle.isTickDue = false
    for node in racks[rackIndex].nodes {
      send(
        .beat(hasMaster: racks[rackIndex].masterSession != nil),
        on: node.connection,
        from: .rack(rackIndex)
      )
    }
    guard let id = racks[rackIndex].master else { return }
    send(.beat(hasMaster: false), on: id, from: .rack(rackIndex))
    guard connections[id.index].isSilent(for: .rack(rackIndex), at: now) else { return }
    close(id, by: .rack(rackIndex))
    if let event = masterGone(rackIndex) {
      var effects: [RackEffect] = []
      let time = clock(of: .rack(rackIndex))
      racks[rackIndex].core.handle(event, at: time, into: &effects)
      for effect in effects { perform(effect, by: rackIndex) }
    }
  }
}
