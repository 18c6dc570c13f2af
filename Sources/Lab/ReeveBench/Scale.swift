import ReeveModel
import ReeveRuntime
import ReeveSimulation

/// Measures the master's core in simulated clusters of two sizes.
struct ScaleScenario: Scenario {
  let name = "scale"
  let summary = "Master's CPU time per task on --virtual nodes and ten times as many"

  /// Enough tasks to fill each node four times.
  private static let tasksPerNode = 16
  /// The nodes that fit into the master's limit of racks.
  private static let nodesMax = 1_000 * Limits.defaultRackSize

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var medians: [Double] = []
    for nodes in [setting.virtualNodes, min(10 * setting.virtualNodes, Self.nodesMax)] {
      let job = JobSpec(id: JobID(name), tasks: nodes * Self.tasksPerNode, shapes: 1)
      let times = try (0..<setting.repeats).map { _ in
        try VirtualCluster.uniform(nodes: nodes).masterTimePerTask(of: job, clock: BootClock.threadTime)
          / .microseconds(1)
      }
      medians.append(Samples(times).median)
      report(Figure("scale.master_per_task_\(nodes)_nodes", Samples(times).median, "us"))
    }
    report(Figure("scale.ratio", medians[1] / medians[0], "ratio"))
  }
}
