import ReeveModel

/// Measures tasks on virtual nodes: the whole cost of Reeve, except for starting processes.
struct ThroughputScenario: Scenario {
  let name = "throughput"
  let summary = "Tasks/s for an array of --tasks on --virtual nodes"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.audited(setting.virtual(), name, report) { cluster in
      _ = try await cluster.run(.array(20_000))
      let accounts = ProcessCosts(cluster)
      let time = try await accounts.during { try await cluster.run(.array(setting.tasks)) }
      report(Figure("throughput.tasks_per_second", Double(setting.tasks) / time.seconds, "tasks/s"))
      accounts.reportFigures("throughput", tasks: setting.tasks, report)
    }
  }
}
