import ReeveCore
import ReeveModel

/// A master's core with 40 simulated racks. They start tasks at once, and end them with the next report.
struct MasterLoad {
  private(set) var deciding = Stopwatch()
  private(set) var ended = 0
  private var unfinished = 0

  private static let racks = 40

  private var core = MasterCore()
  private var racks = (0..<Self.racks).map { FakeRack(number: $0) }
  private var effects: [MasterEffect] = []
  private var now: Int64 = 0
  private var submitted = 0
  /// The recorded entries. `nil`: they aren't kept.
  var entries: [JournalEntry]?
  /// Microseconds that are added to the wall time.
  var wallOffset: Int64 = 0

  var time: Now {
    Now(boot: Now.turn(now).boot, wall: WallTime(microseconds: Now.turn(now).wall.microseconds + wallOffset))
  }

  /// Runs jobs of 100,000 tasks.
  /// - Throws: a refusal if the racks stop before all tasks have ended.
  mutating func run(jobs: Int) throws {
    begin()
    submit(jobs: jobs, tasksPerJob: 100_000)
    try finish()
  }

  /// Submits jobs, each in its own turn.
  mutating func submit(jobs: Int, tasksPerJob: Int) {
    let specs = (0..<jobs).map { _ in
      submitted += 1
      var spec = JobSpec.trues(tasksPerJob)
      spec.id = JobID("job-\(submitted)")
      return spec
    }
    for spec in specs { turn(.submitted(RequestNumber(1), spec)) }
    unfinished += jobs * tasksPerJob
  }

  /// Runs all submitted tasks to their end.
  /// - Throws: a refusal if the racks stop before that.
  mutating func finish() throws {
    while unfinished > 0 {
      let endedBefore = ended
      for i in racks.indices {
        turn(.rackReported(racks[i].session, racks[i].report(at: time.wall)))
      }
      unfinished -= ended - endedBefore
      if ended == endedBefore, racks.allSatisfy(\.isIdle) {
        throw Refusal(.unavailable, "the racks made no progress after \(ended) tasks")
      }
    }
  }

  /// Disconnects the racks, so that no more tasks are assigned.
  mutating func disconnect() {
    for rack in racks { turn(.rackDisconnected(rack.session)) }
  }

  /// Connects the racks. This time isn't counted.
  mutating func begin() {
    turn(.leading(Term(1)))
    for i in racks.indices {
      turn(.rackConnected(racks[i].session, racks[i].hello))
      turn(.nodeLocated(RequestNumber(UInt64(i)), node: "node-\(i)", rack: racks[i].hello.rack))
      turn(.rackRegistered(racks[i].session, racks[i].report(at: .none)))
    }
    deciding = Stopwatch()
    ended = 0
  }

  private mutating func turn(_ event: MasterEvent) {
    now += 1
    let time = time
    var replies: [MasterEvent] = []
    deciding.during {
      core.handle(event, at: time, into: &effects)
      core.decide(at: time, into: &effects)
    }
    for effect in effects {
      switch effect {
      case .order(let session, let commands): racks[Int(session.rawValue) - 1].apply(commands)
      case .record(let entry):
        if case .ended(let ends) = entry { ended += ends.count }
        entries?.append(entry)
      // A master that replays the entries fills the archive.
      case .archive: replies.append(.archived(isStored: true))
      case .lookUp(let number, _): replies.append(.lookedUp(number, .success([])))
      default: break
      }
    }
    effects.removeAll(keepingCapacity: true)
    for reply in replies { turn(reply) }
  }
}

/// A simulated rack, which keeps account of its resources.
private struct FakeRack {
  let session: SessionNumber
  let hello: RackHello
  private let node: NodeNumber
  private let total = Resources(cpuMillis: 1_000_000, memory: 1 << 40, disk: 1 << 40)
  private var free: Resources
  private var need = TaskTemplate.defaultResources
  private var shapes: [NumberedShape] = []
  private var waiting: [TaskAttempt] = []
  private var running: [TaskAttempt] = []
  private var countedIn: UInt64 = 0

  init(number: Int) {
    session = SessionNumber(UInt64(number) + 1)
    hello = RackHello(rack: "rack-\(number)", address: "127.0.0.1:1", incarnation: UInt64(number) + 1)
    node = NodeNumber(UInt32(number) + 1)
    free = total
  }

  var isIdle: Bool { waiting.isEmpty && running.isEmpty }

  mutating func apply(_ commands: RackCommands) {
    shapes += commands.shapes
    countedIn = max(countedIn, commands.batch)
    waiting += commands.launches.launches.map { TaskAttempt(attempt: $0.attempt, task: $0.task) }
  }

  /// Ends all running tasks, and starts waiting ones as far as they fit.
  mutating func report(at time: WallTime) -> RackReport {
    var report = RackReport()
    report.countedIn = countedIn
    report.ends = running.map {
      TaskEnd(attempt: $0.attempt, task: $0.task, node: node, started: time, ended: time)
    }
    free += need * running.count
    running = Array(waiting.prefix(need.count(in: free)))
    waiting.removeFirst(running.count)
    free -= need * running.count
    report.started = running.map {
      TaskStart(attempt: $0.attempt, task: $0.task, node: node, started: time)
    }
    let profile = countedIn == 0 ? NodeProfile(name: "node-\(node.index - 1)", total: total) : nil
    report.offer = RackOffer(
      nodes: [NodeOffer(node: node, free: free, occupants: running.count, profile: profile)],
      backlog: waiting.isEmpty
        ? [] : shapes.map { RackOffer.ShapeBacklog(shape: $0.number, count: waiting.count) }
    )
    return report
  }
}
