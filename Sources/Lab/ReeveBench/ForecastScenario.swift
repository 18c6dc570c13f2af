import ReeveAPI
import ReeveClient
import ReeveCloud
import ReeveCommandClient
import ReeveModel
import ReeveRuntime

/// Measures a forecast of a full cluster, and the cost of constant forecasts for the load of `mixed`.
struct ForecastScenario: Scenario {
  let name = "forecast"
  let summary = "Time of a forecast for --virtual nodes, and its cost for other work"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    var full = setting.virtual()
    full.runTime = "24h"
    try await BenchCluster.with(full) { try await measureAnswer(nodes: setting.virtualNodes, $0, report) }
    let (plain, asked) = (try await runMixed(setting, askers: 0), try await runMixed(setting, askers: 4))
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
    let (slowTurns, start) = (try await countSlowTurns(cluster), ContinuousClock.now)
    async let answer = cluster.client.forecast(of: jobs[jobs.count - 1].id.text)
    // The first commit during a forecast copies the shared parts of the state.
    try await Task.sleep(for: .milliseconds(50))
    _ = try await cluster.client.apply(.cancel, to: [TaskSelector(job: jobs[0].id)])
    let isComplete = try await answer.start.hasLateTime
    report(Figure("forecast.answer", (ContinuousClock.now - start).seconds, "s"))
    report(Figure("forecast.complete_answers", isComplete ? 1 : 0, "answers"))
    report(Figure("forecast.turns_above_50ms", try await countSlowTurns(cluster) - slowTurns, "turns"))
  }

  private func countSlowTurns(_ cluster: BenchCluster) async throws -> Double {
    let address = try await cluster.client.masters().first?.httpAddress ?? ""
    let token = try Token.read(cluster.variables["REEVE_TOKEN_FILE"] ?? "")
    let request = CloudRequest(
      "GET",
      "http://\(address)/metrics",
      headers: ["authorization": "Bearer \(token.text)"]
    )
    let lines = try await CloudHTTP(environment: [:]).send(request).text.split(separator: "\n")
    let counts = ["+Inf", "0.05"].compactMap { bound -> Double? in
      let name = "reeve_decision_seconds_bucket{core=\"master core\",le=\"\(bound)\"} "
      return lines.first { $0.hasPrefix(name) }.flatMap { Double($0.dropFirst(name.count)) }
    }
    guard counts.count == 2 else { throw Refusal(.unavailable, "the master reports no times of turns") }
    return counts[0] - counts[1]
  }

  private func runMixed(_ setting: BenchSetting, askers: Int) async throws -> (time: Duration, memory: Int) {
    try await BenchCluster.with(setting.virtual()) { cluster in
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
