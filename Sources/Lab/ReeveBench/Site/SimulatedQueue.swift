import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveSimulation

/// Measures the master's core with the work of `site-queue`, in virtual time and without queries.
struct SimulatedQueueScenario: Scenario {
  let name = "site-ends"
  let summary = "Master's CPU time for each end of a task with that queue, simulated"

  /// After this time, the burst of planning is used up, and the first claims have been used.
  private static let warmUp = TimeSpan.seconds(30)
  private static let period = TimeSpan.seconds(60)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let workload = QueueWorkload(nodes: setting.virtualNodes, size: setting.queue)
    let cluster = VirtualCluster(workload.nodes, policy: .ofNewCluster, linkDelay: .milliseconds(1))
    cluster.drawRunTimes(from: .exponential(mean: workload.meanRunTime))
    var number = 0
    func runWithArrivals(until isDone: () -> Bool) throws {
      while !isDone() {
        try Task.checkCancellation()
        cluster.submit(workload.job(workload.initialCount + number))
        number += 1
        cluster.run(for: workload.interval)
        if let refusal = cluster.refusals.first { throw refusal }
      }
    }
    for number in 0..<workload.initialCount { cluster.submit(workload.job(number)) }
    let start = cluster.now + Self.warmUp
    try runWithArrivals { cluster.now >= start }
    var turns = TurnTally(since: cluster.now)
    cluster.startTiming(by: BootClock.threadTime)
    cluster.observeTimedTurns { [unowned cluster] in turns.add($0, $1, rounds: $2, at: cluster.now) }
    // A small cluster needs longer for its first end.
    try runWithArrivals { cluster.now >= start + Self.period && turns.endCount > 0 }
    for figure in turns.figures(name, until: cluster.now) { report(figure) }
    report(Figure("\(name).cpus_busy", 100 * cluster.cpuUse(during: start..<cluster.now), "%"))
  }
}

/// Sums up the turns of a master, with those apart that have run a slice of planning.
private struct TurnTally {
  private let start: TimeSpan
  private(set) var endCount = 0
  private var others = (time: Duration.zero, endCount: 0)
  private var planningTime = Duration.zero
  private var longestTurn = Duration.zero
  private var lastPassEnd: TimeSpan
  private var longestPassSeconds = 0.0
  private var lastRounds: RoundCounts?

  init(since start: TimeSpan) {
    self.start = start
    lastPassEnd = start
  }

  mutating func add(_ time: Duration, _ effects: [MasterEffect], rounds: RoundCounts, at now: TimeSpan) {
    defer { lastRounds = rounds }
    guard let lastRounds else { return }
    var count = 0
    for case .record(.ended(let ends)) in effects { count += ends.count }
    endCount += count
    longestTurn = max(longestTurn, time)
    if rounds.slices > lastRounds.slices {
      planningTime += time
    } else {
      others.time += time
      others.endCount += count
    }
    guard rounds.passes > lastRounds.passes else { return }
    longestPassSeconds = max(longestPassSeconds, now.seconds - lastPassEnd.seconds)
    lastPassEnd = now
  }

  func figures(_ name: String, until end: TimeSpan) -> [Figure] {
    let seconds = end.seconds - start.seconds
    return [
      Figure("\(name).ends_per_second", Double(endCount) / seconds, "tasks/s"),
      Figure("\(name).master_per_end", others.time.milliseconds / Double(max(1, others.endCount)), "ms"),
      Figure("\(name).planning", 100 * planningTime.seconds / seconds, "%"),
      Figure("\(name).pass_interval_max", max(longestPassSeconds, end.seconds - lastPassEnd.seconds), "s"),
      Figure("\(name).turn_max", longestTurn.milliseconds, "ms"),
    ]
  }
}
