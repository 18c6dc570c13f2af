package import ReeveCore
package import ReeveModel

/// Runs a master core with racks that the test plays. Each call is one turn, and its effects are kept.
package struct MasterStory {
  @OnHeap package private(set) var core: MasterCore
  /// All journal entries so far.
  package private(set) var entries: [JournalEntry] = []
  /// Effects of the last turn, without journal entries and commands to racks.
  package private(set) var sent: [MasterEffect] = []
  /// All launches so far, in order.
  package private(set) var launches: [SentLaunch] = []
  /// Output values that were sent with launches, by task.
  package private(set) var referred: [Int: [ReferredOutput]] = [:]
  /// Kills in the last turn.
  package private(set) var kills: [KillCommand] = []
  package private(set) var acknowledged: [AttemptID] = []
  package private(set) var recalls: [Recall] = []
  package private(set) var newEntries: [JournalEntry] = []
  /// Commands to racks in the last turn.
  package private(set) var commands: [MasterEffect] = []
  /// Milliseconds since boot.
  package var time: Int64
  /// The shapes that the master has defined in each session.
  package private(set) var definedShapes: [SessionNumber: [NumberedShape]] = [:]
  /// The nodes that each session was last told to reserve.
  package private(set) var closedNodes: [SessionNumber: [NodeNumber]] = [:]
  private var batches: [SessionNumber: UInt64] = [:]
  private var requests: UInt64 = 0

  package struct SentLaunch: Equatable {
    package var session: SessionNumber
    package var task: Int
    package var attempt: AttemptID
  }

  package init(
    after journal: [JournalEntry] = [],
    settings: MasterCore.Settings = .prompt,
    time: Int64 = 1_000
  ) {
    self.time = time
    core = MasterCore(settings: settings)
    for entry in journal { core.replay(entry) }
    entries = journal
    turn(.leading(Term(core.state.term.rawValue + 1)))
  }

  /// How far the journal's time is ahead of the machine's clock.
  package var journalLead = TimeSpan.zero

  package var now: Now {
    var now = Now(
      boot: Instant(microseconds: time * 1_000),
      wall: WallTime(microseconds: 1_700_000_000_000_000 + time * 1_000)
    )
    now.wall.microseconds += journalLead.microseconds
    return now
  }

  package mutating func turn(_ events: MasterEvent...) { turn(events) }

  package mutating func turn(_ events: [MasterEvent]) {
    var effects: [MasterEffect] = []
    for event in events { core.handle(event, at: now, into: &effects) }
    core.decide(at: now, into: &effects)
    sent = []
    kills = []
    acknowledged = []
    recalls = []
    newEntries = []
    commands = []
    for effect in effects {
      switch effect {
      case .record(let entry): newEntries.append(entry)
      case .order(let session, let commands):
        self.commands.append(effect)
        note(commands, of: session)
      default: sent.append(effect)
      }
    }
    entries += newEntries
  }

  private mutating func note(_ commands: RackCommands, of session: SessionNumber) {
    launches += commands.launches.launches.map {
      SentLaunch(session: session, task: Int($0.task.rawValue), attempt: $0.attempt)
    }
    for sent in commands.launches.outputs {
      for launch in commands.launches.launches[sent.lines] {
        referred[Int(launch.task.rawValue)] = sent.values
      }
    }
    if commands.batch > 0 { batches[session] = commands.batch }
    definedShapes[session, default: []] += commands.shapes
    if let nodes = commands.closedNodes { closedNodes[session] = nodes }
    kills += commands.kills
    acknowledged += commands.acknowledged
    recalls += commands.recalls
  }

  package mutating func request() -> RequestNumber {
    requests += 1
    return RequestNumber(requests)
  }

  // MARK: Racks

  /// Opens a rack scheduler's session and sends its registration.
  package mutating func connect(
    _ name: String = "r",
    on session: SessionNumber = SessionNumber(1),
    incarnation: UInt64 = 7,
    registering registration: RackReport = RackReport()
  ) {
    definedShapes[session] = []
    batches[session] = 0
    turn(.rackConnected(session, RackHello(rack: name, address: name, incarnation: incarnation)))
    turn(.rackRegistered(session, registration))
  }

  /// Offers one node, which has the number of the session. `waiting` is the backlog of each shape.
  package mutating func offer(
    _ free: Resources,
    on session: SessionNumber = SessionNumber(1),
    largest: Resources? = nil,
    waiting: Int = 0
  ) {
    var offer = RackOffer(node: NodeNumber(UInt32(session.rawValue)), free: free, total: largest ?? free)
    for shape in definedShapes[session] ?? [] where waiting > 0 {
      offer.backlog.append(RackOffer.ShapeBacklog(shape: shape.number, count: waiting))
    }
    report(on: session) { $0.offer = offer }
  }

  package mutating func report(
    on session: SessionNumber = SessionNumber(1),
    _ fill: (inout RackReport) -> Void
  ) {
    var report = RackReport()
    report.countedIn = batches[session] ?? 0
    fill(&report)
    turn(.rackReported(session, report))
  }

  /// Sends an agent's request for its rack. Returns the number of the node.
  package mutating func place(_ node: String, rack: String? = nil) -> NodeNumber {
    turn(.nodeLocated(request(), node: node, rack: rack))
    return core.state.registry.node(named: node) ?? NodeNumber(0)
  }

  // MARK: Tasks

  /// The task's current attempt, or its last one.
  package func attempt(_ task: Int) -> AttemptID {
    let number = TaskNumber(UInt64(task))
    if let known = core.state.active[number] { return known.attempt }
    for case .assigned(_, let first, let tasks) in entries.reversed() {
      if let index = tasks.firstIndex(of: number) { return first.advanced(by: index) }
    }
    return .none
  }

  package func state(_ task: Int) -> TaskState {
    core.state.state(of: TaskNumber(UInt64(task))) ?? .blocked
  }

  /// How often the task's node was lost.
  package func losses(_ task: Int) -> Int {
    Int(core.state.retryStates[TaskNumber(UInt64(task))]?.losses ?? 0)
  }

  /// The reason for the task's end, according to the journal.
  package func reason(_ task: Int) -> FailureReason {
    let number = TaskNumber(UInt64(task))
    for entry in entries.reversed() {
      switch entry {
      case .ended(let ends): if let end = ends.first(where: { $0.task == number }) { return end.reason }
      case .calledOff(let runs, let reason, _):
        if runs.contains(where: { $0.first <= number && number < $0.end }) { return reason }
      default: break
      }
    }
    return .none
  }

  package mutating func order(_ order: OperatorCommand, _ what: String...) {
    let selectors = what.map { text in
      let parts = text.split(separator: "/", maxSplits: 1)
      return TaskSelector(job: String(parts[0]), task: parts.count > 1 ? String(parts[1]) : nil)
    }
    turn(.ordered(request(), order, selectors))
  }

  package mutating func submit(_ spec: JobSpec) { turn(.submitted(request(), spec)) }
  package func named(_ task: Int) -> TaskAttempt {
    TaskAttempt(attempt: attempt(task), task: TaskNumber(UInt64(task)))
  }

  package func lost(_ task: Int, on node: NodeNumber = NodeNumber(1)) -> LostAttempt {
    LostAttempt(named(task), on: node)
  }

  package func start(_ task: Int, on node: NodeNumber = NodeNumber(1)) -> TaskStart {
    TaskStart(
      attempt: attempt(task),
      task: TaskNumber(UInt64(task)),
      node: node,
      started: WallTime(microseconds: 5)
    )
  }

  package func end(
    _ task: Int,
    _ reason: FailureReason = .none,
    of attempt: AttemptID? = nil
  ) -> TaskEnd {
    TaskEnd(
      attempt: attempt ?? self.attempt(task),
      task: TaskNumber(UInt64(task)),
      node: NodeNumber(1),
      reason: reason,
      ended: WallTime(microseconds: 9)
    )
  }

  /// The state that a replay of the entries gives.
  package var replayed: ClusterState {
    var core = MasterCore()
    for entry in entries { core.replay(entry) }
    return core.state
  }
}

extension RackOffer {
  /// Offers a single node. Node 1 has the name `n1`.
  package init(node: NodeNumber, free: Resources, total: Resources, attributes: [String: String] = [:]) {
    let profile = NodeProfile(name: "n\(node.rawValue)", total: total, attributes: .named(attributes))
    self.init(nodes: [NodeOffer(node: node, free: free, profile: profile)])
  }
}

extension JobSpec {
  /// Creates tasks of one shape, named `t0`, `t1` and so on. Task `i` depends on the tasks in `edges[i]`.
  package static func of(
    _ count: Int,
    id: String = "j",
    cores: Int = 1,
    priority: Int32 = 0,
    edges: [[UInt32]] = []
  ) -> JobSpec {
    var spec = JobSpec(id: JobID(id), name: id)
    spec.templates = [TaskTemplate(command: ["run"], resources: Resources(cpuMillis: Int64(cores) * 1_000))]
    spec.templates[0].priority = priority
    for i in 0..<count {
      spec.append(
        name: "t\(i)",
        template: 0,
        arguments: ["\(i)"],
        after: i < edges.count ? edges[i] : []
      )
    }
    return spec
  }
}

extension MasterCore.Settings {
  /// Disables batching, so that a story sees the effects of each event at once.
  package static var prompt: MasterCore.Settings {
    var settings = MasterCore.Settings()
    settings.acknowledgeWithin = .zero
    return settings
  }
}
