package import ReeveCore
package import ReeveModel

/// Random events in the life of a master, repeatable by seed.
///
/// They include job graphs, racks, nodes, starts, ends, losses, returned tasks, cancels and new terms.
package struct RandomHistory {
  package internal(set) var story = MasterStory()
  var random: SeededRandom
  /// Sessions of the subscribed frameworks, by ID.
  var sessions: [String: SessionNumber] = [:]
  var streams: UInt64 = 0
  var accepts = 0
  private var jobs = 0
  private var additions = 0
  private static let racks = 3

  package init(seed: UInt64) { random = SeededRandom(seed) }

  /// All journal entries so far.
  package var entries: [JournalEntry] { story.entries }

  package mutating func live(_ steps: Int) {
    connectAll()
    for _ in 0..<steps { step() }
  }

  private mutating func step() {
    story.time += Int64.random(in: 1...50, using: &random)
    switch Int.random(in: 0..<60, using: &random) {
    case 0..<5: submit()
    case 5..<12: offer()
    case 12..<20:
      report { [attempts = some { $0 == .assigned }, story] in $0.started = attempts.map { story.start($0) } }
    case 20..<32: end()
    case 32: giveBack { $0.returned = $1 }
    case 33, 34: lose()
    case 35: mark()
    case 36: cancel()
    case 37: connect(Int.random(in: 0..<Self.racks, using: &random))
    case 38:
      story = MasterStory(after: story.entries)
      sessions = [:]
      connectAll()
    case 39: forget()
    case 41..<46: lose()
    case 46, 47: order()
    case 48: add()
    case 49: story.turn(.ordered(story.request(), .close, [randomJob()]))
    case 50..<59: share()
    default: _ = story.place("node-\(Int.random(in: 0..<9, using: &random))")
    }
  }

  private mutating func submit() {
    jobs += 1
    let count = Int.random(in: 1...30, using: &random)
    let isGraph = Bool.random(using: &random)
    let edges = (0..<count).map { i in
      isGraph && i > 0 && Bool.random(using: &random)
        ? (0..<Int.random(in: 1...3, using: &random)).map { _ in
          UInt32.random(in: 0..<UInt32(i), using: &random)
        } : []
    }
    let cores = Int.random(in: 1...4, using: &random)
    var spec = JobSpec.of(count, id: "job-\(jobs)", cores: cores, edges: edges)
    // A task with dependencies refers to an output of the first one.
    spec.arguments = PackedLists()
    for edge in edges { spec.arguments.append(edge.first.map { ["%{t\($0).n}"] } ?? ["1"]) }
    if Bool.random(using: &random) { spec.templates[0].onNodeLoss = .wait }
    if Bool.random(using: &random) { spec.templates[0].retry = RetryRule(limit: 2, delay: .milliseconds(20)) }
    if random.one(in: 3) { spec.templates[0].mayGrow(from: 1 << 30, to: 5 << 30) }
    if random.one(in: 3) {
      let entry = UInt32.random(in: 0..<UInt32(count), using: &random)
      let run = TaskArray.IndexRun(first: 3, step: 2, count: UInt32.random(in: 1...9, using: &random))
      spec.arrays = [TaskArray(entry: entry, runs: [run], parallel: UInt32.random(in: 0...3, using: &random))]
    }
    if random.one(in: 3), jobs > 1 {
      spec.externalDependencies = [
        ExternalDependency(
          entry: 0,
          job: JobID("job-\(Int.random(in: 1..<jobs, using: &random))"),
          DependencyKind(DependencyKind.Condition.withinJob.randomElement(using: &random) ?? .ended)
        )
      ]
    }
    spec.isOpen = random.one(in: 4)
    let request = story.request()
    story.turn(.submitted(request, spec))
  }

  /// Adds tasks to a job, which may be closed.
  private mutating func add() {
    guard jobs > 0 else { return }
    additions += 1
    var spec = JobSpec.of(Int.random(in: 1...5, using: &random), id: randomJob().job)
    spec.name = ""
    spec.addition = "more-\(additions)"
    spec.taskNames = PackedStrings((0..<spec.entryCount).map { "\(spec.addition)-\($0)" })
    if random.one(in: 2) {
      spec.externalDependencies = [ExternalDependency(entry: 0, job: JobID(""), task: "t0")]
    }
    story.turn(.submitted(story.request(), spec))
  }

  private mutating func randomJob() -> TaskSelector {
    TaskSelector(job: JobID("job-\(Int.random(in: 1...max(1, jobs), using: &random))"))
  }

  // MARK: Racks

  private func session(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack) + 1) }

  private mutating func connect(_ rack: Int) {
    // Registers about half of the attempts.
    var registration = RackReport()
    registration.waiting = some { $0 == .assigned }.map(story.named)
    registration.started = some { $0 == .running }.map { story.start($0) }
    let incarnation = UInt64.random(in: 1...3, using: &random)
    story.connect("rack-\(rack)", on: session(rack), incarnation: incarnation, registering: registration)
  }

  private mutating func connectAll() {
    for rack in 0..<Self.racks {
      connect(rack)
      _ = story.place("node-\(rack)", rack: "rack-\(rack)")
    }
  }

  private mutating func offer() {
    let rack = Int.random(in: 0..<Self.racks, using: &random)
    story.offer(.cores(Int.random(in: 0...16, using: &random), memory: 64), on: session(rack))
  }

  private mutating func report(_ fill: (inout RackReport) -> Void) {
    let rack = Int.random(in: 0..<Self.racks, using: &random)
    story.report(on: session(rack), fill)
  }

  /// Chooses random tasks whose state is wanted. Returns their numbers.
  private mutating func some(_ isWanted: (TaskState) -> Bool) -> [Int] {
    let state = story.core.state
    return (0..<state.jobs.taskCount).map { $0 + 1 }.filter {
      state.state(of: TaskNumber(UInt64($0))).map(isWanted) ?? false && Bool.random(using: &random)
    }
  }

  private mutating func end() {
    let ends = some(\.hasAttempt).map { task in
      var end = story.end(task, random.one(in: 4) ? random.one(in: 2) ? .outOfMemory : .exitCode : .none)
      end.status = end.reason == .none ? 0 : Int32.random(in: -9...9, using: &random)
      end.usage.cpu = TimeSpan(microseconds: Int64.random(in: 0...9, using: &random))
      if end.reason != .none {
        let tail = [UInt8](repeating: 7, count: Int.random(in: 0...20, using: &random))
        end.detail = TaskEnd.Detail(message: "failed", stdoutTail: tail, stderrTail: tail)
      } else if task % 3 == 0 {
        end.detail = TaskEnd.Detail(outputs: .of(("n", "\(task)")))
      }
      return end
    }
    report { $0.ends = ends }
  }

  private mutating func giveBack(_ fill: (inout RackReport, [TaskAttempt]) -> Void) {
    let attempts = some(\.hasAttempt).map(story.named)
    report { fill(&$0, attempts) }
  }

  /// Loses a node. The rack reports some attempts as lost on it.
  private mutating func lose() {
    let node = NodeNumber(UInt32(Int.random(in: 1...max(1, nodeCount), using: &random)))
    let attempts = some(\.hasAttempt).map { story.lost($0, on: node) }
    report {
      $0.nodes = [.node(node, .lost, .cores(4))]
      $0.lost = attempts
    }
  }

  private mutating func forget() {
    // Keeps the first node, because tasks start and end there.
    let name = "node-\(Int.random(in: 1..<9, using: &random))"
    guard let node = story.core.state.registry.node(named: name) else { return }
    if random.one(in: 2) { report { $0.nodes = [.node(node, .lost, .cores(4))] } }
    let request = story.request()
    story.turn(.forgetRequested(request, node: name))
  }

  private var nodeCount: Int { story.core.state.registry.nodes.count }

  private mutating func mark() {
    let isLost = Bool.random(using: &random)
    let nodes = (0..<nodeCount).map { i in
      NodeStatus.node(NodeNumber(UInt32(i) + 1), isLost ? .lost : .up, .cores(4))
    }
    report { $0.nodes = nodes }
  }

  private mutating func cancel() {
    guard jobs > 0 else { return }
    let job = JobID("job-\(Int.random(in: 1...jobs, using: &random))")
    let task = Bool.random(using: &random) ? nil : "t0"
    let request = story.request()
    story.turn(.ordered(request, .cancel, [TaskSelector(job: job, task: task)]))
  }

  private mutating func order() {
    guard jobs > 0 else { return }
    let job = randomJob()
    let commands: [OperatorCommand] = [
      .hold, .release, .priority(Int32.random(in: -2...2, using: &random)),
      .retry(alsoCancelled: Bool.random(using: &random)),
      .policy(PolicySetting(.priority)), .policy(PolicySetting(.sjf)), .policy(PolicySetting(.fair)),
      .policy(PolicySetting(.fcfs, backfills: true)), .policyChange(PolicyChange(placement: .spread)),
    ]
    let order = commands[Int.random(in: 0..<commands.count, using: &random)]
    story.turn(.ordered(story.request(), order, order.isOfCluster ? [] : [job]))
  }
}

extension ClusterState {
  /// Returns all parts of a snapshot, split into small parts.
  package func parts(tasks: Int = 7, bytes: Int = 300) -> [SnapshotPart] {
    var size = PartSize()
    size.tasks = tasks
    size.bytes = bytes
    var parts: [SnapshotPart] = []
    forEachPart(at: WallTime(microseconds: 12), size: size) { parts.append($0) }
    return parts
  }
}
