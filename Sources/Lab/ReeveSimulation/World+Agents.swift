import ReeveCore
import ReeveModel

// The runtime of an agent, and the supervisor that survives it.
extension World {
  mutating func startAgent(_ i: Int) {
    begin(.agent(i))
    if agents[i].machine.incarnation == 0 { agents[i].machine.incarnation = chance.next() | 1 }
    agents[i].machine.starts += 1
    let machine = agents[i].machine
    if agents[i].turns, machine.starts > 1 { promises.tally[.turned] += 1 }
    agents[i].launchedOn.removeAll()
    agents[i].rack = nil
    agents[i].rackSession = nil
    agents[i].directory = nil
    agents[i].core = AgentCore(
      name: agents[i].name,
      address: agents[i].name,
      incarnation: machine.incarnation,
      start: machine.starts,
      total: plantedTotal(of: i),
      attributes: agents[i].attributes,
      units: agents[i].units,
      obeyed: plants(.forgetsGeneration) ? .none : machine.obeyed,
      running: machine.running.map(recovered),
      ends: options.hasPowerCuts ? [] : machine.ends,
      data: machine.data.values.sorted { $0.item.name < $1.item.name },
      settings: AgentSettings(
        needsInputs: !plants(.startsWithoutInputs),
        searchesStorage: options.hasStorage,
        cacheBytes: Self.cacheBytes
      ),
      at: clock(of: .agent(i))
    )
    if options.hasPowerCuts { recoverWrites(of: i) }
    agents[i].failedChecks = 0
    // A node gets no tasks before its first health check.
    var effects: [AgentEffect] = []
    checkHealth(of: i, clock(of: .agent(i)), &effects)
    note(.agent(i), 30, "begins, with \(machine.running.count) running and \(machine.ends.count) ends")
  }

  private func recovered(_ process: SimulatedMachine.Process) -> RecoveredAttempt {
    RecoveredAttempt(
      start: TaskStart(
        attempt: process.spawn.attempt,
        task: process.spawn.task,
        node: NodeNumber(0),
        started: process.started
      ),
      resources: process.resources,
      memoryMax: process.spawn.template.memoryMax,
      units: plants(.forgetsUnits) ? [] : process.spawn.units,
      isExclusive: process.spawn.template.placement.isExclusive,
      antiAffinity: process.spawn.template.placement.antiAffinity,
      timeLimit: process.spawn.template.timeLimit,
      grace: process.spawn.template.grace,
      warning: process.spawn.template.warning,
      checkpoint: process.spawn.template.checkpoint,
      kill: process.kill
    )
  }

  /// Kills the agent. Its supervisor and the tasks continue.
  mutating func stopAgent(_ i: Int) {
    note(.agent(i), 31, "its agent dies")
    end(.agent(i), silently: false)
    agents[i].core = nil
    promises.tally[.agentDied] += 1
  }

  /// Kills the machine with all its tasks. Its disk survives, unless it is wiped.
  mutating func stopNode(_ i: Int, wiped: Bool) {
    note(.agent(i), 32, "its machine dies\(wiped ? ", and its disk with it" : "")")
    if agents[i].life.isUp { end(.agent(i), silently: true) }
    agents[i].core = nil
    agents[i].machine.running.removeAll()
    agents[i].location = nil
    // The boot clock of a machine restarts with it.
    let boot = now + chance.span(.zero, .seconds(30))
    agents[i].life.bootOffset = TimeSpan(microseconds: -boot.microseconds)
    if options.hasPowerCuts { cutPower(of: i) }
    if wiped { agents[i].machine = SimulatedMachine() }
    see(.nodeDied(agent: i, wiped: wiped))
    promises.tally[.machineDied] += 1
  }

  mutating func agentTurn(_ i: Int) {
    var effects: [AgentEffect] = []
    let time = clock(of: .agent(i))
    let inbox = agents[i].life.inbox
    agents[i].life.inbox.removeAll()
    tellInterruption(to: i, time, &effects)
    for item in inbox { handle(item, i, time, &effects) }
    lookForRack(i)
    tickAgent(i, time, &effects)
    agents[i].core?.decide(at: time, into: &effects)
    if agents[i].core?.hasWaiting ?? false { promises.tally[.waited] += 1 }
    for effect in effects {
      if meetsItsDoom(.agent(i)) { return }
      perform(effect, by: i)
    }
    if options.checksEachStep {
      for found in agents[i].core?.violations() ?? [] {
        find("the agent's books balance", "node \(i): \(found)")
      }
    }
    wake(.agent(i), at: agents[i].core?.nextDeadline)
  }

  private mutating func handle(_ item: Inbound, _ i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    switch item {
    case .born(let attempt, let wall):
      agents[i].core?.handle(.started(attempt, wall), at: time, into: &effects)
    case .ended(let end): agents[i].core?.handle(.ended(end), at: time, into: &effects)
    case .synced(let record): agents[i].core?.handle(.synced(record), at: time, into: &effects)
    case .saved(let attempt): agents[i].core?.handle(.checkpointMade(attempt), at: time, into: &effects)
    case .stored(let data): agents[i].core?.handle(.stored(data), at: time, into: &effects)
    case .fetched(let item): agents[i].core?.handle(.fetched(item), at: time, into: &effects)
    case .fetchFailed(let item, let address):
      agents[i].core?.handle(.fetchFailed(item, from: address, "as it happens"), at: time, into: &effects)
    case .foundInStorage(let items): agents[i].core?.handle(.foundInStorage(items), at: time, into: &effects)
    case .providerReplied, .filesSaved: break
    case .closed(let id): lost(id, i, time, &effects)
    case .heard(let id, let message):
      noteHeard(id, by: .agent(i))
      handle(message, on: id, i, time, &effects)
    }
  }

  private mutating func handle(
    _ message: Message,
    on id: ConnectionID,
    _ i: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    if agents[i].directory == id, case .located(let result) = message {
      agents[i].directory = nil
      close(id, by: .agent(i))
      located(result, i, time, &effects)
    }
    let isCurrent = agents[i].rack == id
    let stated = connections[id.index].client.session
    let isMisled = stated != nil && plants(.obeysOldSession)
    guard let session = isMisled ? agents[i].rackSession : stated else { return }
    switch message {
    case .welcome(let generation):
      note(.agent(i), 33, "hears \(id) \(message.summary)")
      agents[i].life.attemptsToConnect = 0
      connections[id.index].generation = generation
      agents[i].core?.handle(.rackWelcomed(session, generation), at: time, into: &effects)
    case .nodeOrders(let commands):
      note(.agent(i), 34, "hears \(id) \(message.summary)")
      if isCurrent || plants(.obeysOldSession) {
        for launch in commands.launches.launches { agents[i].launchedOn[launch.attempt] = id }
      }
      agents[i].core?.handle(.rackOrdered(session, commands), at: time, into: &effects)
    case .beat(let hasMaster) where isCurrent:
      if !hasMaster, agents[i].directory == nil, chance.chance(0.3) { askDirectory(i) }
    default: break
    }
  }

  /// Connects to the rack scheduler that the master has named.
  ///
  /// Nothing happens if the agent is already connected to it, or knows a higher generation.
  private mutating func located(
    _ result: Result<NodeLocation, Refusal>,
    _ i: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    guard case .success(let location) = result, location.generation >= agents[i].location?.generation ?? .none
    else {
      if agents[i].rack == nil { retryLater(.agent(i)) }
      return
    }
    let isThere = agents[i].rack != nil && agents[i].location?.generation == location.generation
    agents[i].location = location
    agents[i].locatedAt = now
    agents[i].core?.handle(.placed(location.node), at: time, into: &effects)
    guard !isThere else { return }
    leaveRack(i, time, &effects)
    dialRack(i, at: location, time, &effects)
  }

  private mutating func dialRack(
    _ i: Int,
    at location: NodeLocation,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    guard let rack = Int(location.address) else { return }
    let id = dial(.nodeSession, from: .agent(i), to: .rack(rack))
    agents[i].rack = id
    agents[i].dialled = location.rack
    let session = agents[i].life.takeSession()
    agents[i].rackSession = session
    connections[id.index].client.session = session
    agents[i].core?.handle(.rackConnected(session), at: time, into: &effects)
  }

  private mutating func leaveRack(_ i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard let id = agents[i].rack, let session = agents[i].rackSession else { return }
    // Messages for the old rack leave before the connection is closed.
    for effect in effects { perform(effect, by: i) }
    effects.removeAll()
    close(id, by: .agent(i))
    agents[i].rack = nil
    agents[i].rackSession = nil
    agents[i].core?.handle(.rackDisconnected(session), at: time, into: &effects)
  }

  private mutating func lost(_ id: ConnectionID, _ i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    if agents[i].directory == id { agents[i].directory = nil }
    if agents[i].rack == id, let session = agents[i].rackSession {
      agents[i].rack = nil
      agents[i].rackSession = nil
      agents[i].core?.handle(.rackDisconnected(session), at: time, into: &effects)
    }
    if agents[i].rack == nil, agents[i].directory == nil { retryLater(.agent(i)) }
  }

  /// The longest time for which an answer of the directory is used.
  private static var dialMax: TimeSpan { .seconds(3) }

  /// Asks a master for the rack of the node, or uses a recent answer.
  private mutating func lookForRack(_ i: Int) {
    guard agents[i].life.isRetryDue else { return }
    agents[i].life.isRetryDue = false
    guard agents[i].rack == nil, agents[i].directory == nil else { return }
    if chance.chance(0.5), let location = agents[i].location, now - agents[i].locatedAt < Self.dialMax {
      var effects: [AgentEffect] = []
      dialRack(i, at: location, clock(of: .agent(i)), &effects)
      for effect in effects { perform(effect, by: i) }
    } else {
      askDirectory(i)
    }
  }

  private mutating func askDirectory(_ i: Int) {
    let id = dial(.directory, from: .agent(i), to: .master)
    agents[i].directory = id
    send(.locate(node: agents[i].name, rack: agents[i].label), on: id, from: .agent(i))
  }

  private mutating func tickAgent(_ i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard agents[i].life.isTickDue else { return }
    agents[i].life.isTickDue = false
    checkHealth(of: i, time, &effects)
    for process in agents[i].machine.running where process.isHungry {
      let nearlyAll = process.resources.memory / 100 * 95
      agents[i].core?.handle(.usesMemory(process.spawn.attempt, nearlyAll), at: time, into: &effects)
    }
    if let id = agents[i].directory, isSilent(id, for: .agent(i)) {
      close(id, by: .agent(i))
      agents[i].directory = nil
      if agents[i].rack == nil { retryLater(.agent(i)) }
    }
    guard let id = agents[i].rack else { return }
    send(.beat(hasMaster: false), on: id, from: .agent(i))
    guard isSilent(id, for: .agent(i)) else { return }
    note(.agent(i), 35, "gives up on \(id)")
    leaveRack(i, time, &effects)
    retryLater(.agent(i))
  }

  private mutating func perform(_ effect: AgentEffect, by i: Int) {
    switch effect {
    case .obey(let generation):
      see(.obeyed(agent: i, generation))
      if agents[i].machine.obeyed != .none { promises.tally[.movedOver] += 1 }
      agents[i].machine.obeyed = generation
    case .state(let session, let registration):
      see(.stated(agent: i, registration))
      sendToRack(session, .nodeRegistration(registration, to: agents[i].dialled), i)
    case .report(let session, let report):
      sendToRack(session, .nodeReport(report), i)
      if plants(.forgetsEarly) { forget(report.ends.map(\.attempt), on: i) }
    case .spawn(let spawns): for spawn in planted(spawns) { self.spawn(spawn, on: i) }
    case .tell(let messages): for message in messages { tell(message, on: i) }
    case .save(let attempt): post(.saved(attempt), to: .agent(i))
    case .resize(let attempt, let resources): resize(attempt, to: resources, on: i)
    case .handOver: handOver(on: i)
    case .sync(let sync): beginSync(sync, on: i)
    case .warn, .answer, .driver: break
    case .kill(let attempt, let reason, let grace): kill(attempt, reason, grace, on: i)
    case .forget(let attempts): forget(attempts, on: i)
    case .fetch(let item, let address): fetch(item, from: address, to: i)
    case .findObjects: preconditionFailure("simulated jobs have no inputs in S3")
    case .searchStorage(let names): searchStorage(for: names, by: i)
    case .dropData(let names): for name in names { agents[i].machine.data[name] = nil }
    case .disconnect(let session, let why):
      guard session == agents[i].rackSession, let id = agents[i].rack else { return }
      note(.agent(i), 36, "leaves \(id): \(why)")
      promises.tally[.leftOlder] += 1
      agents[i].rack = nil
      agents[i].rackSession = nil
      close(id, by: .agent(i))
      retryLater(.agent(i))
    }
  }

  private mutating func sendToRack(_ session: SessionNumber, _ message: Message, _ i: Int) {
    guard session == agents[i].rackSession, let id = agents[i].rack else { return }
    send(message, on: id, from: .agent(i))
  }
}
