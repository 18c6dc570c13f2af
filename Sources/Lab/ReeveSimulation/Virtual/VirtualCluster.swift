package import ReeveCore
package import ReeveModel

/// Runs a new cluster with default settings in a `VirtualLoop`, and records its attempts.
package final class VirtualCluster {
  package let nodes: [NodeBlueprint]
  /// The time since the cluster was ready.
  package var now: TimeSpan { loop.time.boot - Self.origin }
  /// All attempts, in the order of their starts.
  package internal(set) var attempts: [ObservedAttempt] = []
  package internal(set) var transfers: [ObservedTransfer] = []
  /// The master's refusals of jobs, commands and requests of frameworks.
  package internal(set) var refusals: [Refusal] = []

  /// The run time of an attempt. `nil`: it never ends. By default, the command's last word gives the seconds.
  package var runTime: (AgentEffect.Spawn) -> TimeSpan? = { spawn in
    let seconds = (spawn.arguments.last ?? spawn.template.command.last).flatMap { Double($0) }
    return seconds.flatMap { $0.isFinite ? .microseconds(Int64(($0 * 1e6).rounded())) : nil }
  }
  package var transferTime: (ObservedTransfer) -> TimeSpan = { _ in .zero }
  /// Receives each start and each end. It must not run the cluster.
  package var onAttempt: ((ObservedAttempt) -> Void)?
  /// Receives each effect of the master, such as its journal entries. It must not run the cluster.
  package var onMasterEffect: ((MasterEffect) -> Void)?

  let loop: VirtualLoop
  var frameworks: [EagerFramework] = []
  /// The indices in `attempts` of the running ones.
  var runningIndices: [AttemptID: Int] = [:]
  /// The number of submitted tasks that haven't succeeded.
  var unfinished = 0
  /// The time of the last submission or end.
  var lastProgress = TimeSpan.zero
  var lastAnswer: Answer?
  private var requests = 0

  /// The cores' clock when the cluster is ready. Nodes register and report their files before that.
  private static let origin = Instant(microseconds: 60_000_000)
  /// An idle cluster that starts no waiting task for this time is stuck. All timers of the cores are shorter.
  private static let stuckAfter = TimeSpan.seconds(3_600)
  /// More passes than this at one instant, without a start, show that cores answer each other endlessly.
  private static let idlePassesMax = 100_000

  /// Starts a cluster and waits until it is ready.
  ///
  /// `linkDelay` is the time of a message between the master and a rack. Other messages take no time.
  package init(
    _ nodes: [NodeBlueprint],
    policy: PolicySetting? = nil,
    linkDelay: TimeSpan = .zero,
    budgets: AllocationBudgets = AllocationBudgets()
  ) {
    self.nodes = nodes
    let boot = Now(boot: Instant(microseconds: 0), wall: WallTime(microseconds: 1_700_000_000_000_000))
    var settings = MasterCore.Settings()
    settings.nodeTimeout = .never
    settings.finishedMax = .unlimited
    settings.budgets = budgets
    loop = VirtualLoop(MasterCore(settings: settings), racks: (nodes.map(\.rack).max() ?? 0) + 1, at: boot)
    loop.linkDelay = linkDelay
    sendToMaster(.leading(Term(1)))
    for i in racks.indices {
      let hello = RackHello(rack: "rack-\(i)", address: "rack-\(i)", incarnation: UInt64(i) + 1)
      sendToMaster(.rackConnected(SessionNumber(peer: i), hello))
    }
    for (i, node) in nodes.enumerated() {
      let agent = AgentCore(
        name: "node-\(i)",
        address: "\(i)",
        incarnation: UInt64(i) + 1,
        total: node.resources,
        attributes: node.attributes,
        units: node.units,
        data: node.files.map { HeldData($0, isCopy: false) },
        at: boot
      )
      loop.add(agent, as: NodeNumber(UInt32(i) + 1), toRack: node.rack)
      sendToMaster(.nodeLocated(nextRequest(), node: "node-\(i)", rack: "rack-\(node.rack)"))
    }
    if let policy { execute(.policy(policy)) }
    run(until: .zero)
  }

  package var master: MasterCore { loop.master }
  package var racks: [RackCore] { loop.racks }
  package var snapshot: ForecastSnapshot { ForecastSnapshot(master, at: loop.time) }
  /// The running attempts, in the order of their starts.
  package var running: [ObservedAttempt] { runningIndices.values.sorted().map { attempts[$0] } }

  /// The mean fraction of all CPUs that attempts held during a period.
  package func cpuUse(during period: Range<TimeSpan>) -> Double {
    attempts.mean(during: period) { Double($0.spawn.template.resources.cpuMillis) }
      / Double(nodes.total.standard.cpuMillis)
  }

  /// Submits a valid job, now or at a later time.
  package func submit(_ job: JobSpec, at time: TimeSpan? = nil) {
    let time = max(time ?? now, now)
    unfinished += job.count
    lastProgress = max(lastProgress, time)
    loop.sendToMaster(.submitted(nextRequest(), job), after: Self.origin + time - loop.time.boot)
  }

  package func execute(_ command: OperatorCommand, _ tasks: [TaskSelector] = []) {
    sendToMaster(.ordered(nextRequest(), command, tasks))
  }

  /// Completes the current instant, and then asks the master.
  package func ask(_ query: Query) -> Answer? {
    run(for: .zero)
    sendToMaster(.asked(nextRequest(), query))
    run(for: .zero)
    return lastAnswer.take()
  }

  /// Draws the run times of all later attempts from a distribution.
  package func drawRunTimes(from times: RunTimes, seed: UInt64 = 1) {
    var chance = SeededRandom(seed)
    runTime = { _ in times.draw(&chance) }
  }

  package func run(for span: TimeSpan) { run(until: now + span) }

  /// Runs all instants up to and including `end`.
  package func run(until end: TimeSpan) {
    while let next = nextTime, next <= end { runInstant(next) }
    loop.advance(to: Self.origin + max(now, end))
  }

  /// Runs until all submitted tasks have succeeded.
  /// - Throws: the master's first refusal, or a refusal if the remaining tasks make no progress.
  package func finish() throws(Refusal) {
    while unfinished > 0 {
      if let refusal = refusals.first { throw refusal }
      guard let next = nextTime, loop.hasPlannedEnds || next <= lastProgress + Self.stuckAfter else {
        throw Refusal(
          .unavailable,
          "the simulated cluster is stuck after \(lastProgress), with \(unfinished) tasks left",
          hint: "report this as a bug, with the command and its files"
        )
      }
      runInstant(next)
    }
  }

  private var nextTime: TimeSpan? { loop.nextTime.map { $0 - Self.origin } }

  private func runInstant(_ next: TimeSpan) {
    loop.advance(to: Self.origin + next)
    var starts = attempts.count
    var idlePasses = 0
    repeat {
      idlePasses = starts == attempts.count ? idlePasses + 1 : 0
      starts = attempts.count
      precondition(idlePasses < Self.idlePassesMax, "the cores exchange messages endlessly at \(now)")
    } while loop.runTurns(for: self)
  }

  /// Requests are numbered from 1. The first ones locate the nodes, in their order.
  func nextRequest() -> RequestNumber {
    requests += 1
    return RequestNumber(UInt64(requests))
  }

  func sendToMaster(_ event: MasterEvent) { loop.sendToMaster(event) }
}
