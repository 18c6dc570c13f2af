import ReeveCore
import ReeveModel

// The runtime of an agent, and the supervisor that survives it.
extension World {
  mutating func startAgent(_ agentIndex: Int) {
    begin(.agent(agentIndex))
    if agents[agentIndex].machine.incarnation == 0 {
      agents[agentIndex].machine.incarnation = random.next() | 1
    }
    agents[agentIndex].machine.starts += 1
    let machine = agents[agentIndex].machine
    if agents[agentIndex].turns, machine.starts > 1 { invariants.tally[.turned] += 1 }
    agents[agentIndex].launchedOn.removeAll()
    agents[agentIndex].rack = nil
    agents[agentIndex].rackSession = nil
    agents[agentIndex].directory = nil
    var settings = AgentSettings(
      needsInputs: !isPlanted(.startsWithoutInputs),
      searchesStorage: options.hasStorage,
      cacheBytes: Self.cacheBytes
    )
    settings.searchesDataSets = options.hasDataSet
    agents[agentIndex].core = AgentCore(
      name: agents[agentIndex].name,
      address: agents[agentIndex].name,
      incarnation: machine.incarnation,
      start: machine.starts,
      total: plantedTotal(of: agentIndex),
      attributes: agents[agentIndex].attributes,
      units: agents[agentIndex].units,
      obeyed: isPlanted(.forgetsGeneration) ? .none : machine.obeyed,
      windows: machine.windows,
      running: machine.running.map(recovered),
      ends: options.hasPowerCuts || options.hasHooks ? [] : machine.ends,
      data: machine.data.values.sorted { $0.item.name < $1.item.name },
      settings: settings,
      at: clock(of: .agent(agentIndex))
    )
    noteRestart(of: agentIndex)
    if options.hasHooks { recoverHooks(of: agentIndex) }
    if options.hasPowerCuts { recoverWrites(of: agentIndex) }
    if options.hasPowerCuts || options.hasHooks { recoverEnds(of: agentIndex) }
    agents[agentIndex].failedChecks = 0
    // A node gets no tasks before its first health check.
    var effects: [AgentEffect] = []
    checkHealth(of: agentIndex, clock(of: .agent(agentIndex)), &effects)
    addTrace(
      .agent(agentIndex),
      30,
      "begins, with \(machine.running.count) running and \(machine.ends.count) ends"
    )
  }

  /// Gives a new agent the results that the supervisor has kept.
  private mutating func recoverEnds(of agentIndex: Int) {
    let machine = agents[agentIndex].machine
    let time = clock(of: .agent(agentIndex))
    let doubted = machine.writes.record?.doubtedResults ?? []
    var effects: [AgentEffect] = []
    for var end in machine.ends {
      if end.reason == .none, doubted.contains(end.attempt) { end.override(by: .exitUnknown) }
      agents[agentIndex].core?.handle(.ended(end), at: time, into: &effects)
    }
  }

  private func recovered(_ process: SimulatedMachine.Process) -> RecoveredAttempt {
    RecoveredAttempt(
      start: TaskStart(
        attempt: process.spawn.attempt,
        task: process.spawn.task,
        node: NodeNumber(0),
        started: process.started
      ),
      memberRank: process.spawn.member?.rank,
      resources: process.resources,
      memoryMax: process.spawn.template.memoryMax,
      units: isPlanted(.forgetsUnits) ? [] : process.spawn.units,
      isExclusive: process.spawn.template.placement.isExclusive,
      antiAffinity: process.spawn.template.placement.antiAffinity,
      timeLimit: process.spawn.template.timeLimit,
      grace: process.spawn.template.grace,
      warning: process.spawn.template.warning,
      checkpoint: process.spawn.shared.checkpoint,
      kill: process.kill
    )
  }

  /// Kills the agent. Its supervisor and the tasks continue.
  mutating func stopAgent(_ agentIndex: Int) {
    addTrace(.agent(agentIndex), 31, "its agent dies")
    end(.agent(agentIndex), silently: false)
    agents[agentIndex].core = nil
    invariants.tally[.agentDied] += 1
  }

  /// Kills the machine with all its tasks. Its disk survives, unless it is wiped.
  mutating func stopNode(_ agentIndex: Int, wiped: Bool) {
    addTrace(.agent(agentIndex), 32, "its machine dies\(wiped ? ", and its disk with it" : "")")
    if agents[agentIndex].lifecycle.isUp { end(.agent(agentIndex), silently: true) }
    agents[agentIndex].core = nil
    if !options.hasPowerCuts, !wiped { keepSingleStarts(on: agentIndex) }
    for process in agents[agentIndex].machine.running { disconnect(process, inOrder: false) }
    agents[agentIndex].machine.running.removeAll()
    agents[agentIndex].location = nil
    // The boot clock of a machine restarts with it.
    let boot = now + random.span(.zero, .seconds(30))
    agents[agentIndex].lifecycle.bootOffset = TimeSpan(microseconds: -boot.microseconds)
    if options.hasPowerCuts { cutPower(of: agentIndex) }
    // With a reused serial number, an old event would end a new member without a cause.
    let serial = options.hasGangs ? agents[agentIndex].machine.nextSerial : 0
    if wiped { agents[agentIndex].machine = SimulatedMachine(nextSerial: serial) }
    observe(.nodeDied(agent: agentIndex, wiped: wiped))
    invariants.tally[.machineDied] += 1
  }

  mutating func agentTurn(_ agentIndex: Int) {
    var effects: [AgentEffect] = []
    let time = clock(of: .agent(agentIndex))
    let inbox = agents[agentIndex].lifecycle.inbox
    agents[agentIndex].lifecycle.inbox.removeAll()
    notifyInterruption(to: agentIndex, time, &effects)
    for item in inbox { handle(item, agentIndex, time, &effects) }
    locateRack(agentIndex)
    tickAgent(agentIndex, time, &effects)
    agents[agentIndex].core?.decide(at: time, into: &effects)
    if inPlace(&agents[agentIndex].core, { $0?.hasWaiting ?? false }) { invariants.tally[.waited] += 1 }
    for effect in effects {
      if diesBeforeEffect(.agent(agentIndex)) { return }
      perform(effect, by: agentIndex)
    }
    agents[agentIndex].machine.unnoticedLosses = []
    if options.checksEachStep {
      for violation in agents[agentIndex].core?.violations() ?? [] {
        reportViolation("the agent's books balance", "node \(agentIndex): \(violation)")
      }
    }
    wake(.agent(agentIndex), at: inPlace(&agents[agentIndex].core) { $0?.nextDeadline })
  }

  private mutating func handle(
    _ item: Inbound,
    _ agentIndex: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    switch item {
    case .born(let attempt, let wall):
      agents[agentIndex].core?.handle(.started(attempt, wall), at: time, into: &effects)
    case .ended(let end): agents[agentIndex].core?.handle(.ended(end), at: time, into: &effects)
    case .synced(let record): agents[agentIndex].core?.handle(.synced(record), at: time, into: &effects)
    case .saved(let attempt):
      agents[agentIndex].core?.handle(.checkpointMade(attempt), at: time, into: &effects)
    case .dataLost(let names): agents[agentIndex].core?.handle(.dataLost(names), at: time, into: &effects)
    case .stored(let data): agents[agentIndex].core?.handle(.stored(data), at: time, into: &effects)
    case .fetched(let item): agents[agentIndex].core?.handle(.fetched(item), at: time, into: &effects)
    case .fetchFailed(let item, let address):
      agents[agentIndex].core?.handle(
        .fetchFailed(item, from: address, "as it happens"),
        at: time,
        into: &effects
      )
    case .foundInStorage(let items):
      agents[agentIndex].core?.handle(.foundInStorage(items), at: time, into: &effects)
    case .agentEvent(let event): agents[agentIndex].core?.handle(event, at: time, into: &effects)
    case .providerReplied, .filesSaved, .masterEvent: break
    case .closed(let id): lost(id, agentIndex, time, &effects)
    case .heard(let id, let message):
      noteHeard(id, by: .agent(agentIndex))
      handle(message, on: id, agentIndex, time, &effects)
    }
  }

  private mutating func handle(
    _ message: Message,
    on id: ConnectionID,
    _ agentIndex: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    if agents[agentIndex].directory == id, case .located(let result) = message {
      agents[agentIndex].directory = nil
      close(id, by: .agent(agentIndex))
      located(result, agentIndex, time, &effects)
    }
    let isCurrent = agents[agentIndex].rack == id
    let registeredSession = connections[id.index].client.session
    let isMisled = registeredSession != nil && isPlanted(.obeysOldSession)
    guard let session = isMisled ? agents[agentIndex].rackSession : registeredSession else { return }
    switch message {
    case .welcome(let generation):
      addTrace(.agent(agentIndex), 33, "hears \(id) \(message.summary)")
      agents[agentIndex].lifecycle.attemptsToConnect = 0
      connections[id.index].generation = generation
      agents[agentIndex].core?.handle(.rackWelcomed(session, generation), at: time, into: &effects)
    case .nodeOrders(var commands):
      addTrace(.agent(agentIndex), 34, "hears \(id) \(message.summary)")
      if isCurrent || isPlanted(.obeysOldSession) {
        for launch in commands.launches.launches { agents[agentIndex].launchedOn[launch.attempt] = id }
      }
      if isCurrent, let windows = commands.windows { noteArrival(of: windows, at: agentIndex) }
      if isPlanted(.dropsWindows) { commands.windows = nil }
      agents[agentIndex].core?.handle(.rackOrdered(session, commands), at: time, into: &effects)
    case .beat(let hasMaster) where isCurrent:
      if !hasMaster, agents[agentIndex].directory == nil, random.chance(0.3) { askDirectory(agentIndex) }
    default: break
    }
  }

  /// Connects to the rack scheduler that the master has named.
  ///
  /// Nothing happens if the agent is already connected to it, or knows a higher generation.
  private mutating func located(
    _ result: Result<NodeLocation, Refusal>,
    _ agentIndex: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    guard case .success(let location) = result,
      location.generation >= agents[agentIndex].location?.generation ?? .none
    else {
      if agents[agentIndex].rack == nil { retryLater(.agent(agentIndex)) }
      return
    }
    let isThere =
      agents[agentIndex].rack != nil && agents[agentIndex].location?.generation == location.generation
    if let former = agents[agentIndex].location, former.rack == location.rack,
      !reaches(former.address, from: agentIndex), former.alternatives.contains(location.address)
    {
      invariants.tally[.leftUnreachableScheduler] += 1
    }
    agents[agentIndex].location = location
    agents[agentIndex].locatedAt = now
    agents[agentIndex].core?.handle(.placed(location.node), at: time, into: &effects)
    guard !isThere else { return }
    leaveRack(agentIndex, time, &effects)
    dialRack(agentIndex, at: location, time, &effects)
  }

  private mutating func dialRack(
    _ agentIndex: Int,
    at location: NodeLocation,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    guard let rack = Int(location.address) else { return }
    let id = dial(.nodeSession, from: .agent(agentIndex), to: .rack(rack))
    agents[agentIndex].rack = id
    agents[agentIndex].dialled = location.rack
    let session = agents[agentIndex].lifecycle.takeSession()
    agents[agentIndex].rackSession = session
    connections[id.index].client.session = session
    agents[agentIndex].core?.handle(.rackConnected(session), at: time, into: &effects)
  }

  private mutating func leaveRack(_ agentIndex: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard let id = agents[agentIndex].rack, let session = agents[agentIndex].rackSession else { return }
    // Messages for the old rack leave before the connection is closed.
    for effect in effects { perform(effect, by: agentIndex) }
    effects.removeAll()
    close(id, by: .agent(agentIndex))
    agents[agentIndex].rack = nil
    agents[agentIndex].rackSession = nil
    agents[agentIndex].core?.handle(.rackDisconnected(session), at: time, into: &effects)
  }

  private mutating func lost(
    _ id: ConnectionID,
    _ agentIndex: Int,
    _ time: Now,
    _ effects: inout [AgentEffect]
  ) {
    if agents[agentIndex].directory == id { agents[agentIndex].directory = nil }
    if agents[agentIndex].rack == id, let session = agents[agentIndex].rackSession {
      agents[agentIndex].rack = nil
      agents[agentIndex].rackSession = nil
      agents[agentIndex].core?.handle(.rackDisconnected(session), at: time, into: &effects)
    }
    if agents[agentIndex].rack == nil, agents[agentIndex].directory == nil { retryLater(.agent(agentIndex)) }
  }

  /// The longest time for which an answer of the directory is used.
  private static var dialMax: TimeSpan { .seconds(3) }

  /// Asks a master for the rack of the node, or uses a recent answer.
  private mutating func locateRack(_ agentIndex: Int) {
    guard agents[agentIndex].lifecycle.isRetryDue else { return }
    agents[agentIndex].lifecycle.isRetryDue = false
    guard agents[agentIndex].rack == nil, agents[agentIndex].directory == nil else { return }
    if random.chance(0.5), let location = agents[agentIndex].location,
      now - agents[agentIndex].locatedAt < Self.dialMax
    {
      var effects: [AgentEffect] = []
      dialRack(agentIndex, at: location, clock(of: .agent(agentIndex)), &effects)
      for effect in effects { perform(effect, by: agentIndex) }
    } else {
      askDirectory(agentIndex)
    }
  }

  private mutating func askDirectory(_ agentIndex: Int) {
    let id = dial(.directory, from: .agent(agentIndex), to: .master)
    agents[agentIndex].directory = id
    if let location = agents[agentIndex].location, !reaches(location.address, from: agentIndex),
      let reached = location.alternatives.first(where: { reaches($0, from: agentIndex) })
    {
      let name = agents[agentIndex].name
      send(
        .rackUnreachable(node: name, at: location.address, reached: reached),
        on: id,
        from: .agent(agentIndex)
      )
    }
    send(
      .locate(node: agents[agentIndex].name, rack: agents[agentIndex].label),
      on: id,
      from: .agent(agentIndex)
    )
  }

  private func reaches(_ address: String, from agentIndex: Int) -> Bool {
    Int(address).map { !isPartitioned(.agent(agentIndex), .rack($0)) } ?? false
  }

  private mutating func tickAgent(_ agentIndex: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    guard agents[agentIndex].lifecycle.isTickDue else { return }
    agents[agentIndex].lifecycle.isTickDue = false
    checkHealth(of: agentIndex, time, &effects)
    if options.hasWindows { checkWindows(of: agentIndex) }
    scanDataSet(on: agentIndex)
    if options.hasHooks { resumeAfterHookFailure(agentIndex) }
    if options.resizesAttempts { requestResize(on: agentIndex) }
    for process in agents[agentIndex].machine.running where process.mayGrowMemory {
      let nearlyAll = process.resources.memory / 100 * 95
      agents[agentIndex].core?.handle(.usesMemory(process.spawn.attempt, nearlyAll), at: time, into: &effects)
    }
    if let id = agents[agentIndex].directory, connections[id.index].isSilent(for: .agent(agentIndex), at: now)
    {
      close(id, by: .agent(agentIndex))
      agents[agentIndex].directory = nil
      if agents[agentIndex].rack == nil { retryLater(.agent(agentIndex)) }
    }
    guard let id = agents[agentIndex].rack else { return }
    send(.beat(hasMaster: false), on: id, from: .agent(agentIndex))
    guard connections[id.index].isSilent(for: .agent(agentIndex), at: now) else { return }
    addTrace(.agent(agentIndex), 35, "gives up on \(id)")
    leaveRack(agentIndex, time, &effects)
    retryLater(.agent(agentIndex))
  }

  private mutating func perform(_ effect: AgentEffect, by agentIndex: Int) {
    switch effect {
    case .obey(let generation):
      observe(.obeyed(agent: agentIndex, generation))
      if agents[agentIndex].machine.obeyed != .none { invariants.tally[.movedOver] += 1 }
      agents[agentIndex].machine.obeyed = generation
    case .storeWindows(let windows): agents[agentIndex].machine.windows = windows
    case .state(let session, let registration):
      observe(.stated(agent: agentIndex, registration))
      sendToRack(session, .nodeRegistration(registration, to: agents[agentIndex].dialled), agentIndex)
    case .report(let session, let report):
      sendToRack(session, .nodeReport(report), agentIndex)
      if isPlanted(.forgetsEarly) { forget(report.ends.map(\.attempt), on: agentIndex) }
    case .spawn(let spawns): for spawn in planted(spawns) { self.spawn(spawn, on: agentIndex) }
    case .notify(let messages): for message in messages { notify(message, on: agentIndex) }
    case .save(let attempt): post(.saved(attempt), to: .agent(agentIndex))
    case .resize(let attempt, let resources, _): resize(attempt, to: resources, on: agentIndex)
    case .handOver: handOver(on: agentIndex)
    case .sync(let sync): beginSync(sync, on: agentIndex)
    case .answer(let ticket, .failure): reportSize(of: AttemptID(ticket), on: agentIndex)
    case .warn, .signal, .answer, .driver, .stopFetch: break
    case .hook(let hook): runHook(hook, on: agentIndex)
    case .kill(let attempt, let reason, let grace): kill(attempt, reason, grace, on: agentIndex)
    case .forget(let attempts): forget(attempts, on: agentIndex)
    case .fetch(let item, let address, _): fetch(item, from: address, to: agentIndex)
    case .findObjects: preconditionFailure("simulated tasks have no inputs in S3")
    case .findShared(let spawn, let names): findShared(names, for: spawn, on: agentIndex)
    case .searchStorage(let names): searchStorage(for: names, by: agentIndex)
    case .dropData(let names): for name in names { agents[agentIndex].machine.data[name] = nil }
    case .disconnect(let session, let cause):
      guard session == agents[agentIndex].rackSession, let id = agents[agentIndex].rack else { return }
      addTrace(.agent(agentIndex), 36, "leaves \(id): \(cause)")
      invariants.tally[.leftOlder] += 1
      agents[agentIndex].rack = nil
      agents[agentIndex].rackSession = nil
      close(id, by: .agent(agentIndex))
      retryLater(.agent(agentIndex))
    }
  }

  private mutating func sendToRack(_ session: SessionNumber, _ message: Message, _ agentIndex: Int) {
    guard session == agents[agentIndex].rackSession, let id = agents[agentIndex].rack else { return }
    send(message, on: id, from: .agent(agentIndex))
  }
}
