import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

/// Simulates one rack with its agents and a small master, from one seed.
///
/// Streams break and lose their last messages, others arrive late, nodes fall silent, and rack schedulers are
/// replaced.
struct RackWorld {
  /// A stream of a node. After a cut, the remaining messages may still arrive.
  private struct Pipe {
    let session: SessionNumber
    let agent: Int
    var up: [Up] = []
    var down: [Down] = []
    var isCut = false
  }

  private enum Up {
    case state(NodeRegistration)
    case report(NodeReport)
    case beat
  }

  private enum Down {
    case welcome(Generation)
    case orders(NodeCommands)
  }

  private struct Process {
    var attempt: AttemptID
    var task: TaskNumber
    var isStarted = false
    var kill = FailureReason.none
  }

  private var random: SeededRandom
  private var time: Int64 = 0
  @OnHeap private var rack = RackCore()
  private var agents: [AgentCore]
  private var processes: [[Process]]
  private var pipes: [Pipe] = []
  private var sessions: UInt64 = 0
  private var generation: UInt64 = 0
  private var masterSession: SessionNumber?
  private var toMaster: [(isRegistration: Bool, report: RackReport)] = []
  private var toRack: [RackCommands] = []
  private(set) var master: FakeMaster
  /// All attempts that were ever spawned. Each must be spawned only once.
  private var spawned: Set<AttemptID> = []
  /// All effects, to compare runs with the same seed.
  private(set) var trace: [Any] = []
  private(set) var steps = 0

  init(seed: UInt64, nodes: Int, tasks: Int) {
    random = SeededRandom(seed)
    master = FakeMaster(tasks: tasks)
    processes = Array(repeating: [], count: nodes)
    agents = (1...nodes).map { n in
      AgentCore(name: "n-\(n)", address: "n-\(n):1", incarnation: 1, total: .cores(4), at: .ms(0))
    }
    for agent in agents.indices { runAgentTurn(agent, .placed(Self.number(agent))) }
  }

  var now: Now { .ms(time) }
  private static func number(_ agent: Int) -> NodeNumber { NodeNumber(UInt32(agent + 1)) }

  /// Runs until all tasks have ended, or for `limit` steps. The first `faulty` steps have faults.
  mutating func run(faultsFor faulty: Int, atMost limit: Int) {
    while !master.isDone, steps < limit {
      steps += 1
      step(faulty: steps <= faulty)
    }
  }

  /// Runs without faults until all messages have arrived. Then the master reconnects to get a registration.
  mutating func settle() {
    for _ in 0..<300 { step(faulty: false) }
    cutMaster()
    for _ in 0..<10 { step(faulty: false) }
  }

  private mutating func step(faulty: Bool) {
    pass(Int64.random(in: 1...200, using: &random))
    reconnect(always: !faulty)
    if faulty { fault() }
    for agent in agents.indices where !random.one(in: 3) { live(agent) }
    for pipe in pipes.indices.reversed() { deliver(pipe, slowly: faulty) }
    pipes.removeAll { $0.isCut && $0.up.isEmpty && $0.down.isEmpty }
    talkToMaster()
  }

  // MARK: Faults

  private mutating func fault() {
    if random.one(in: 15), let pipe = pipes.indices.randomElement(using: &random) { cut(pipe) }
    if random.one(in: 40) { cutMaster() }
    if random.one(in: 80) { replaceRack() }
    if random.one(in: 60) { pass(Int64.random(in: 1_000...12_000, using: &random)) }
    if random.one(in: 20), masterSession != nil { toRack.append(master.recall()) }
  }

  private mutating func cut(_ i: Int) {
    guard !pipes[i].isCut else { return }
    pipes[i].isCut = true
    pipes[i].up.removeLast(Int.random(in: 0...pipes[i].up.count, using: &random))
    pipes[i].down.removeLast(Int.random(in: 0...pipes[i].down.count, using: &random))
    let session = pipes[i].session
    let agent = pipes[i].agent
    if random.one(in: 2) { sendToRack([.nodeDisconnected(session, Self.number(agent))]) }
    if random.one(in: 2) { runAgentTurn(agent, .rackDisconnected(session)) }
  }

  private mutating func cutMaster() {
    guard let session = masterSession else { return }
    masterSession = nil
    toMaster = []
    toRack = []
    sendToRack([.masterDisconnected(session)])
  }

  /// Replaces the rack scheduler by one with a higher generation.
  private mutating func replaceRack() {
    for i in pipes.indices { cut(i) }
    for i in pipes.indices { pipes[i].up = [] }
    masterSession = nil
    toMaster = []
    toRack = []
    generation += 1
    rack = RackCore()
  }

  // MARK: Time and streams

  /// Advances the time, and runs each turn that the rack asks for.
  private mutating func pass(_ span: Int64) {
    let end = time + span
    while let next = rack.nextDeadline, next.microseconds / 1_000 < end {
      time = max(time + 1, next.microseconds / 1_000)
      sendToRack([])
    }
    time = end
    sendToRack([])
  }

  private mutating func reconnect(always: Bool) {
    for agent in agents.indices where !pipes.contains(where: { $0.agent == agent && !$0.isCut }) {
      guard always || random.one(in: 5) else { continue }
      sessions += 1
      pipes.append(Pipe(session: SessionNumber(sessions), agent: agent))
      runAgentTurn(agent, .rackConnected(SessionNumber(sessions)))
    }
    if masterSession == nil, always || random.one(in: 5) {
      sessions += 1
      masterSession = SessionNumber(sessions)
      let nodes = agents.indices.map { Self.number($0) }
      sendToRack([
        .masterConnected(
          SessionNumber(sessions),
          .rack(Generation(term: 1, number: generation), nodes: nodes)
        )
      ])
    }
  }

  private mutating func deliver(_ i: Int, slowly: Bool) {
    if slowly, random.one(in: 3) { return }
    let session = pipes[i].session
    let agent = pipes[i].agent
    let ups = pipes[i].up.prefix(slowly ? Int.random(in: 0...3, using: &random) : .max)
    let downs = pipes[i].down.prefix(slowly ? Int.random(in: 0...3, using: &random) : .max)
    pipes[i].up.removeFirst(ups.count)
    pipes[i].down.removeFirst(downs.count)
    for message in downs {
      switch message {
      case .welcome(let generation): runAgentTurn(agent, .rackWelcomed(session, generation))
      case .orders(let commands): runAgentTurn(agent, .rackOrdered(session, commands))
      }
    }
    sendToRack(
      ups.map { message in
        switch message {
        case .state(let registration): .nodeConnected(session, registration)
        case .report(let report): .nodeReported(session, Self.number(agent), report)
        case .beat: .nodeBeat(session, Self.number(agent))
        }
      }
    )
  }

  private mutating func talkToMaster() {
    guard let session = masterSession else { return }
    for (isRegistration, report) in toMaster {
      let commands = isRegistration ? master.heard(registration: report) : master.heard(report: report)
      if !commands.isEmpty { toRack.append(commands) }
    }
    toMaster = []
    let commands = toRack
    toRack = []
    sendToRack(commands.map { .masterOrdered(session, $0) })
  }

  // MARK: Cores

  private mutating func sendToRack(_ events: [RackEvent]) {
    var effects: [RackEffect] = []
    for event in events { rack.handle(event, at: now, into: &effects) }
    rack.decide(at: now, into: &effects)
    #expect(rack.violations() == [])
    if let next = rack.nextDeadline { #expect(next > now.boot) }
    for effect in effects { perform(effect) }
  }

  private mutating func perform(_ effect: RackEffect) {
    trace.append(effect)
    switch effect {
    case .state(let session, let report):
      if session == masterSession { toMaster.append((true, report)) }
    case .report(let session, let report):
      if session == masterSession { toMaster.append((false, report)) }
    case .welcome(let session, _, let generation): send(.welcome(generation), on: session)
    case .order(let session, _, let commands): send(.orders(commands), on: session)
    case .refuse(let session, _, _):
      if let i = pipes.firstIndex(where: { $0.session == session }) { cut(i) }
    }
  }

  private mutating func send(_ message: Down, on session: SessionNumber) {
    guard let i = pipes.firstIndex(where: { $0.session == session && !$0.isCut }) else { return }
    pipes[i].down.append(message)
  }

  private mutating func send(_ message: Up, on session: SessionNumber) {
    guard let i = pipes.firstIndex(where: { $0.session == session && !$0.isCut }) else { return }
    pipes[i].up.append(message)
  }

  private mutating func runAgentTurn(_ agent: Int, _ events: AgentEvent...) {
    var effects: [AgentEffect] = []
    for event in events { agents[agent].handle(event, at: now, into: &effects) }
    agents[agent].decide(at: now, into: &effects)
    #expect(agents[agent].violations() == [])
    for effect in effects { perform(effect, of: agent) }
  }

  private mutating func perform(_ effect: AgentEffect, of agent: Int) {
    trace.append(effect)
    switch effect {
    case .state(let session, let registration): send(.state(registration), on: session)
    case .report(let session, let report): send(.report(report), on: session)
    case .spawn(let spawns):
      for spawn in spawns {
        #expect(spawned.insert(spawn.attempt).inserted, "attempt \(spawn.attempt) is spawned twice")
        processes[agent].append(Process(attempt: spawn.attempt, task: spawn.task))
      }
    case .kill(let attempt, let reason, _):
      for i in processes[agent].indices where processes[agent][i].attempt == attempt {
        processes[agent][i].kill = reason
      }
    case .forget, .obey, .notify, .warn, .signal, .save, .resize, .answer, .fetch,
      .stopFetch, .findObjects, .findShared,
      .searchStorage,
      .dropData, .driver, .hook, .handOver, .sync, .storeWindows:
      break
    case .disconnect(let session, _):
      if let i = pipes.firstIndex(where: { $0.session == session }) { cut(i) }
    }
  }

  /// Sends a heartbeat of a node, and starts and ends its processes.
  private mutating func live(_ agent: Int) {
    for pipe in pipes where pipe.agent == agent && !pipe.isCut { send(.beat, on: pipe.session) }
    for process in processes[agent] {
      guard process.isStarted || process.kill != .none else {
        runAgentTurn(agent, .started(process.attempt, now.wall))
        processes[agent].indices.filter { processes[agent][$0].attempt == process.attempt }
          .forEach { processes[agent][$0].isStarted = true }
        continue
      }
      guard process.kill != .none || random.one(in: 4) else { continue }
      processes[agent].removeAll { $0.attempt == process.attempt }
      runAgentTurn(agent, .ended(TaskEnd(attempt: process.attempt, task: process.task, reason: process.kill)))
    }
  }
}
