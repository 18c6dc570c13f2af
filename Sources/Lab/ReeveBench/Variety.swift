import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveRuntime
import ReeveSimulation

/// Measures the cost of sharing the cluster between users.
struct UsersScenario: Scenario {
  let name = "users"
  let summary = "Tasks/s of ten users, compared with one user"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.audited(setting.virtual(), name, report) { cluster in
      var clients: [ClusterClient] = []
      defer { for client in clients { client.close() } }
      for i in 0..<10 { clients.append(try await cluster.connect(as: "user-\(i)")) }
      try await cluster.compareRates(name, with: clients.count, report) { users in
        clients.prefix(users).map { (.array(setting.tasks / users), $0) }
      }
    }
  }
}

/// Measures the cost of many different shapes.
struct ShapesScenario: Scenario {
  let name = "shapes"
  let summary = "Tasks/s with 1,000 shapes, compared with one (nodes: --inventory)"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let base = setting.virtual(nodes: setting.inventory?.count)
    let agents = setting.inventory.map { RecordedAgents(for: $0.dealt(toRacks: base.racks)).arguments }
    try await BenchCluster.audited(name, report) {
      try await FragileCluster.start(base, FragileCluster.Plan(agents: agents), directory: $0)
    } body: { cluster, _ in
      try await cluster.compareRates(name, with: 1_000, report) {
        [(JobSpec(id: .random(), tasks: setting.tasks, shapes: $0), cluster.client)]
      }
    }
  }
}

extension BenchCluster {
  /// Reports the rates of the jobs for 1 and for `varietyCount`, and their ratio.
  fileprivate func compareRates(
    _ scenario: String,
    with varietyCount: Int,
    _ report: @Sendable (Figure) -> Void,
    jobs: (Int) -> [(job: JobSpec, client: ClusterClient)]
  ) async throws {
    _ = try await run(.array(20_000))
    var rates: [Double] = []
    for count in [1, varietyCount] {
      let submissions = jobs(count)
      let start = ContinuousClock.now
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (job, client) in submissions {
          group.addTask { observations.recordAnswer(try await client.submit(job)) }
        }
        try await group.waitForAll()
      }
      try await waitForEnds(of: submissions.map(\.job))
      let rate = Double(submissions.reduce(0) { $0 + $1.job.count }) / (ContinuousClock.now - start).seconds
      report(Figure("\(scenario).tasks_per_second_\(count)", rate, "tasks/s"))
      rates.append(rate)
    }
    report(Figure("\(scenario).ratio", rates[1] / rates[0], "ratio"))
  }
}
