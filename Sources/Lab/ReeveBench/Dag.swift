import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Measures the cost of dependencies, and many workflows at once, on virtual nodes.
struct DagScenario: Scenario {
  let name = "dag"
  let summary = "Tasks/s for graphs with up to 1,000,000 edges on --virtual nodes"
  /// The number of layers, the tasks in each, and their dependencies on the layer before.
  private static let workflow = (layers: 100, width: 100, edges: 3)

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.audited(setting.virtual(), name, report) { cluster in
      _ = try await cluster.run(.array(20_000))
      try await measureEdges(cluster, report)
      let size = Self.workflow.layers * Self.workflow.width
      let workflows = (0..<max(1, setting.tasks / size)).map { _ in
        JobSpec.layers(Self.workflow.layers, of: Self.workflow.width, edges: Self.workflow.edges)
      }
      let accounts = ProcessCosts(cluster)
      let time = try await accounts.during { try await cluster.run(workflows) }
      let tasks = workflows.count * size
      report(Figure("dag.tasks_per_second", Double(tasks) / time.seconds, "tasks/s"))
      accounts.reportFigures("dag", tasks: tasks, report)
    }
  }

  private func measureEdges(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws {
    let job = JobSpec.layers(100, of: 1_000, edges: 10)
    let start = ContinuousClock.now
    cluster.observations.recordAnswer(try await cluster.client.submit(job))
    report(Figure("dag.edges_accepted", (ContinuousClock.now - start).seconds, "s"))
    try await cluster.waitForEnds(of: [job])
    let rate = Double(job.count) / (ContinuousClock.now - start).seconds
    report(Figure("dag.edges_resolved", rate, "tasks/s"))
  }
}
