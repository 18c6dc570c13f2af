import ReeveCore
import ReeveModel

/// A rack's core with simulated nodes, which are filled with tasks and emptied again.
struct RackLoad {
  private(set) var placing = Stopwatch()
  private(set) var ending = Stopwatch()
  private(set) var tasks = 0

  private static let cores: Int64 = 64
  private static let batch = 512
  private static let master = SessionNumber(1)

  private var core = RackCore()
  private var effects: [RackEffect] = []
  private var now: Int64 = 0
  private var lastBatch: UInt64 = 0
  private var lastTask: UInt64 = 0
  private let nodes: Int
  private let template = TaskTemplate(command: ["true"])

  init(nodes: Int) {
    self.nodes = nodes
    let generation = Generation(term: Term(1), number: 1)
    let expectedNodes = (1...UInt32(nodes)).map { RegisteredNode(number: NodeNumber($0), name: "n-\($0)") }
    let assignment = RackAssignment(
      rack: RackNumber(1),
      name: "r",
      term: generation.term,
      generation: generation,
      nodes: expectedNodes
    )
    core.handle(.masterConnected(Self.master, assignment), at: .turn(0), into: &effects)
    for node in expectedNodes {
      let registration = NodeRegistration(
        node: node.number,
        name: node.name,
        incarnation: 1,
        address: "\(node.name):1",
        total: Resources(cpuMillis: Self.cores * 1_000, memory: 1 << 40, disk: 1 << 40)
      )
      core.handle(.nodeConnected(session(of: node.number), registration), at: .turn(0), into: &effects)
    }
    core.decide(at: .turn(0), into: &effects)
    effects = []
  }

  private func session(of node: NodeNumber) -> SessionNumber { SessionNumber(UInt64(node.rawValue) + 1) }

  mutating func run(cycles: Int) {
    for _ in 0..<cycles {
      var placed: [(NodeNumber, NodeCommands)] = []
      for _ in 0..<Int(Self.cores) * nodes / Self.batch { placed += place(nextBatch()) }
      end(placed)
    }
  }

  private mutating func place(_ commands: RackCommands) -> [(NodeNumber, NodeCommands)] {
    now += 1
    placing.during {
      core.handle(.masterOrdered(Self.master, commands), at: .turn(now), into: &effects)
      core.decide(at: .turn(now), into: &effects)
    }
    defer { effects.removeAll(keepingCapacity: true) }
    return effects.compactMap { effect in
      if case .order(_, let node, let commands) = effect { (node, commands) } else { nil }
    }
  }

  private mutating func nextBatch() -> RackCommands {
    var commands = RackCommands()
    lastBatch += 1
    commands.batch = lastBatch
    if lastBatch == 1 {
      commands.shapes = [NumberedShape(number: ShapeNumber(0), shape: template.shape)]
      commands.launches.carry(
        NumberedTemplate(number: TemplateNumber(0), job: JobID("job"), template: template)
      )
    }
    for _ in 0..<Self.batch {
      lastTask += 1
      commands.launches.launches.append(
        LaunchBatch.Launch(
          attempt: AttemptID(term: Term(1), number: lastTask),
          task: TaskNumber(lastTask),
          template: TemplateNumber(0)
        )
      )
      commands.launches.names.append("t-\(lastTask)")
      commands.launches.arguments.append([])
    }
    return commands
  }

  /// Starts, ends and acknowledges all placed tasks.
  private mutating func end(_ placed: [(NodeNumber, NodeCommands)]) {
    now += 1
    var acknowledgement = RackCommands()
    let events = placed.flatMap { node, commands -> [RackEvent] in
      let launches = commands.launches.launches
      let wall = Now.turn(now).wall
      var report = NodeReport()
      report.starts = launches.map {
        TaskStart(attempt: $0.attempt, task: $0.task, node: node, started: wall)
      }
      report.ends = launches.map {
        TaskEnd(attempt: $0.attempt, task: $0.task, node: node, started: wall, ended: wall)
      }
      acknowledgement.acknowledged += launches.map(\.attempt)
      return [.nodeReported(session(of: node), node, report)]
    }
    tasks += acknowledgement.acknowledged.count
    let acknowledged = RackEvent.masterOrdered(Self.master, acknowledgement)
    ending.during {
      for event in events + [acknowledged] { core.handle(event, at: .turn(now), into: &effects) }
      core.decide(at: .turn(now), into: &effects)
    }
    effects.removeAll(keepingCapacity: true)
  }
}
