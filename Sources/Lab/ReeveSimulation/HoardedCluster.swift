import ReeveCore
package import ReeveModel

/// Simulates a cluster that several frameworks share with one that never answers its offers.
///
/// The master's core is real and runs in virtual time. The other frameworks have more tasks than fit.
package struct HoardedCluster {
  /// The share of the cluster that tasks use, measured ten times per second.
  private var utilizationSamples: [Double] = []
  /// The number of offers to the framework that never answers.
  package private(set) var hoarded = 0

  private static let racks = 4
  private static let rack = Resources(cpuMillis: 100_000, memory: 400 << 30, disk: 1 << 40)
  private static let slot = Resources(cpuMillis: 1_000, memory: 4 << 30)
  private static let hoarder = SessionNumber(1_000)
  private static let step: Int64 = 10_000

  private var core = MasterCore()
  private var random: SeededRandom
  private let taskTimes: RunTimes
  private var now: Int64 = 0
  private var requests: UInt64 = 0
  private var accepts = 0
  private var ids: [SessionNumber: JobID] = [:]
  private var batches = [UInt64](repeating: 0, count: Self.racks)
  private var running = [[Running]](repeating: [], count: Self.racks)
  private var openOffers: [(SessionNumber, FrameworkOffer)] = []

  private struct Running {
    var name: TaskAttempt
    var ends: Int64
  }

  /// - Parameters:
  ///   - workers: the number of frameworks with tasks, each in its own role.
  ///   - taskTimes: the run times of their tasks.
  ///   - hoardedDemands: the number of demands of the framework that never answers.
  ///   - answerTime: the time to answer that all frameworks declare.
  ///   - seed: the seed for these run times.
  package init(
    workers: Int,
    taskTimes: RunTimes,
    hoardedDemands: UInt32 = 1,
    answerTime: TimeSpan = .zero,
    seed: UInt64 = 1
  ) {
    self.taskTimes = taskTimes
    random = SeededRandom(seed)
    turn(.leading(Term(1)))
    for rack in 0..<Self.racks {
      let hello = RackHello(rack: "rack-\(rack)", address: "rack-\(rack)", incarnation: 1)
      turn(.rackConnected(Self.session(rack), hello))
      turn(.nodeLocated(request(), node: "node-\(rack)", rack: hello.rack))
      turn(.rackRegistered(Self.session(rack), RackReport()))
    }
    for index in 0...workers {
      let session = SessionNumber(Self.hoarder.rawValue + UInt64(index))
      let id = JobID(session == Self.hoarder ? "hoarder" : "worker-\(index)")
      ids[session] = id
      turn(.frameworkSubscribed(session, FrameworkInfo(id: id, role: id.text, answerTime: answerTime)))
      let demands = (1...(session == Self.hoarder ? hoardedDemands : 1)).map {
        ShapeDemand(key: $0, resources: Self.slot, count: 1_000_000)
      }
      turn(.frameworkSaid(session, request(), .demand(demands)))
    }
  }

  private static func session(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack) + 1) }

  /// Runs the cluster for some virtual time.
  package mutating func run(for span: TimeSpan) {
    let end = now + span.microseconds
    while now < end {
      now += Self.step
      for rack in 0..<Self.racks { report(on: rack) }
      if now % 100_000 == 0 { utilizationSamples.append(used) }
    }
  }

  /// The mean utilization after `span`. The time before that is left out, because the cluster is empty at
  /// first.
  package func utilization(after span: TimeSpan) -> Double {
    let countedSamples = utilizationSamples.dropFirst(Int(span.microseconds / 100_000))
    return countedSamples.reduce(0, +) / Double(max(1, countedSamples.count))
  }

  private var used: Double {
    let assigned = core.state.registry.racks.reduce(Resources.zero) { $0 + $1.assigned }
    return assigned.dominantShare(of: Self.rack * Self.racks)
  }

  private mutating func report(on rack: Int) {
    let endedAttempts = running[rack].filter { $0.ends <= now }.map(\.name)
    running[rack].removeAll { $0.ends <= now }
    var report = RackReport()
    report.countedIn = batches[rack]
    report.ends = endedAttempts.map {
      TaskEnd(attempt: $0.attempt, task: $0.task, node: NodeNumber(UInt32(rack) + 1))
    }
    let free = Self.rack - core.state.registry.racks[rack].assigned + Self.slot * endedAttempts.count
    let profile = NodeProfile(name: "node-\(rack)", total: Self.rack)
    report.offer = RackOffer(nodes: [
      NodeOffer(node: NodeNumber(UInt32(rack) + 1), free: free, profile: profile)
    ])
    turn(.rackReported(Self.session(rack), report))
    while let (session, offer) = openOffers.popLast() { accept(offer, on: session) }
  }

  private mutating func accept(_ offer: FrameworkOffer, on session: SessionNumber) {
    guard let id = ids[session] else { return }
    accepts += 1
    let spec = JobSpec(filling: offer, of: id, accept: accepts)
    turn(.frameworkSaid(session, request(), .accept([offer.id], spec, hasRoom: true)))
  }

  private mutating func request() -> RequestNumber {
    requests += 1
    return RequestNumber(requests)
  }

  private mutating func turn(_ event: MasterEvent) {
    let time = Now(boot: Instant(microseconds: now), wall: WallTime(microseconds: now))
    var effects: [MasterEffect] = []
    core.handle(event, at: time, into: &effects)
    core.decide(at: time, into: &effects)
    for effect in effects {
      switch effect {
      case .order(let session, let commands):
        let rack = Int(session.rawValue) - 1
        if commands.batch > 0 { batches[rack] = commands.batch }
        running[rack] += commands.launches.launches.map {
          Running(
            name: TaskAttempt(attempt: $0.attempt, task: $0.task),
            ends: now + taskTimes.draw(&random).microseconds
          )
        }
      case .offered(Self.hoarder, let offers): hoarded += offers.count
      case .offered(let session, let offers): openOffers += offers.map { (session, $0) }
      default: break
      }
    }
  }
}
