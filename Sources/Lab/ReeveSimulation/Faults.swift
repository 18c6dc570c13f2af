import ReeveCore
import ReeveModel

extension World {
  /// Causes a fault. If it has no target, it doesn't count.
  mutating func strike(_ fault: Fault) {
    let wasInjected: Bool =
      switch fault {
      case .cut: cutRandomConnection()
      case .partition: part()
      case .longSilence: silence(random.below(agents.count))
      case .rackCutOff: cutOffRack()
      case .masterDeath: crashProcess(.master)
      case .masterDeathInSync: planMasterDeath(inSnapshot: false)
      case .masterDeathInSnapshot: planMasterDeath(inSnapshot: true)
      case .rackDeath: crashProcess(.rack(random.below(rackNames)))
      case .rackSuccession: succeed(random.below(rackNames))
      case .agentDeath: crashProcess(.agent(random.below(agents.count)))
      case .frameworkDeath: crashFramework()
      case .termination: terminate()
      case .slowAdmission: admitSlowly()
      case .supervisorDeath: endAll(on: random.below(agents.count), as: .exitUnknown)
      case .nodeShutdown: shutDown(random.below(agents.count))
      case .nodeDeath: crashNode(random.below(agents.count), wiped: false)
      case .nodeWiped: crashNode(random.below(agents.count), wiped: true)
      case .illness: makeUnhealthy(random.below(agents.count))
      case .blackHole: makeBlackHole(random.below(agents.count))
      case .blackout: blackOut()
      case .stop: stop()
      case .slowDisk: slowDisk()
      case .clockJump: jumpClock()
      }
    if wasInjected { invariants.tally[fault] += 1 }
  }

  /// Kills a process at once, or while it performs the effects of a later turn.
  private mutating func crashProcess(_ process: ProcessID) -> Bool {
    guard self[process].isUp else { return false }
    if random.chance(0.5) { kill(process) } else { self[process].isDoomed = true }
    return true
  }

  private mutating func terminate() -> Bool {
    let roles = [ProcessID.master, .rack(random.below(rackNames)), .agent(random.below(agents.count))]
    let process = random.pick(roles)
    guard self[process].isUp else { return false }
    addTrace(process, 68, "gets SIGTERM")
    for id in self[process].connections { close(id, by: process) }
    kill(process)
    return true
  }

  private mutating func admitSlowly() -> Bool {
    let rack = ProcessID.rack(random.below(rackNames))
    let server = random.pick([.master, rack])
    guard self[server].isUp, self[server].admission.slowUntil <= now else { return false }
    let pace = random.skewedSpan(.milliseconds(50), .seconds(2))
    let end = min(faults.healsAt, now + random.span(.seconds(2), .seconds(25)))
    addTrace(server, 69, "admits a connection every \(pace) for \(end - now)")
    self[server].admission = AdmissionQueue(pace: pace, slowUntil: end)
    for id in self[server].connections where connections[id.index].server.process == server {
      cut(id, silently: false)
    }
    return true
  }

  private mutating func crashFramework() -> Bool {
    guard !frameworks.isEmpty else { return false }
    return crashProcess(.framework(random.below(frameworks.count)))
  }

  private mutating func crashNode(_ agentIndex: Int, wiped: Bool) -> Bool {
    stopNode(agentIndex, wiped: wiped)
    scheduleRestart(.agent(agentIndex), within: .seconds(25))
    return true
  }

  /// Ends the tasks of a node, and then its agent. The agent comes back later.
  private mutating func shutDown(_ agentIndex: Int) -> Bool {
    guard endAll(on: agentIndex, as: .nodeLost) else { return false }
    if agents[agentIndex].lifecycle.isUp { kill(.agent(agentIndex)) }
    return true
  }

  private mutating func silence(_ agentIndex: Int) -> Bool {
    let length = random.span(.seconds(12), .seconds(45))
    for peer in [.master] + racks.indices.map({ ProcessID.rack($0) }) {
      part(.agent(agentIndex), peer, for: length)
    }
    return true
  }

  private mutating func blackOut() -> Bool {
    let takesMachines = random.chance(0.4)
    addTrace(.master, 66, "everything dies\(takesMachines ? ", machines too" : "")")
    for process in everybody {
      if takesMachines, case .agent(let i) = process {
        _ = crashNode(i, wiped: false)
      } else if self[process].isUp {
        kill(process)
      }
    }
    return true
  }

  private mutating func slowDisk() -> Bool {
    master.syncMax = random.span(.milliseconds(20), .seconds(1))
    return true
  }

  /// Moves the wall clock of a process forwards or backwards. Boot clocks don't jump.
  private mutating func jumpClock() -> Bool {
    let process = random.pick(everybody.filter { if case .client = $0 { false } else { true } })
    let jump = random.skewedSpan(.milliseconds(1), .seconds(3_600))
    let sign: Int64 = random.chance(0.5) ? 1 : -1
    self[process].wallSkew.microseconds += sign * jump.microseconds
    addTrace(process, 67, "its wall clock jumps by \(sign * jump.microseconds) us")
    return true
  }

  private mutating func planMasterDeath(inSnapshot: Bool) -> Bool {
    guard master.lifecycle.isUp else { return false }
    master.diesInSync = true
    master.diesInSnapshot = inSnapshot
    return true
  }

  private mutating func kill(_ process: ProcessID) {
    switch process {
    case .master: stopMaster()
    case .rack(let i): stopRack(i)
    case .agent(let i): stopAgent(i)
    case .framework(let i): stopFramework(i)
    case .client: return
    }
    scheduleRestart(process, within: .seconds(12))
  }

  /// Kills a doomed process before its next effect, with some probability.
  /// - Returns: whether the process has died.
  mutating func diesBeforeEffect(_ process: ProcessID) -> Bool {
    guard self[process].isDoomed, random.chance(0.3) else { return false }
    addTrace(process, 64, "dies in the midst of it")
    kill(process)
    return true
  }

  /// Kills a doomed master while it writes a group of entries.
  mutating func mayDieInSync(until end: Instant) {
    guard master.diesInSync else { return }
    master.diesInSync = false
    if master.diesInSnapshot { takeSnapshot() }
    master.diesInSnapshot = false
    queue.schedule(.death(.master, life: master.lifecycle.number), at: now + random.span(.zero, end - now))
  }

  mutating func die(_ process: ProcessID) { kill(process) }

  private mutating func succeed(_ rackIndex: Int, lasting shortest: TimeSpan = .milliseconds(100)) -> Bool {
    let second = ProcessID.rack(rackIndex + rackNames)
    guard racks[rackIndex].lifecycle.isUp, !self[second].isUp else { return false }
    addTrace(second, 65, "begins beside rack-\(rackIndex)")
    restart(second)
    let time = now + random.skewedSpan(shortest, shortest + .seconds(20))
    queue.schedule(.death(second, life: self[second].number), at: time)
    restartAgents(of: rackIndex, until: time)
    guard random.chance(0.5) else { return true }
    let earlierTime = now + random.span(.zero, time - now)
    queue.schedule(.death(.rack(rackIndex), life: racks[rackIndex].lifecycle.number), at: earlierTime)
    return true
  }

  /// Kills some agents of a rack that has two schedulers. They may come back with the other one.
  private mutating func restartAgents(of rackIndex: Int, until end: Instant) {
    let rackAgents = agents.indices.filter {
      agents[$0].label == nil || agents[$0].label == racks[rackIndex].name
    }
    for _ in 0..<(rackAgents.isEmpty ? 0 : random.below(5)) {
      let agent = ProcessID.agent(random.pick(rackAgents))
      queue.schedule(.death(agent, life: self[agent].number), at: now + random.span(.zero, end - now))
    }
  }

  /// Restarts a process later. The second process of a rack comes back only if the fault occurs again.
  private mutating func scheduleRestart(_ process: ProcessID, within delayMax: TimeSpan) {
    if case .rack(let i) = process, isSecond(i) { return }
    queue.schedule(.restart(process), at: now + random.skewedSpan(.milliseconds(20), delayMax))
  }

  private mutating func cutRandomConnection() -> Bool {
    let openConnections = connections.indices.filter {
      connections[$0].client.isOpen && connections[$0].server.isOpen
    }
    guard !openConnections.isEmpty else { return false }
    cut(ConnectionID(index: random.pick(openConnections)), silently: random.chance(0.3))
    return true
  }

  private mutating func cutOffRack() -> Bool {
    let i = random.below(rackNames)
    let length = random.span(.seconds(1), .seconds(25))
    part(.rack(i), .master, for: length)
    if random.chance(0.7) { _ = succeed(i, lasting: length) }
    return true
  }

  /// Disconnects two random processes for a while.
  private mutating func part() -> Bool {
    let rack = ProcessID.rack(random.below(rackNames))
    let agent = ProcessID.agent(random.below(agents.count))
    let (a, b) = random.pick([(rack, ProcessID.master), (agent, rack), (agent, .master)])
    let length = random.span(.milliseconds(500), .seconds(15))
    part(a, b, for: length)
    // A firewall in front of a rack scheduler stops all nodes. Only an adopted rack can move then.
    if let i = racks.firstIndex(where: { !$0.adoptedRackName.isEmpty }) {
      for node in agents.indices { part(.agent(node), .rack(i), for: length + .seconds(5)) }
    }
    return true
  }

  private mutating func part(_ a: ProcessID, _ b: ProcessID, for length: TimeSpan) {
    let until = now + length
    addTrace(a, 60, "cannot reach \(b) for \(until - now)")
    partitions.removeAll { $0.until <= now }
    partitions.append(Partition(a: a, b: b, until: until))
    for i in connections.indices {
      let ends = [connections[i].client, connections[i].server]
      guard ends.contains(where: \.isOpen), Set(ends.map(\.process)) == [a, b] else { continue }
      cut(ConnectionID(index: i), silently: random.chance(0.7))
    }
  }

  private mutating func stop() -> Bool {
    let process =
      random.chance(0.4)
      ? ProcessID.rack(random.below(rackNames))
      : random.pick(everybody.filter { if case .client = $0 { false } else { true } })
    guard self[process].isUp, self[process].stoppedUntil == nil else { return false }
    let until =
      now
      + (random.chance(0.4)
        ? random.span(.seconds(8), .seconds(25)) : random.skewedSpan(.milliseconds(50), .seconds(20)))
    addTrace(process, 61, "is stopped for \(until - now)")
    self[process].stoppedUntil = until
    self[process].stops.append(Lifecycle.Stop(begin: now, end: until))
    queue.schedule(.resumeProcess(process, life: self[process].number), at: until)
    return true
  }

  mutating func resumeProcess(_ process: ProcessID) {
    guard self[process].stoppedUntil != nil else { return }
    addTrace(process, 62, "goes on")
    self[process].stoppedUntil = nil
    if let last = self[process].stops.indices.last { self[process].stops[last].end = now }
    if process == .master { releaseDurable() }
    wantTurn(process)
  }

  /// Ends all faults.
  mutating func heal() {
    addTrace(.master, 63, "all is well from now on")
    faults.isHealed = true
    faults.slowMessageShare = 0
    partitions.removeAll()
    master.syncMax = .milliseconds(8)
    master.diesInSync = false
    master.diesInSnapshot = false
    for i in agents.indices {
      agents[i].machine.unhealthyUntil = nil
      agents[i].machine.failsUntil = nil
    }
    for process in everybody {
      passWindows(on: process)
      self[process].isDoomed = false
      if case .rack(let i) = process, isSecond(i) {
        if self[process].isUp { kill(process) }
      } else if self[process].isUp {
        resumeProcess(process)
      } else {
        queue.schedule(.restart(process), at: now + random.span(.milliseconds(1), .seconds(1)))
      }
    }
    faults.deadline = now + .seconds(180) + workLeft
    if options.hasPools { healPools() }
  }

  /// The longest time that all tasks together could run, one after the other and three times each.
  private var workLeft: TimeSpan {
    var sum: Int64 = 0
    for case .submit(let spec) in clients.flatMap(\.plannedRequests).map(\.request) {
      let layout = TaskLayout(of: spec)
      for i in 0..<spec.count {
        let entry = layout.entry(at: i)
        let template = spec.templates[Int(spec.taskTemplates[entry])]
        let tries = 1 + Int64(template.retry.limit) + Int64(template.memorySteps.count)
        // A task waits for lost inputs before it reports them.
        if !template.inputs.isEmpty { sum += AgentSettings().dataWait.microseconds / 1_000 }
        sum += tries * min(40_000, Behaviour(arguments: spec.arguments[entry]).milliseconds)
      }
    }
    return .milliseconds(3 * sum)
  }

  /// Whether all clients have their answers, and no task or result is left on any machine.
  var isAllOver: Bool {
    master.lifecycle.isUp && master.disk.isIdle && invariants.ledger.unfinishedCount == 0
      && clients.allSatisfy(\.isDone) && frameworks.allSatisfy(\.isDone)
      && agents.allSatisfy { $0.machine.running.isEmpty && $0.machine.ends.isEmpty }
      && agents.allSatisfy { $0.machine.hooks.unfinished.isEmpty } && arePoolsEmpty
  }

  mutating func findLiveness() {
    var unfinished: [String] = []
    for client in clients {
      unfinished += client.plannedRequests.filter { !$0.isDone }.map { "unanswered: \($0.request.summary)" }
    }
    unfinished += frameworks.filter { !$0.isDone }.map { "framework \($0.info.id) with \($0.tasks)" }
    unfinished += invariants.ledger.unfinished + poolLeftovers
    for agent in agents {
      unfinished += agent.machine.running.map {
        "\(agent.name) runs \($0.spawn.attempt) of task \($0.spawn.task)"
      }
      unfinished += agent.machine.hooks.unfinished.keys.sorted().map { "\($0) lacks its epilog" }
      unfinished += agent.machine.ends.map {
        "\(agent.name) keeps the end of \($0.attempt) of task \($0.task)"
      }
    }
    reportViolation("everything accepted ends", unfinished.prefix(20).joined(separator: "; "))
  }
}
