import ReeveModel

/// Compares the cost of a task on large and small clusters, and among many and few tasks.
struct GrowthScenario: Scenario {
  let name = "growth"
  let summary = "CPU time per task as --tasks and --virtual nodes grow"
  private static let fewTasks = 10_000
  private static let fewNodes = 10

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let (few, largeClusterCost) = try await BenchCluster.with(setting.virtual()) { cluster in
      _ = try await cluster.run(.array(20_000))
      return (
        // Both runs have the same number of tasks. Otherwise only the large one would pay for a snapshot.
        few: try await Self.cost(of: Self.fewTasks, times: setting.tasks / Self.fewTasks, on: cluster),
        many: try await Self.cost(of: setting.tasks, on: cluster)
      )
    }
    let smallClusterCost = try await BenchCluster.with(setting.virtual(nodes: Self.fewNodes)) { cluster in
      _ = try await cluster.run(.array(20_000))
      return try await Self.cost(of: setting.tasks, on: cluster)
    }
    report(Figure("growth.cpu_per_task", largeClusterCost, "us"))
    report(Figure("growth.cpu_per_task_of_few", few, "us"))
    report(Figure("growth.cpu_per_task_on_few", smallClusterCost, "us"))
    report(Figure("growth.with_tasks", largeClusterCost / few, "ratio"))
    report(Figure("growth.with_nodes", largeClusterCost / smallClusterCost, "ratio"))
  }

  /// The CPU time of all processes per task, in microseconds.
  private static func cost(of tasks: Int, times: Int = 1, on cluster: BenchCluster) async throws -> Double {
    let accounts = ProcessCosts(cluster)
    try await accounts.during { for _ in 0..<times { _ = try await cluster.run(.array(tasks)) } }
    return accounts.seconds * 1e6 / Double(tasks * times)
  }
}
