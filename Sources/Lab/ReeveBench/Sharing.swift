import ReeveCore
import ReeveModel
import ReeveSimulation

/// Measures the allocator alone, in this process, with frameworks that want more than there is.
struct SharingScenario: Scenario {
  let name = "sharing"
  let summary = "Speed and fairness with 200 frameworks in 10 roles on 40 racks"

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var decisions: [Double] = []
    var fairness: [Double] = []
    for _ in 0..<setting.repeats {
      var load = SharingLoad()
      load.run(rounds: 200)
      decisions += load.decisions
      fairness += load.jainIndices
    }
    let samples = Samples(decisions)
    report(Figure("sharing.decision_p50", samples.median * 1e6, "us"))
    report(Figure("sharing.decision_p99", samples.percentile(99) * 1e6, "us"))
    report(Figure("sharing.jain_index_min", Samples(fairness).minimum, ""))
    // This part runs in virtual time, so its result is the same on every machine.
    var hoarded = HoardedCluster(workers: 3, taskTimes: .exponential(mean: .seconds(5)))
    hoarded.run(for: .seconds(120))
    report(Figure("sharing.hoarded_utilization", hoarded.utilization(after: .seconds(20)), ""))
  }
}

/// Frameworks that accept every offer, and racks that end their oldest tasks.
struct SharingLoad {
  /// The time per offered slice in each turn that has made offers, in seconds.
  private(set) var decisions: [Double] = []

  private static let racks = 40
  private static let frameworks = 200
  private static let roles = 10
  private static let rack = Resources(cpuMillis: 25 * 64_000, memory: 25 << 38, disk: 1 << 50)

  private var core = MasterCore()
  private var effects: [MasterEffect] = []
  private var now: Int64 = 0
  private var requests: UInt64 = 0
  private var accepts = 0
  /// For each rack, the last batch and the running tasks with the oldest first.
  private var lastBatchByRack = [UInt64](repeating: 0, count: Self.racks)
  private var running = [[TaskAttempt]](repeating: [], count: Self.racks)
  private var offers: [(SessionNumber, FrameworkOffer)] = []

  private static func rackSession(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack) + 1) }
  private static func session(_ framework: Int) -> SessionNumber { SessionNumber(UInt64(framework) + 1_000) }

  /// The shape of a framework's tasks. All frameworks of a role have the same shape.
  private static func shape(_ framework: Int) -> Resources {
    let role = Int64(framework % roles)
    return Resources(cpuMillis: 1_000 * (1 + role % 4), memory: (1 + role) << 30)
  }

  /// Runs the load.
  /// - Parameter rounds: the number of rounds. In each round, a rack ends some tasks, and the master offers
  ///   the freed resources.
  mutating func run(rounds: Int) {
    begin()
    for rack in 0..<Self.racks { fill(rack) }
    decisions = []
    for round in 0..<rounds { end(100, on: round % Self.racks) }
  }

  private mutating func begin() {
    turn(.leading(Term(1)))
    for rack in 0..<Self.racks {
      let hello = RackHello(rack: "rack-\(rack)", address: "rack-\(rack)", incarnation: 1)
      turn(.rackConnected(Self.rackSession(rack), hello))
      turn(.nodeLocated(request(), node: "node-\(rack)", rack: hello.rack))
      turn(.rackRegistered(Self.rackSession(rack), RackReport()))
    }
    for framework in 0..<Self.frameworks {
      let info = FrameworkInfo(id: JobID("f-\(framework)"), role: "role-\(framework % Self.roles)")
      turn(.frameworkSubscribed(Self.session(framework), info))
      let demand = ShapeDemand(key: 1, resources: Self.shape(framework), count: 1_000_000)
      turn(.frameworkSaid(Self.session(framework), request(), .demand([demand])))
    }
  }

  private mutating func fill(_ rack: Int) {
    for _ in 0..<3 {
      report(on: rack, ending: [])
      answer()
    }
  }

  private mutating func end(_ count: Int, on rack: Int) {
    let endedAttempts = running[rack].prefix(count)
    running[rack].removeFirst(endedAttempts.count)
    report(on: rack, ending: Array(endedAttempts))
    answer()
  }

  private mutating func report(on rack: Int, ending endedAttempts: [TaskAttempt]) {
    var report = RackReport()
    report.countedIn = lastBatchByRack[rack]
    report.ends = endedAttempts.map {
      TaskEnd(attempt: $0.attempt, task: $0.task, node: NodeNumber(UInt32(rack) + 1))
    }
    let assignedResources = core.state.registry.racks[rack].assigned - resources(of: endedAttempts)
    let free = Self.rack - assignedResources
    let profile = endedAttempts.isEmpty ? NodeProfile(name: "node-\(rack)", total: Self.rack) : nil
    report.offer = RackOffer(nodes: [
      NodeOffer(node: NodeNumber(UInt32(rack) + 1), free: free, profile: profile)
    ])
    let countBefore = offers.count
    let time = turn(.rackReported(Self.rackSession(rack), report))
    let slices = offers[countBefore...].reduce(0) { $0 + $1.1.count }
    if slices > 0 { decisions.append(time / Double(slices)) }
  }

  private func resources(of endedAttempts: [TaskAttempt]) -> Resources {
    endedAttempts.reduce(.zero) { sum, name in
      guard let active = core.state.active[name.task] else { return sum }
      return sum + core.state.templates[active.template.index].resources
    }
  }

  private mutating func answer() {
    while !offers.isEmpty {
      let openOffers = offers
      offers = []
      for (session, offer) in openOffers {
        accepts += 1
        let framework = Int(session.rawValue) - 1_000
        let spec = JobSpec(filling: offer, of: JobID("f-\(framework)"), accept: accepts)
        turn(.frameworkSaid(session, request(), .accept([offer.id], spec, hasRoom: true)))
      }
    }
  }

  private mutating func request() -> RequestNumber {
    requests += 1
    return RequestNumber(requests)
  }

  /// - Returns: the CPU time of the turn, in seconds.
  @discardableResult private mutating func turn(_ event: MasterEvent) -> Double {
    now += 1
    effects.removeAll(keepingCapacity: true)
    var watch = Stopwatch()
    watch.during {
      core.handle(event, at: .turn(now), into: &effects)
      core.decide(at: .turn(now), into: &effects)
    }
    for effect in effects {
      switch effect {
      case .order(let session, let commands):
        let rack = Int(session.rawValue) - 1
        if commands.batch > 0 { lastBatchByRack[rack] = commands.batch }
        running[rack] += commands.launches.launches.map { TaskAttempt(attempt: $0.attempt, task: $0.task) }
      case .offered(let session, let newOffers): offers += newOffers.map { (session, $0) }
      default: break
      }
    }
    return watch.time.seconds
  }

  /// The fairness among the frameworks of each role, from 0 to 1 (Jain, Chiu and Hawe, 1984).
  var jainIndices: [Double] {
    (0..<Self.roles).map { role in
      let frameworks = core.state.frameworks
      let shares = frameworks.live.filter { frameworks[$0].info.role == "role-\(role)" }.map {
        frameworks[$0].used.standard.dominantShare(of: Self.rack)
      }
      let sum = shares.reduce(0, +)
      let squares = shares.reduce(0) { $0 + $1 * $1 }
      return squares > 0 ? sum * sum / (Double(shares.count) * squares) : 1
    }
  }
}
