import HeapModule
import ReeveCore
package import ReeveModel

/// Simulates a cluster whose master is far from its racks, with the real cores in virtual time.
///
/// Messages between master and racks take some time. Messages between racks and nodes take none, and nothing
/// fails.
package struct DistantCluster {
  package let racks: Int
  package let nodesPerRack: Int
  package let coresPerNode: Int
  private let latency: TimeSpan
  private let taskTimes: RunTimes
  private var dice: SeededRandom

  private var master = MasterCore()
  private var cores: [RackCore] = []
  private var nodes: [NodeNumber: DistantNode] = [:]
  private var queue = Heap<ScheduledEvent>()
  private var scheduled = 0
  private var now: Int64 = 0
  private var requests: UInt64 = 0
  /// The CPU time of ended tasks, in core-microseconds.
  private var worked: Int64 = 0
  private var since: Int64 = 0
  package private(set) var ended = 0
  package private(set) var messages = 0

  /// A node that starts launches in their order, as soon as a core is free.
  private struct DistantNode {
    var rack: Int
    var free: Int
    var waiting: [TaskAttempt] = []
  }

  private struct ScheduledEvent: Comparable {
    enum ScheduledAction {
      case toMaster(MasterEvent)
      case toRack(Int, RackEvent)
      case end(NodeNumber, TaskAttempt, started: Int64)
    }

    var time: Int64
    var number: Int
    var kind: ScheduledAction

    static func < (a: ScheduledEvent, b: ScheduledEvent) -> Bool { (a.time, a.number) < (b.time, b.number) }
    static func == (a: ScheduledEvent, b: ScheduledEvent) -> Bool { a.number == b.number }
  }

  /// - Parameters:
  ///   - racks: the number of racks.
  ///   - nodesPerRack: the number of nodes in each rack.
  ///   - coresPerNode: the number of cores in each node. A task takes one core.
  ///   - latency: the time that a message between master and rack takes.
  ///   - taskTimes: the run times of tasks.
  ///   - seed: the seed for these run times.
  package init(
    racks: Int,
    nodesPerRack: Int,
    coresPerNode: Int,
    latency: TimeSpan,
    taskTimes: RunTimes,
    seed: UInt64 = 1
  ) {
    self.racks = racks
    self.nodesPerRack = nodesPerRack
    self.coresPerNode = coresPerNode
    self.latency = latency
    self.taskTimes = taskTimes
    dice = SeededRandom(seed)
    toMaster(.leading(Term(1)))
    for rack in 0..<racks {
      cores.append(RackCore())
      let hello = RackHello(rack: "rack-\(rack)", address: "rack-\(rack)", incarnation: UInt64(rack) + 1)
      toMaster(.rackConnected(Self.session(rack), hello))
      for i in 0..<nodesPerRack {
        toMaster(.nodeLocated(request(), node: "node-\(rack)-\(i)", rack: hello.rack))
        let number = NodeNumber(UInt32(rack * nodesPerRack + i) + 1)
        nodes[number] = DistantNode(rack: rack, free: coresPerNode)
        toRack(rack, .nodeConnected(SessionNumber(UInt64(number.rawValue)), registration(of: number)))
      }
    }
  }

  private static func session(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack) + 1) }

  private func registration(of node: NodeNumber) -> NodeRegistration {
    NodeRegistration(
      node: node,
      name: "node-\(node)",
      incarnation: UInt64(node.rawValue),
      address: "",
      total: Resources(cpuMillis: Int64(coresPerNode) * 1_000, memory: 1 << 40)
    )
  }

  private mutating func request() -> RequestNumber {
    requests += 1
    return RequestNumber(requests)
  }

  /// Submits `count` tasks of one core each.
  package mutating func submit(_ count: Int) {
    var spec = JobSpec(id: JobID("bag"), name: "bag")
    spec.templates = [TaskTemplate(command: ["run"], resources: Resources(cpuMillis: 1_000))]
    for i in 0..<count { spec.append(name: "t\(i)", template: 0, arguments: [], after: []) }
    toMaster(.submitted(request(), spec))
  }

  /// Runs the cluster for some virtual time.
  package mutating func run(for span: TimeSpan) {
    let last = now + span.microseconds
    while true {
      let deadlines = cores.map(\.nextDeadline) + [master.nextDeadline]
      let due = deadlines.compactMap { $0?.microseconds }.min() ?? .max
      let next = min(queue.min?.time ?? .max, due)
      guard next <= last else { break }
      now = max(now, next)
      if due <= now {
        // Heartbeats keep the nodes from being lost.
        for (number, node) in nodes.sorted(by: { $0.key < $1.key }) {
          handle(node.rack, [.nodeBeat(SessionNumber(UInt64(number.rawValue)), number)], decides: false)
        }
        for rack in cores.indices { handle(rack, []) }
        turn([])
      }
      while let event = queue.min, event.time <= now {
        _ = queue.popMin()
        take(event.kind)
      }
    }
    now = last
  }

  /// The share of all CPU time that tasks have used since the last `forget`.
  package var utilization: Double {
    Double(worked + running) / Double((now - since) * Int64(racks * nodesPerRack * coresPerNode))
  }

  /// Starts a new measurement of the utilization.
  package mutating func forget() {
    worked = -running
    since = now
  }

  /// The CPU time that running tasks have used so far, in core-microseconds.
  private var running: Int64 {
    queue.unordered.reduce(Int64(0)) { sum, event in
      if case .end(_, _, let started) = event.kind { sum + now - started } else { sum }
    }
  }

  // MARK: Messages

  private mutating func schedule(_ kind: ScheduledEvent.ScheduledAction, after span: TimeSpan) {
    scheduled += 1
    queue.insert(ScheduledEvent(time: now + span.microseconds, number: scheduled, kind: kind))
  }

  private mutating func toMaster(_ event: MasterEvent) { schedule(.toMaster(event), after: latency) }
  private mutating func toRack(_ rack: Int, _ event: RackEvent) {
    schedule(.toRack(rack, event), after: .zero)
  }

  private mutating func take(_ kind: ScheduledEvent.ScheduledAction) {
    switch kind {
    case .toMaster(let event): turn([event])
    case .toRack(let rack, let event): handle(rack, [event])
    case .end(let number, let name, let started):
      worked += now - started
      ended += 1
      guard var node = nodes[number] else { return }
      node.free += 1
      nodes[number] = node
      var end = TaskEnd(
        attempt: name.attempt,
        task: name.task,
        node: number,
        ended: WallTime(microseconds: now)
      )
      end.started = WallTime(microseconds: started)
      handle(
        node.rack,
        [.nodeReported(SessionNumber(UInt64(number.rawValue)), number, NodeReport(ends: [end]))]
      )
      start(on: number)
    }
  }

  private mutating func turn(_ events: [MasterEvent]) {
    let time = Now(boot: Instant(microseconds: now), wall: WallTime(microseconds: now))
    var effects: [MasterEffect] = []
    for event in events { master.handle(event, at: time, into: &effects) }
    master.decide(at: time, into: &effects)
    for effect in effects {
      switch effect {
      case .assign(let session, let assignment):
        schedule(
          .toRack(Int(session.rawValue) - 1, .masterConnected(session, assignment)),
          after: latency
        )
      case .order(let session, let commands):
        messages += 1
        schedule(.toRack(Int(session.rawValue) - 1, .masterOrdered(session, commands)), after: latency)
      default: break
      }
    }
  }

  private mutating func handle(_ rack: Int, _ events: [RackEvent], decides: Bool = true) {
    let time = Now(boot: Instant(microseconds: now), wall: WallTime(microseconds: now))
    var effects: [RackEffect] = []
    for event in events { cores[rack].handle(event, at: time, into: &effects) }
    if decides { cores[rack].decide(at: time, into: &effects) }
    for effect in effects {
      switch effect {
      case .state(_, let report): toMaster(.rackRegistered(Self.session(rack), report))
      case .report(_, let report):
        messages += 1
        toMaster(.rackReported(Self.session(rack), report))
      case .order(_, let number, let commands):
        nodes[number]?.waiting += commands.launches.launches.map {
          TaskAttempt(attempt: $0.attempt, task: $0.task)
        }
        start(on: number)
      case .welcome, .refuse: break
      }
    }
  }

  private mutating func start(on number: NodeNumber) {
    guard var node = nodes[number] else { return }
    var starts: [TaskStart] = []
    while node.free > 0, !node.waiting.isEmpty {
      let name = node.waiting.removeFirst()
      node.free -= 1
      let wall = WallTime(microseconds: now)
      starts.append(TaskStart(attempt: name.attempt, task: name.task, node: number, started: wall))
      schedule(.end(number, name, started: now), after: taskTimes.draw(&dice))
    }
    nodes[number] = node
    guard !starts.isEmpty else { return }
    handle(
      node.rack,
      [.nodeReported(SessionNumber(UInt64(number.rawValue)), number, NodeReport(starts: starts))]
    )
  }
}
