import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveSimulation
import Synchronization

/// Measures a full cluster with a long queue of different jobs, in which some tens of tasks end per second.
struct SiteQueueScenario: Scenario {
  let name = "site-queue"
  let summary = "Leader's CPU and answers with --jobs waiting in --lanes (needs etcd)"

  /// The length of each phase: the warm-up, and then without and with lists and forecasts.
  private static let phase = Duration.seconds(30)

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let workload = QueueWorkload(nodes: setting.virtualNodes, size: setting.queue)
    let agents = RecordedAgents(for: workload.nodes)
    let period = Mutex<Range<TimeSpan>?>(nil)
    try await BenchCluster.audited(name, report) { directory in
      let runTime = ["--run-time", "exponential:\(workload.meanRunTime.milliseconds)ms"]
      let plan = FragileCluster.Plan(usesEtcd: true, agents: agents.arguments.map { $0 + runTime })
      return try await FragileCluster.start(setting.virtual(), plan, directory: directory)
    } body: { cluster, roles in
      let load = try await QueueLoad(workload, on: cluster)
      defer { load.close() }
      let measured = try await roles.measureLeader(cluster.client) {
        try await measure(load, on: cluster, leader: $0, report)
      }
      period.withLock { $0 = measured }
      try await cluster.cancelRemainingJobs()
    } review: { journal in
      let record = try SiteRecord(workload.nodes, names: agents.nodeNames, checking: journal, tasks: nil)
      for figure in try record.figures(name, period: period.withLock { $0 }) { report(figure) }
    }
  }

  /// - Returns: the time of the phase without viewers, since the first submission.
  private func measure(
    _ load: QueueLoad,
    on cluster: BenchCluster,
    leader: ClusterProcess,
    _ report: @Sendable (Figure) -> Void
  ) async throws -> Range<TimeSpan> {
    let origin = ContinuousClock.now
    try await load.fillQueue()
    let fillTime = ContinuousClock.now - origin
    report(Figure("\(name).submissions", Double(load.workload.initialCount) / fillTime.seconds, "jobs/s"))
    async let arrivals: Void = load.submitArrivals()
    // The fill causes a snapshot of the whole queue. At the steady rate, that is due once in about an hour.
    try await Task.sleep(for: Self.phase)
    let start = TimeSpan.milliseconds(Int64((ContinuousClock.now - origin).milliseconds))
    try await measureScheduling(load, on: cluster, leader: leader, report)
    try await measureViewers(load, on: cluster, report)
    let forecasts = try await load.hasForecasts(forFirst: 1_000)
    report(Figure("\(name).forecast_has_time", forecasts.last == true ? 1 : 0, "answers"))
    report(Figure("\(name).forecasts_of_1000", Double(forecasts.count { $0 }), "answers"))
    report(Figure("\(name).memory.leader", Double(leader.memoryPeak) / 1_024, "MiB"))
    load.endArrivals()
    try await arrivals
    return start..<start + .milliseconds(Int64(Self.phase.milliseconds))
  }

  private func measureViewers(
    _ load: QueueLoad,
    on cluster: BenchCluster,
    _ report: @Sendable (Figure) -> Void
  )
    async throws
  {
    let earlierTurns = try await TurnCounts(of: cluster)
    async let times = load.askForStatus(for: Self.phase)
    var figures = try await load.runViewers(name, for: Self.phase)
    figures += try await Figure.percentiles("\(name).with_viewers.status", ofMillis: times)
    figures += try await TurnCounts(of: cluster, since: earlierTurns).figures("\(name).with_viewers")
    for figure in figures { report(figure) }
  }

  private func measureScheduling(
    _ load: QueueLoad,
    on cluster: BenchCluster,
    leader: ClusterProcess,
    _ report: @Sendable (Figure) -> Void
  ) async throws {
    let earlierTurns = try await TurnCounts(of: cluster)
    let earlierEnds = try await cluster.client.overview().taskCounts.ended
    let earlierSeconds = ProcessTimes(of: leader.pid).ownSeconds
    let times = try await load.askForStatus(for: Self.phase)
    let seconds = ProcessTimes(of: leader.pid).ownSeconds - earlierSeconds
    let ends = try await cluster.client.overview().taskCounts.ended - earlierEnds
    report(Figure("\(name).ends_per_second", Double(ends) / Self.phase.seconds, "tasks/s"))
    report(Figure("\(name).leader_cpu", 100 * seconds / Self.phase.seconds, "%"))
    for figure in Figure.percentiles("\(name).status", ofMillis: times) { report(figure) }
    for figure in try await TurnCounts(of: cluster, since: earlierTurns).figures(name) { report(figure) }
  }
}
