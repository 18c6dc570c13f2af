import ReeveAPI
import ReeveClient
import ReeveCloud
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveSimulation

/// Measures the work of a site on real sockets, with the journal in etcd, while nodes fail.
struct SiteScenario: Scenario {
  /// Whether tasks take time, and fill the cluster. Otherwise they end at once.
  let isBusy: Bool
  var name: String { isBusy ? "site-busy" : "site-rate" }
  var summary: String {
    isBusy
      ? "Use of CPUs and GPUs, and delay of starts, if those tasks take 10-60s"
      : "Tasks/s for all kinds of work from 200 users at once (needs etcd)"
  }

  /// The measured part of a busy run. The remaining tasks are cancelled, because they would take 20 minutes.
  private static let busyPeriod = TimeSpan.seconds(30)..<TimeSpan.seconds(120)

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let (nodes, tasks) = (setting.virtualNodes, setting.tasks)
    let site = try SiteWorkload(nodes: nodes, tasks: tasks, inventory: setting.inventory, pods: setting.pods)
    let agents = RecordedAgents(for: site.nodes)
    let period = isBusy ? Self.busyPeriod.upperBound : .milliseconds(Int64(tasks / 100))
    let jobs = site.jobs(nodeNames: agents.nodeNames, period: period)
    try await BenchCluster.audited(name, report) { directory in
      var virtual = setting.virtual()
      virtual.racks = Set(site.nodes.map(\.rack)).count
      // One node fails every 10 s. Only in a busy run does it stay away for longer than the node timeout,
      // because the rate would otherwise measure the wait for the last lost task.
      let options =
        ["--mtbf", "\(10 * max(100, nodes))s"]
        + (isBusy ? ["--run-time", "uniform:10s-60s", "--repair", "35s"] : [])
      let plan = FragileCluster.Plan(usesEtcd: true, agents: agents.arguments.map { $0 + options })
      return try await FragileCluster.start(virtual, plan, directory: directory)
    } body: { cluster, roles in
      let load = try await SiteLoad(site, jobs: jobs, on: cluster)
      defer { load.close() }
      try await measure(load, on: cluster, roles, report)
    } review: { journal in
      var record = SiteRecord(site.nodes, names: agents.nodeNames)
      try journal.read { for entry in $0 { record.add(entry) } }
      try record.checkResults(tasks: isBusy ? nil : tasks)
      for figure in try record.figures(name, period: isBusy ? Self.busyPeriod : nil) { report(figure) }
    }
  }

  private func measure(
    _ load: SiteLoad,
    on cluster: BenchCluster,
    _ roles: FragileCluster,
    _ report: @Sendable (Figure) -> Void
  ) async throws {
    let (leader, costs) = (try await roles.leadingMaster(cluster.client), ProcessCosts(cluster))
    let earlierTurns = try await turnCounts(at: leader.metrics)
    let figures = try await costs.during {
      try await load.run(name, for: isBusy ? .seconds(Self.busyPeriod.upperBound.seconds) : nil)
    }
    guard try await roles.leadingMaster(cluster.client).process == leader.process else {
      throw Refusal(.unavailable, "the leader has changed during the run")
    }
    for figure in figures { report(figure) }
    let turns = try await turnCounts(at: leader.metrics).merging(earlierTurns, uniquingKeysWith: -)
    guard let count = turns[.infinity], let shortCount = turns[0.05],
      let bound = turns.filter({ $0.value == count }).keys.min(), bound.isFinite
    else { throw Refusal(.unavailable, "the leader's metrics have no bound for its longest turn") }
    report(Figure("\(name).turns", count, "turns"))
    report(Figure("\(name).turns_over_50ms", count - shortCount, "turns"))
    report(Figure("\(name).longest_turn_at_most", bound * 1_000, "ms"))
    report(Figure("\(name).memory.leader", Double(leader.process.memoryPeak) / 1_024, "MiB"))
    let completed = Int(try await cluster.client.overview().taskCounts.completed)
    costs.reportFigures(name, tasks: isBusy ? completed : load.site.tasks, report)
    while try await cluster.client.overview().taskCounts.unfinished > 0 {
      for state in ["pending", "running"] { try? await cluster.cancelAll(state) }
      try await Task.sleep(for: .milliseconds(200))
    }
    cluster.observations.recordAnswer(try await cluster.client.jobs())
  }

  /// The number of a master's turns that took at most each number of seconds.
  private func turnCounts(at address: String) async throws -> [Double: Double] {
    let page = try await CloudHTTP(environment: [:]).send(CloudRequest("GET", "http://\(address)/metrics"))
    var counts: [Double: Double] = [:]
    for line in page.text.split(separator: "\n") where line.hasPrefix("reeve_decision_seconds_bucket") {
      let numbers = line.split { $0 == "\"" || $0 == " " }.compactMap { Double($0) }
      if numbers.count == 2 { counts[numbers[0]] = numbers[1] }
    }
    return counts
  }
}
