package import ReeveModel

/// Gives a `VirtualLoop` its run times, and sees each effect before the loop performs it.
package protocol VirtualHost: AnyObject {
  /// - Returns: the run time. `nil`: the attempt runs until it is killed.
  func attemptStarted(_ spawn: AgentEffect.Spawn, on node: Int) -> TimeSpan?
  func attemptEnded(_ end: TaskEnd)
  func perform(_ effect: AgentEffect, on node: Int)
  func perform(_ effect: RackEffect)
  func perform(_ effect: MasterEffect)
}

/// Runs the cores of a master, its racks and their agents in virtual time, without faults.
///
/// At each instant, tasks end first. Then agents, racks and the master take turns, and a level waits until
/// the levels below it are quiet. Without a link delay, the master therefore sees the ends and the
/// submissions of an instant in one turn.
///
/// The timeouts that detect silence and suspension are infinite, so that idle time needs no heartbeats or ticks.
package final class VirtualLoop {
  package private(set) var time: Now
  /// The time of a message between the master and a rack. Other messages take no time.
  package var linkDelay = TimeSpan.zero
  package var clock: (() -> Duration)?
  /// The time that the master's turns took by `clock`.
  package var masterTime = Duration.zero
  /// Gets the time and the effects of each of these turns.
  package var onMasterTurn: ((Duration, [MasterEffect]) -> Void)?

  var masters: CoreGroup<MasterCore>
  private var rackSchedulers: CoreGroup<RackCore>
  private var agents = CoreGroup<AgentCore>([])
  private var nodes: [(number: NodeNumber, rack: Int)] = []
  private var plannedEnds = EventQueue<AttemptID>()
  private var running: [AttemptID: (task: TaskNumber, node: Int, started: WallTime)] = [:]

  package init(_ master: MasterCore, racks: Int, settings: RackSettings = RackSettings(), at time: Now) {
    var settings = settings
    settings.nodeSuspectAfter = .never
    settings.lateTurn = .never
    // The slices of a planning pass share an instant, so that their starts do.
    masters = CoreGroup([master], turnTime: .zero)
    rackSchedulers = CoreGroup(Array(repeating: RackCore(settings), count: racks))
    self.time = time
  }

  package var master: MasterCore { _read { yield masters.cores[0] } }
  package var racks: [RackCore] { rackSchedulers.cores }
  package var hasPlannedEnds: Bool { !plannedEnds.isEmpty }

  package var nextTime: Instant? {
    [plannedEnds.nextTime, agents.nextTime, rackSchedulers.nextTime, masters.nextTime].lazy.compactMap { $0 }
      .min()
  }

  /// - Returns: the index of the node.
  @discardableResult package func add(_ agent: AgentCore, as number: NodeNumber, toRack rack: Int) -> Int {
    agents.append(agent)
    nodes.append((number, rack))
    return nodes.count - 1
  }

  /// Lets an agent register with its rack.
  package func connect(node: Int) {
    send(.placed(nodes[node].number), toNode: node)
    send(.rackConnected(SessionNumber(peer: node)), toNode: node)
  }

  /// Adds a process that succeeds after `span`. `nil`: it runs until it is killed.
  func run(_ attempt: AttemptID, of task: TaskNumber, on node: Int, since: WallTime, for span: TimeSpan?) {
    running[attempt] = (task, node, since)
    if let span { plannedEnds.schedule(attempt, at: time.boot + span) }
  }

  package func sendToMaster(_ event: MasterEvent, after delay: TimeSpan = .zero) {
    masters.send(event, to: 0, at: time.boot + delay)
  }

  package func send(_ event: AgentEvent, toNode node: Int, after delay: TimeSpan = .zero) {
    agents.send(event, to: node, at: time.boot + delay)
  }

  package func advance(to instant: Instant) {
    let span = instant - time.boot
    time.boot = instant
    time.wall.microseconds += span.microseconds
    time.machineWall.microseconds += span.microseconds
  }

  /// Ends the attempts that are due, and gives turns to the lowest level that has events.
  /// - Returns: `false` if the instant is complete.
  package func runTurns(for host: some VirtualHost) -> Bool {
    while let dueAt = plannedEnds.nextTime, dueAt <= time.boot,
      let attempt = plannedEnds.popFirst()?.happening
    {
      end(attempt, reason: .none, host)
    }
    return runAgents(for: host) || runRacks(for: host) || runMaster(for: host)
  }

  func runAgents(for host: some VirtualHost) -> Bool {
    let dueAgents = agents.deliverEvents(at: time.boot)
    for node in dueAgents {
      for effect in agents.runTurn(of: node, at: time) { perform(effect, on: node, host) }
    }
    return !dueAgents.isEmpty
  }

  func runRacks(for host: some VirtualHost) -> Bool {
    let dueRacks = rackSchedulers.deliverEvents(at: time.boot)
    for rack in dueRacks {
      for effect in rackSchedulers.runTurn(of: rack, at: time) { perform(effect, host) }
    }
    return !dueRacks.isEmpty
  }

  private func runMaster(for host: some VirtualHost) -> Bool {
    guard !masters.deliverEvents(at: time.boot).isEmpty else { return false }
    runMasterTurn(for: host)
    return true
  }

  @discardableResult func runMasterTurn(for host: some VirtualHost) -> [MasterEffect] {
    let begin = clock?()
    let effects = masters.runTurn(of: 0, at: time)
    if let begin, let clock {
      let time = clock() - begin
      masterTime += time
      onMasterTurn?(time, effects)
    }
    for effect in effects { perform(effect, host) }
    return effects
  }

  private func perform(_ effect: AgentEffect, on node: Int, _ host: some VirtualHost) {
    host.perform(effect, on: node)
    let (number, rack) = nodes[node]
    switch effect {
    case .state(let session, let registration):
      rackSchedulers.send(.nodeConnected(session, registration), to: rack, at: time.boot)
    case .report(let session, let report):
      rackSchedulers.send(.nodeReported(session, number, report), to: rack, at: time.boot)
    case .spawn(let spawns):
      for spawn in spawns {
        send(.started(spawn.attempt, time.wall), toNode: node)
        run(
          spawn.attempt,
          of: spawn.task,
          on: node,
          since: time.wall,
          for: host.attemptStarted(spawn, on: node)
        )
      }
    case .kill(let attempt, let reason, _): end(attempt, reason: reason, host)
    default: break
    }
  }

  private func perform(_ effect: RackEffect, _ host: some VirtualHost) {
    host.perform(effect)
    switch effect {
    case .state(let session, let report): sendToMaster(.rackRegistered(session, report), after: linkDelay)
    case .report(let session, let report): sendToMaster(.rackReported(session, report), after: linkDelay)
    case .welcome(let session, _, let generation):
      send(.rackWelcomed(session, generation), toNode: session.peer)
    case .order(let session, _, let commands): send(.rackOrdered(session, commands), toNode: session.peer)
    case .refuse: break
    }
  }

  func perform(_ effect: MasterEffect, _ host: some VirtualHost) {
    host.perform(effect)
    switch effect {
    case .assign(let session, var assignment):
      assignment.nodeTimeout = .never
      rackSchedulers.send(.masterConnected(session, assignment), to: session.peer, at: time.boot + linkDelay)
    case .order(let session, let commands):
      rackSchedulers.send(.masterOrdered(session, commands), to: session.peer, at: time.boot + linkDelay)
    default: break
    }
  }

  /// Ends an attempt if it still runs. A killed attempt obeys SIGTERM at once.
  private func end(_ id: AttemptID, reason: FailureReason, _ host: some VirtualHost) {
    guard let attempt = running.removeValue(forKey: id) else { return }
    let result = TaskEnd(
      attempt: id,
      task: attempt.task,
      reason: reason,
      status: reason == .none ? 0 : -15,
      started: attempt.started,
      ended: time.wall,
      detail: reason == .none ? nil : TaskEnd.Detail()
    )
    send(.ended(result), toNode: attempt.node)
    host.attemptEnded(result)
  }
}

extension SessionNumber {
  /// The only session of the virtual node, rack or framework with this index.
  package init(peer: Int) { self.init(UInt64(peer) + 1) }

  package var peer: Int { index - 1 }
}
