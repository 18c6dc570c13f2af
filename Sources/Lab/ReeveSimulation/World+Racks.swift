import ReeveCore
import ReeveModel

// The runtime of a rack scheduler.
extension World {
  mutating func startRack(_ i: Int) {
    begin(.rack(i))
    racks[i].core = RackCore(plantedRackSettings)
    racks[i].incarnation = chance.next() | 1
    racks[i].generation = .none
    racks[i].rack = nil
    racks[i].adopted = ""
    racks[i].isRefused = false
    racks[i].master = nil
    racks[i].masterSession = nil
    racks[i].registeredSession = nil
    racks[i].nodes.removeAll()
    racks[i].newest.removeAll()
    racks[i].heardAt.removeAll()
    racks[i].before.removeAll()
    note(.rack(i), 20, "begins")
  }

  mutating func stopRack(_ i: Int) {
    note(.rack(i), 21, "dies")
    end(.rack(i), silently: false)
    promises.tally[.rackDied] += 1
  }

  mutating func rackTurn(_ i: Int) {
    var effects: [RackEffect] = []
    let time = clock(of: .rack(i))
    let inbox = racks[i].life.inbox
    racks[i].life.inbox.removeAll()
    let distrusted = racks[i].core.distrustedNodes
    if plants(.timersBeforeMailbox) { racks[i].core.decide(at: time, into: &effects) }
    for item in inbox {
      guard let event = rackEvent(item, i) else { continue }
      racks[i].core.handle(event, at: time, into: &effects)
    }
    if racks[i].isRefused { return release(i) }
    connectToMaster(i)
    tickRack(i)
    racks[i].core.decide(at: time, into: &effects)
    noteTrust(of: i, distrusted)
    for effect in effects {
      if meetsItsDoom(.rack(i)) { return }
      perform(effect, by: i)
    }
    if options.checksEachStep {
      for found in racks[i].core.violations() { find("the rack's books balance", "rack \(i): \(found)") }
    }
    wake(.rack(i), at: racks[i].core.nextDeadline)
  }

  private mutating func connectToMaster(_ i: Int) {
    guard racks[i].life.isRetryDue else { return }
    racks[i].life.isRetryDue = false
    guard racks[i].master == nil else { return }
    let id = dial(.rackSession, from: .rack(i), to: .master)
    racks[i].master = id
    send(.hello(racks[i].hello(from: "\(i)")), on: id, from: .rack(i))
  }

  private mutating func rackEvent(_ item: Inbound, _ i: Int) -> RackEvent? {
    switch item {
    case .heard(let id, let message):
      let connection = connections[id.index]
      if connection.kind == .rackSession {
        noteHeard(id, by: .rack(i))
        return rackEvent(fromMaster: message, on: id, i)
      }
      guard connection.kind == .nodeSession else { return nil }
      noteHeard(id, by: .rack(i))
      return rackEvent(fromNode: message, on: id, i)
    case .closed(let id): return rackClosed(id, i)
    case .born, .ended, .saved, .synced, .stored, .fetched, .fetchFailed, .foundInStorage, .providerReplied,
      .filesSaved:
      return nil
    }
  }

  private mutating func rackEvent(fromMaster message: Message, on id: ConnectionID, _ i: Int) -> RackEvent? {
    switch message {
    case .assignment(let assignment):
      guard racks[i].master == id else { return nil }
      note(.rack(i), 22, "hears \(id) \(message.summary)")
      let session = racks[i].life.takeSession()
      connections[id.index].client.session = session
      racks[i].masterSession = session
      racks[i].generation = assignment.generation
      racks[i].rack = assignment.rack
      if racks[i].name.isEmpty {
        if racks[i].adopted.isEmpty { promises.tally[.racksAdopted] += 1 }
        racks[i].adopted = assignment.name
      }
      racks[i].life.attemptsToConnect = 0
      return .masterConnected(session, planted(assignment))
    case .rackOrders(let commands):
      note(.rack(i), 23, "hears \(id) \(message.summary)")
      return connections[id.index].client.session.map { .masterOrdered($0, commands) }
    case .rackRefused:
      racks[i].isRefused = racks[i].master == id && !racks[i].adopted.isEmpty
      return nil
    default: return nil
    }
  }

  /// Makes a process a standby again, after its adopted rack has gone to another one.
  private mutating func release(_ i: Int) {
    note(.rack(i), 27, "lets go of \(racks[i].adopted)")
    promises.tally[.racksLetGo] += 1
    end(.rack(i), silently: false)
    startRack(i)
  }

  private mutating func rackEvent(fromNode message: Message, on id: ConnectionID, _ i: Int) -> RackEvent? {
    if case .nodeRegistration(let registration, let rack) = message {
      guard racks[i].rack == rack else {
        note(.rack(i), 28, "does not serve rack \(rack)")
        close(id, by: .rack(i))
        return nil
      }
      note(.rack(i), 24, "hears \(id) \(message.summary)")
      let session = racks[i].life.takeSession()
      connections[id.index].server.session = session
      racks[i].nodes.append((session, registration.node, id))
      return .nodeConnected(session, registration)
    }
    guard let session = connections[id.index].server.session, let node = connections[id.index].node else {
      return nil
    }
    switch message {
    case .nodeReport(let report):
      note(.rack(i), 25, "hears \(id) of node \(node) \(message.summary)")
      return .nodeReported(session, node, report)
    case .beat: return .nodeBeat(session, node)
    default: return nil
    }
  }

  private mutating func rackClosed(_ id: ConnectionID, _ i: Int) -> RackEvent? {
    if racks[i].master == id { return masterGone(i) }
    guard let known = racks[i].nodes.first(where: { $0.connection == id }) else { return nil }
    racks[i].nodes.removeAll { $0.connection == id }
    return .nodeDisconnected(known.session, known.node)
  }

  private mutating func masterGone(_ i: Int) -> RackEvent? {
    racks[i].master = nil
    retryLater(.rack(i))
    defer { racks[i].masterSession = nil }
    return racks[i].masterSession.map { .masterDisconnected($0) }
  }

  private mutating func perform(_ effect: RackEffect, by i: Int) {
    switch effect {
    case .state(let session, let report):
      seeLost(report, by: i)
      racks[i].registeredSession = session
      sendToMaster(session, .rackRegistration(report), i)
    case .report(let session, let report):
      seeLost(report, by: i)
      noteVictims(in: report)
      sendToMaster(session, .rackReport(report), i)
    case .welcome(let session, _, let generation):
      if let known = racks[i].nodes.first(where: { $0.session == session }) {
        racks[i].before[known.connection] = nil
      }
      tell(session, .welcome(generation), i)
    case .order(let session, _, let commands): tell(session, .nodeOrders(planted(commands)), i)
    case .refuse(let session, _, let why):
      guard let known = racks[i].nodes.first(where: { $0.session == session }) else { return }
      note(.rack(i), 26, "refuses node \(known.node): \(why)")
      racks[i].nodes.removeAll { $0.session == session }
      // Later messages on this connection don't count.
      let before = racks[i].before.removeValue(forKey: known.connection)
      if racks[i].newest[known.node] == known.connection {
        racks[i].newest[known.node] = before?.newest
        if let before { racks[i].heardAt[known.node] = before.heardAt }
      }
      close(known.connection, by: .rack(i))
    }
  }

  /// Tells the checkers which nodes were declared lost, and how long they had been silent.
  ///
  /// The silence is the true one, without the time in which the rack scheduler was suspended.
  private mutating func seeLost(_ report: RackReport, by i: Int) {
    for node in report.nodes where node.state == .lost {
      guard let heard = racks[i].heardAt[node.number] else {
        see(.declaredLost(node.number, by: i, silentFor: nil, stops: 0))
        continue
      }
      let stops = racks[i].life.stops.map { min(now, $0.end) - max(heard, $0.begin) }.filter { $0 > .zero }
      let stopped = stops.reduce(0) { $0 + $1.microseconds }
      let silence = TimeSpan(microseconds: (now - heard).microseconds - stopped)
      see(.declaredLost(node.number, by: i, silentFor: silence, stops: stops.count))
    }
  }

  private mutating func sendToMaster(_ session: SessionNumber, _ message: Message, _ i: Int) {
    guard session == racks[i].masterSession, let id = racks[i].master else { return }
    send(message, on: id, from: .rack(i))
  }

  private mutating func tell(_ session: SessionNumber, _ message: Message, _ i: Int) {
    guard let known = racks[i].nodes.first(where: { $0.session == session }) else { return }
    send(message, on: known.connection, from: .rack(i))
  }

  private mutating func tickRack(_ i: Int) {
    guard racks[i].life.isTickDue else { return }
    racks[i].life.isTickDue = false
    for node in racks[i].nodes {
      send(.beat(hasMaster: racks[i].masterSession != nil), on: node.connection, from: .rack(i))
    }
    guard let id = racks[i].master else { return }
    send(.beat(hasMaster: false), on: id, from: .rack(i))
    guard isSilent(id, for: .rack(i)) else { return }
    close(id, by: .rack(i))
    if let event = masterGone(i) {
      var effects: [RackEffect] = []
      let time = clock(of: .rack(i))
      racks[i].core.handle(event, at: time, into: &effects)
      for effect in effects { perform(effect, by: i) }
    }
  }
}
