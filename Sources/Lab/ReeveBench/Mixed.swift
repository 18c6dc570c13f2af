import ReeveModel

/// Measures submissions, running tasks and queries at the same time.
struct MixedScenario: Scenario {
  let name = "mixed"
  let summary = "Tasks/s and latency with 100 submitting and 20 polling clients"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    var virtual = setting.virtual()
    virtual.isPolled = true
    try await BenchCluster.audited(virtual, name, report) { cluster in
      _ = try await cluster.run(.array(20_000))
      let accounts = ProcessCosts(cluster)
      let result = try await accounts.during {
        try await ClientLoad(cluster: cluster, tasks: setting.tasks).run()
      }
      result.reportFigures(name, tasks: setting.tasks, report)
      accounts.reportFigures(name, tasks: setting.tasks, report)
    }
  }
}

extension ClientLoad.Result {
  func reportFigures(_ scenario: String, tasks: Int, _ report: @Sendable (Figure) -> Void) {
    report(Figure("\(scenario).accepted_per_second", Double(tasks) / accepting.seconds, "tasks/s"))
    report(Figure("\(scenario).tasks_per_second", Double(tasks) / ending.seconds, "tasks/s"))
    report(Figure("\(scenario).status_per_second", Double(questions.count) / ending.seconds, "1/s"))
    for figure in Figure.percentiles("\(scenario).status", ofMillis: questions) { report(figure) }
  }
}
