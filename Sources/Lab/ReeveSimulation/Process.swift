import ReeveCore
import ReeveModel

/// An event in the mailbox of a process.
enum Inbound: Sendable {
  case heard(ConnectionID, Message)
  case closed(ConnectionID)
  /// The agent's supervisor has started a task.
  case born(AttemptID, WallTime)
  case ended(TaskEnd)
  case saved(AttemptID)
  indirect case synced(WriteRecord)
  /// The agent's store has new files.
  case stored([HeldData])
  case dataLost([DataName])
  case fetched(DataItem)
  case fetchFailed(DataItem, from: String)
  case foundInStorage([DataItem])
  indirect case providerReplied(ProviderReply)
  indirect case filesSaved(FileSaveRequest, problem: String?)
  // Events that a runtime only passes on to its core.
  indirect case masterEvent(MasterEvent)
  indirect case agentEvent(AgentEvent)
}

/// The state that all processes have in common.
struct Lifecycle: Sendable {
  /// The number of starts. Events for an earlier start are ignored.
  var number = 0
  var isUp = false
  var stoppedUntil: Instant?
  /// When the process was suspended since its start. Checkers need this.
  var stops: [Stop] = []
  /// Whether the process dies while it performs its effects.
  var isDoomed = false
  var inbox: [Inbound] = []
  var isTurnDue = false
  var isTickDue = false
  var isRetryDue = false
  /// When the process wakes up for the next deadline of its core.
  var wakeAt: Instant?
  var connections: [ConnectionID] = []
  var admission = AdmissionQueue()
  /// The uptime of the machine when the simulation began. Machines differ in this, so that their boot clocks
  /// never agree by chance.
  var bootOffset = TimeSpan.zero
  var wallSkew = TimeSpan.zero
  var attemptsToConnect = 0
  var nextSession: UInt64 = 1
  /// Successive turns at the same time that only the core's deadline has caused.
  var idleTurns = 0
  var lastTurnAt = Instant(microseconds: -1)
  /// The latest wall time that the process got. Later ones are never lower.
  var lastWall = WallTime.none

  struct Stop: Sendable {
    var begin: Instant
    var end: Instant
  }

  mutating func takeSession() -> SessionNumber {
    defer { nextSession += 1 }
    return SessionNumber(nextSession)
  }
}

struct MasterProcess: Sendable {
  var lifecycle = Lifecycle()
  var core = MasterCore()
  var disk = Disk()
  var archive: [JobNumber: ArchiveRow] = [:]
  var ledSince = Instant(microseconds: 0)
  /// Effects that wait until the journal is durable up to a position.
  var undurableEffects: [(position: Int, effects: [MasterEffect])] = []
  var sessions: [(session: SessionNumber, connection: ConnectionID)] = []
  /// Requests that may still be answered, with their connection and their tag there.
  var requests: [RequestNumber: (connection: ConnectionID, tag: Int)] = [:]
  var nextRequest: UInt64 = 1
  var commandKeys: [RequestNumber: UInt64] = [:]
  /// The resizes that wait for their admission, with their agents.
  var resizes: [RequestNumber: (agent: Int, request: ResizeRequest)] = [:]
  /// Unanswered requests of frameworks, with their session and their serial number there.
  var frameworkRequests: [RequestNumber: (session: SessionNumber, serial: UInt64)] = [:]
  /// The longest time that a sync takes.
  var syncMax = TimeSpan.milliseconds(8)
  /// Whether the master dies while it writes the next group, and whether it also writes a snapshot then.
  var diesInSync = false
  var diesInSnapshot = false

  mutating func takeRequest() -> RequestNumber {
    defer { nextRequest += 1 }
    return RequestNumber(nextRequest)
  }

  func connection(of session: SessionNumber) -> ConnectionID? {
    sessions.first { $0.session == session }?.connection
  }
}

struct SimulatedRackProcess: Sendable {
  var lifecycle = Lifecycle()
  /// The name of its own rack. Empty: a standby process.
  let name: String
  /// The rack that the process was assigned since its start.
  var rack: RackNumber?
  /// The name of the rack that a standby process was given.
  var adoptedRackName = ""
  /// Whether the master has given that rack to another process.
  var isRefused = false
  var core = RackCore()
  var incarnation: UInt64 = 0
  var generation = Generation.none
  var master: ConnectionID?
  var masterSession: SessionNumber?
  /// The last session in which the rack has sent its registration.
  var registeredSession: SessionNumber?
  var nodes: [(session: SessionNumber, node: NodeNumber, connection: ConnectionID)] = []
  /// The newest stream of each node, and when the last message arrived on it.
  var newest: [NodeNumber: ConnectionID] = [:]
  var heardAt: [NodeNumber: Instant] = [:]
  /// The values of `newest` and `heardAt` before each stream that isn't welcomed yet. They are restored if
  /// the stream is refused.
  var earlierHearings: [ConnectionID: Hearing] = [:]

  struct Hearing: Sendable {
    var newest: ConnectionID?
    var heardAt: Instant?
  }

  init(name: String) { self.name = name }

  func hello(from address: String) -> RackHello {
    let claim: RackHello.Claim = !name.isEmpty ? .own : adoptedRackName.isEmpty ? .standby : .adopted
    return RackHello(rack: name + adoptedRackName, claim: claim, address: address, incarnation: incarnation)
  }
}

/// An agent and its machine. The machine's part outlives the agent.
struct AgentProcess: Sendable {
  var lifecycle = Lifecycle()
  private let node: Workload.Node
  var machine = SimulatedMachine()
  var core: AgentCore?
  var location: NodeLocation?
  var locatedAt = Instant(microseconds: 0)
  /// The stream on which each launch arrived.
  var launchedOn: [AttemptID: ConnectionID] = [:]
  var rack: ConnectionID?
  /// The rack for which that connection was opened. Its process may serve several.
  var dialled = RackNumber(0)
  var rackSession: SessionNumber?
  var directory: ConnectionID?
  /// The number of successive failed health checks since the start, and the time of the last one.
  var failedChecks = 0
  var checkedAt = Instant(microseconds: 0)
  var windows = WindowCheck()

  init(_ node: Workload.Node) { self.node = node }

  var name: String { node.name }
  /// The rack that the agent requests. `nil`: the master chooses one.
  var label: String? { node.label }
  var total: Resources { node.total }
  var turns: Bool { node.turns && !node.attributes.isEmpty }
  var units: [CustomResourceAmount] { node.units }
  var attributes: [TaskTemplate.Variable] { turns && machine.starts % 2 == 0 ? [] : node.attributes }
}

/// The part of a machine that survives its agent: the supervisor, its tasks and the disk.
struct SimulatedMachine: Sendable {
  /// A random number that the first agent on this disk has drawn.
  var incarnation: UInt64 = 0
  /// The number of agents that have started with this incarnation.
  var starts: UInt32 = 0
  var obeyed = Generation.none
  var windows: [Range<WallTime>] = []
  var running: [Process] = []
  /// Results that aren't acknowledged yet.
  var ends: [TaskEnd] = []
  var writes = SimulatedWrites()
  var hooks = SimulatedHooks()
  var nextSerial = 0
  /// The last start or end of a process.
  var changedAt = Instant(microseconds: 0)
  /// The files in the node's store.
  var data: [DataName: HeldData] = [:]
  /// The files that have vanished since the agent's last turn. It may still start a task for them.
  var unnoticedLosses: [DataName] = []
  /// The time until which health checks fail.
  var unhealthyUntil: Instant?
  /// The time until which all new attempts fail at once.
  var failsUntil: Instant?

  struct Process: Sendable {
    var serial: Int
    var spawn: AgentEffect.Spawn
    /// The resources that the process has now.
    var resources: Resources
    var started: WallTime
    var startedAt: Instant
    var kill = FailureReason.none
    /// Whether the process may get more memory than it has.
    var mayGrowMemory: Bool { spawn.template.memoryMax.map { resources.memory < $0 } ?? false }
    /// The last message from the task's framework.
    var lastMessage: [UInt8] = []
    /// Whether the process fails because of its node.
    var failsByBlackHole = false
    /// The reason that is reported after the supervisor has died. `.none`: the supervisor is running.
    var lossReason = FailureReason.none
  }

  var used: Resources { running.reduce(.zero) { $0 + $1.resources } }
}

extension World {
  /// The clocks of a process. Its wall time never runs backwards while it lives.
  mutating func clock(of process: ProcessID) -> Now {
    let wall = max(self[process].lastWall, wallClock(of: process))
    self[process].lastWall = wall
    return Now(boot: now + self[process].bootOffset, wall: wall, machineWall: wallClock(of: process))
  }

  /// The wall clock of the machine, including all jumps.
  func wallClock(of process: ProcessID) -> WallTime {
    WallTime(microseconds: Self.epoch + now.microseconds + self[process].wallSkew.microseconds)
  }

  /// 2026-01-01, in microseconds since 1970.
  private static var epoch: Int64 { 1_767_225_600_000_000 }

  subscript(process: ProcessID) -> Lifecycle {
    _read {
      switch process {
      case .master: yield master.lifecycle
      case .rack(let i): yield racks[i].lifecycle
      case .agent(let i): yield agents[i].lifecycle
      case .client(let i): yield clients[i].lifecycle
      case .framework(let i): yield frameworks[i].lifecycle
      }
    }
    _modify {
      switch process {
      case .master: yield &master.lifecycle
      case .rack(let i): yield &racks[i].lifecycle
      case .agent(let i): yield &agents[i].lifecycle
      case .client(let i): yield &clients[i].lifecycle
      case .framework(let i): yield &frameworks[i].lifecycle
      }
    }
  }

  /// Adds an event to a process's mailbox, and schedules a turn.
  mutating func post(_ item: Inbound, to process: ProcessID) {
    self[process].inbox.append(item)
    wantTurn(process, after: random.skewedSpan(.zero, .milliseconds(2)))
  }

  /// Adds an event to an agent's mailbox later, unless the agent dies first.
  mutating func post(_ item: Inbound, to agentIndex: Int, after delay: TimeSpan) {
    queue.schedule(
      .posted(item, agent: agentIndex, life: agents[agentIndex].lifecycle.number),
      at: now + delay
    )
  }

  mutating func wantTurn(_ process: ProcessID, after delay: TimeSpan = .zero) {
    guard !self[process].isTurnDue else { return }
    self[process].isTurnDue = true
    queue.schedule(.turn(process, life: self[process].number), at: now + delay)
  }

  /// Runs a turn of a process. A suspended process handles its events later, in their order.
  mutating func turn(of process: ProcessID) {
    self[process].isTurnDue = false
    guard self[process].stoppedUntil == nil else { return }
    steps += 1
    let isIdle = self[process].inbox.isEmpty && !self[process].isTickDue && !self[process].isRetryDue
    countIdle(process, isIdle)
    switch process {
    case .master: masterTurn()
    case .rack(let i): rackTurn(i)
    case .agent(let i): agentTurn(i)
    case .client(let i): clientTurn(i)
    case .framework(let i): frameworkTurn(i)
    }
  }

  /// Detects a core whose deadline stays the same when it is due. Its runtime would spin.
  private mutating func countIdle(_ process: ProcessID, _ isIdle: Bool) {
    let isSame = isIdle && self[process].lastTurnAt == now
    self[process].idleTurns = isSame ? self[process].idleTurns + 1 : 0
    self[process].lastTurnAt = now
    if self[process].idleTurns > 20 {
      reportViolation("no spinning", "\(process) wants to decide at once, again and again, with nothing new")
    }
  }

  /// Schedules a turn for the next deadline of a core.
  mutating func wake(_ process: ProcessID, at deadline: Instant?) {
    guard let deadline else { return }
    let lifecycle = self[process]
    let time = max(now, Instant(microseconds: deadline.microseconds - lifecycle.bootOffset.microseconds))
    if let dueAt = lifecycle.wakeAt, dueAt <= time, dueAt > now { return }
    self[process].wakeAt = time
    queue.schedule(.wake(process, life: lifecycle.number), at: time)
  }

  mutating func begin(_ process: ProcessID) {
    self[process].number += 1
    self[process].isUp = true
    self[process].stoppedUntil = nil
    self[process].stops.removeAll()
    self[process].lastWall = .none
    self[process].isDoomed = false
    self[process].inbox.removeAll()
    self[process].isTurnDue = false
    self[process].isTickDue = false
    self[process].isRetryDue = process != .master
    self[process].wakeAt = nil
    self[process].connections.removeAll()
    self[process].attemptsToConnect = 0
    self[process].nextSession = 1
    let tick = now + random.span(.milliseconds(1), Self.tickInterval)
    queue.schedule(.tick(process, life: self[process].number), at: tick)
    wantTurn(process)
  }

  mutating func end(_ process: ProcessID, silently: Bool) {
    dropConnections(of: process, silently: silently)
    self[process].isUp = false
    self[process].inbox.removeAll()
  }

  static var tickInterval: TimeSpan { .seconds(1) }

  /// Schedules the next connection, with back-off and jitter.
  mutating func retryLater(_ process: ProcessID) {
    let tries = min(self[process].attemptsToConnect, 5)
    self[process].attemptsToConnect += 1
    let delayMax = TimeSpan.milliseconds(100 << tries)
    let time = now + random.span(.milliseconds(20), delayMax)
    queue.schedule(.retry(process, life: self[process].number), at: time)
  }

  mutating func noteHeard(_ id: ConnectionID, by process: ProcessID) {
    if connections[id.index].client.process == process {
      connections[id.index].client.heardAt = now
    } else {
      connections[id.index].server.heardAt = now
    }
  }
}

/// Reads a core where it is. A plain call would first copy it out of the array of processes.
@inline(never) func inPlace<Core, Value>(_ core: inout Core, _ read: (inout Core) -> Value) -> Value {
  read(&core)
}
