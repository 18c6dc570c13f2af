import HeapModule
import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

/// A master and its racks in virtual time.
///
/// Messages take no time, and nothing fails. Tasks run for the times that their job was given.
struct LivingCluster {
  @OnHeap private(set) var master = MasterCore()
  private var racks: [RackCore] = []
  private(set) var time: Int64 = 1_000_000
  private var ends = Heap<End>()
  private var inbox: [MasterEvent] = []
  private var requests: UInt64 = 0
  private var accepts = 0
  private(set) var frameworks: [Player] = []
  /// Run times by job ID or framework ID. The tasks of a job use them in turn.
  private var runTimes: [String: [TimeSpan]] = [:]
  private var startedOf: [String: Int] = [:]
  private(set) var promisedMemory: [NodeNumber: [PromisedMemory]] = [:]

  /// A simulated framework.
  struct Player {
    var id: String
    var shape: Resources
    /// The number of tasks that it still wants to start.
    var wanted: Int
    /// Whether it keeps its offers without an answer.
    var hoards: Bool
    /// The time of the first offer, in µs. `nil`: none yet.
    var served: Int64?
  }

  private struct End: Comparable {
    var time: Int64
    var rack: Int
    var node: NodeNumber
    var name: TaskAttempt
    var reason = FailureReason.none
    static func < (a: End, b: End) -> Bool { (a.time, a.name.attempt) < (b.time, b.name.attempt) }
  }

  var now: Now {
    Now(boot: Instant(microseconds: time), wall: WallTime(microseconds: 1_700_000_000_000_000 + time))
  }

  init(racks count: Int, nodes: Int, _ node: Resources) {
    self.init(racksOf: Array(repeating: nodes, count: count), node)
  }

  /// - Parameters:
  ///   - nodes: the number of nodes in each rack.
  ///   - node: the resources of each node.
  init(racksOf nodes: [Int], _ node: Resources) {
    inbox = [.leading(1)]
    settle()
    var number = NodeNumber(0)
    for (rack, nodes) in nodes.enumerated() {
      racks.append(RackCore())
      inbox.append(
        .rackConnected(
          session(rack),
          RackHello(rack: "r\(rack)", address: "r\(rack)", incarnation: UInt64(rack + 1))
        )
      )
      settle()
      for i in 0..<nodes {
        inbox.append(.nodeLocated(request(), node: "n\(rack)-\(i)", rack: "r\(rack)"))
        settle()
        number = NodeNumber(number.rawValue + 1)
        turn(rack, [.nodeConnected(SessionNumber(UInt64(number.rawValue)), .node(number, node))])
      }
      settle()
    }
  }

  private func session(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack + 1)) }
  private func session(ofFramework i: Int) -> SessionNumber { SessionNumber(UInt64(1_000 + i)) }
  private mutating func request() -> RequestNumber {
    requests += 1
    return RequestNumber(requests)
  }

  // MARK: Demand

  mutating func join(
    _ id: String,
    _ role: String = "external",
    wants count: Int,
    of shape: Resources,
    nodes: Int = 1,
    for runTimes: [TimeSpan] = [.seconds(1)],
    hoards: Bool = false
  ) {
    frameworks.append(Player(id: id, shape: shape, wanted: count, hoards: hoards))
    self.runTimes[id] = runTimes
    let session = session(ofFramework: frameworks.count - 1)
    inbox.append(
      .frameworkSubscribed(session, FrameworkInfo(id: JobID(id), role: role, failover: .seconds(60)))
    )
    var demand = ShapeDemand(key: 1, resources: shape, count: count)
    demand.nodes = nodes
    inbox.append(.frameworkSaid(session, request(), .demand([demand])))
    settle()
  }

  mutating func order(_ order: OperatorCommand, _ jobs: JobID...) {
    inbox.append(.ordered(request(), order, jobs.map { TaskSelector(job: $0) }))
    settle()
  }

  mutating func submit(_ spec: JobSpec, for runTimes: [TimeSpan]) { submit([spec], for: runTimes) }

  /// Submits jobs in one turn and runs the cluster for 150 ms, so that racks report which shapes fit.
  mutating func start(_ specs: [JobSpec], for runTimes: [TimeSpan]) {
    submit(specs, for: runTimes)
    run(for: .milliseconds(150))
  }

  /// Submits jobs in one turn.
  mutating func submit(_ specs: [JobSpec], for runTimes: [TimeSpan]) {
    for spec in specs {
      self.runTimes[spec.id.text] = runTimes
      inbox.append(.submitted(request(), spec))
    }
    settle()
  }

  /// The explanation that `reeve explain` shows for a task.
  func explain(_ task: TaskNumber) -> Explanation? {
    let job = master.state.jobs[master.state.jobs.number(of: task) ?? JobNumber(1)]
    let what = TaskSelector(job: job.spec.qualifiedID, task: job.name(at: job.taskIndex(task)))
    var master = master
    var effects = [MasterEffect]()
    master.handle(.asked(RequestNumber(0), .explain(what)), at: now, into: &effects)
    return effects.lazy.compactMap {
      if case .answered(_, .explained(let explanation)) = $0 { explanation } else { nil }
    }.first
  }

  /// Resources that a framework or the queue uses.
  func used(_ id: String) -> Resources {
    master.state.frameworks[JobID(id)].map { master.state.frameworks[$0].used.standard } ?? .zero
  }

  // MARK: Time

  mutating func run(for span: TimeSpan) { run(for: span) { _ in false } }

  /// Runs the cluster for `span`, or until `isDone` returns true.
  mutating func run(for span: TimeSpan, until isDone: (LivingCluster) -> Bool) {
    let last = time + span.microseconds
    while !isDone(self) {
      let deadlines = racks.map(\.nextDeadline) + [master.nextDeadline]
      let next = min(ends.min?.time ?? .max, deadlines.compactMap { $0?.microseconds }.min() ?? .max)
      guard next <= last else {
        time = last
        return
      }
      time = max(time, next)
      beat()
      while let end = ends.min, end.time <= time { finish(ends.removeMin()) }
      for rack in racks.indices { turn(rack, []) }
      settle()
    }
  }

  /// Sends a heartbeat of each node.
  private mutating func beat() {
    let nodes = master.state.registry
    for rack in racks.indices {
      let all = nodes.expected(in: RackNumber(UInt32(rack + 1)))
      turn(rack, all.map { .nodeBeat(SessionNumber(UInt64($0.number.rawValue)), $0.number) })
    }
  }

  private mutating func finish(_ end: End) {
    var sent = TaskEnd(
      attempt: end.name.attempt,
      task: end.name.task,
      node: end.node,
      reason: end.reason,
      ended: now.wall
    )
    sent.started = now.wall
    turn(
      end.rack,
      [.nodeReported(SessionNumber(UInt64(end.node.rawValue)), end.node, NodeReport(ends: [sent]))]
    )
  }

  private mutating func turn(_ rack: Int, _ events: [RackEvent]) {
    var effects: [RackEffect] = []
    for event in events { racks[rack].handle(event, at: now, into: &effects) }
    racks[rack].decide(at: now, into: &effects)
    for effect in effects {
      switch effect {
      case .state(_, let report): inbox.append(.rackRegistered(session(rack), report))
      case .report(_, let report): inbox.append(.rackReported(session(rack), report))
      case .order(_, let node, let commands): apply(commands, node, rack)
      case .welcome, .refuse: break
      }
    }
  }

  private mutating func apply(_ commands: NodeCommands, _ node: NodeNumber, _ rack: Int) {
    if let promises = commands.promisedMemory { promisedMemory[node] = promises }
    var starts: [TaskStart] = []
    for launch in commands.launches.launches {
      let name = TaskAttempt(attempt: launch.attempt, task: launch.task)
      starts.append(TaskStart(attempt: launch.attempt, task: launch.task, node: node, started: now.wall))
      guard let number = master.state.jobs.number(of: launch.task) else { continue }
      let job = master.state.jobs[number].spec.id.text
      let times = runTimes[job] ?? [.seconds(1)]
      let i = startedOf[job, default: 0]
      startedOf[job] = i + 1
      ends.insert(End(time: time + times[i % times.count].microseconds, rack: rack, node: node, name: name))
    }
    for kill in commands.kills {
      var kept: [End] = []
      while let end = ends.popMin() {
        if end.name.attempt == kill.attempt {
          kept.append(End(time: time, rack: rack, node: node, name: end.name, reason: kill.reason))
        } else {
          kept.append(end)
        }
      }
      ends = Heap(kept)
    }
    guard !starts.isEmpty else { return }
    turn(rack, [.nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(starts: starts))])
  }

  /// Runs turns of the master until no events are left.
  private mutating func settle() {
    repeat {
      var effects: [MasterEffect] = []
      for event in inbox { master.handle(event, at: now, into: &effects) }
      inbox = []
      master.decide(at: now, into: &effects)
      for effect in effects { perform(effect) }
    } while !inbox.isEmpty
    #expect(master.violations() == [])
  }

  private mutating func perform(_ effect: MasterEffect) {
    switch effect {
    case .assign(let session, let assignment):
      turn(Int(session.rawValue) - 1, [.masterConnected(session, assignment)])
    case .order(let session, let commands):
      turn(Int(session.rawValue) - 1, [.masterOrdered(session, commands)])
    case .offered(let session, let offers):
      let i = Int(session.rawValue) - 1_000
      frameworks[i].served = frameworks[i].served ?? time
      if !frameworks[i].hoards { for offer in offers { accept(offer, i) } }
    case .updated(let session, let updates):
      inbox.append(.frameworkSaid(session, request(), .acknowledge(updates.map(\.id))))
    default: break
    }
  }

  private mutating func accept(_ offer: FrameworkOffer, _ i: Int) {
    accepts += 1
    let spec = JobSpec(filling: offer, of: JobID(frameworks[i].id), accept: accepts)
    frameworks[i].wanted -= offer.count
    inbox.append(.frameworkSaid(session(ofFramework: i), request(), .accept([offer.id], spec, hasRoom: true)))
  }
}
