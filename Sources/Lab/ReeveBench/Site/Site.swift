import ReeveAPI
import ReeveClient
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
    let nodes = setting.virtualNodes
    let tasks = setting.tasks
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
      let plan = FragileCluster.Plan(
        usesEtcd: true,
        agents: agents.arguments.map { $0 + options },
        nodesFail: true
      )
      return try await FragileCluster.start(virtual, plan, directory: directory)
    } body: { cluster, roles in
      let load = try await SiteLoad(site, jobs: jobs, on: cluster)
      defer { load.close() }
      try await roles.measureLeader(cluster.client) {
        try await measure(load, on: cluster, leader: $0, report)
      }
      try await cluster.cancelRemainingJobs()
    } review: { journal in
      let record = try SiteRecord(
        site.nodes,
        names: agents.nodeNames,
        checking: journal,
        tasks: isBusy ? nil : tasks
      )
      for figure in try record.figures(name, period: isBusy ? Self.busyPeriod : nil) { report(figure) }
    }
  }

  private func measure(
    _ load: SiteLoad,
    on cluster: BenchCluster,
    leader: ClusterProcess,
    _ report: @Sendable (Figure) -> Void
  ) async throws {
    let costs = ProcessCosts(cluster)
    let earlierTurns = try await TurnCounts(of: cluster)
    let figures = try await costs.during {
      try await load.run(name, for: isBusy ? .seconds(Self.busyPeriod.upperBound.seconds) : nil)
    }
    for figure in figures { report(figure) }
    for figure in try await TurnCounts(of: cluster, since: earlierTurns).figures(name) { report(figure) }
    report(Figure("\(name).memory.leader", Double(leader.memoryPeak) / 1_024, "MiB"))
    let completed = Int(try await cluster.client.overview().taskCounts.completed)
    costs.reportFigures(name, tasks: isBusy ? completed : load.site.tasks, report)
  }
}
