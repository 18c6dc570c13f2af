import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Measures a forecast of a full cluster, and the cost of constant forecasts for the load of `mixed`.
struct ForecastScenario: Scenario {
  let name = "forecast"
  let summary = "Time of a forecast for --virtual nodes, and its cost for other work"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    var full = setting.virtual()
    full.runTime = "24h"
    try await BenchCluster.with(full) { try await measureAnswer(nodes: setting.virtualNodes, $0, report) }
    let plain = try await runMixed(setting, askers: 0)
    let asked = try await runMixed(setting, askers: 4)
    report(Figure("forecast.mixed_time_ratio", asked.time / plain.time, "ratio"))
    report(Figure("forecast.mixed_memory_ratio", Double(asked.memory) / Double(plain.memory), "ratio"))
  }

  /// Each node runs a job, and as many smaller jobs wait.
  private func measureAnswer(nodes: Int, _ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void)
    async throws
  {
    let jobs = (0..<2 * nodes).map { (i: Int) -> JobSpec in
      var job = JobSpec.array(0)
      job.templates[0].resources.cpuMillis = i < nodes ? 64_000 : Int64(8_000) << (i % 4)
      job.templates[0].timeLimit = .seconds(Int64(3_600 + i * 7 % 24 * 900))
      return job
    }
    for job in jobs { _ = try await cluster.client.submit(job) }
    let turns = try await TurnCounts(of: cluster)
    let start = ContinuousClock.now
    async let answer = cluster.client.forecast(of: jobs[jobs.count - 1].id.text)
    // The first commit during a forecast copies the shared parts of the state.
    try await Task.sleep(for: .milliseconds(50))
    _ = try await cluster.client.apply(.cancel, to: [TaskSelector(job: jobs[0].id)])
    let isComplete = try await answer.start.hasLateTime
    report(Figure("forecast.answer", (ContinuousClock.now - start).seconds, "s"))
    report(Figure("forecast.complete_answers", isComplete ? 1 : 0, "answers"))
    for figure in try await TurnCounts(of: cluster, since: turns).figures(name) { report(figure) }
  }

  private func runMixed(_ setting: BenchSetting, askers: Int) async throws -> (time: Duration, memory: Int) {
    var virtual = setting.virtual()
    virtual.isPolled = true
    return try await BenchCluster.with(virtual) { cluster in
      _ = try await cluster.run(.array(20_000))
      let tasks = (0..<askers).map { _ in
        Task {
          while (try? await Task.sleep(for: .milliseconds(100))) != nil {
            if let job = cluster.observations.latest.last {
              _ = try? await cluster.client.forecast(of: "\(job)")
            }
          }
        }
      }
      defer { for task in tasks { task.cancel() } }
      let time = try await ClientLoad(cluster: cluster, tasks: setting.tasks).run().ending
      return (time, cluster.processes.filter { $0.role == "master" }.map(\.memoryPeak).max() ?? 0)
    }
  }
}
