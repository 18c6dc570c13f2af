import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Measures how fast another master replaces the leader of a large, busy cluster.
struct FailoverScenario: Scenario {
  let name = "failover"
  let summary = "Time from the death of the leader to the next start of a task"
  private static let nodes = 1_000
  private static let tasks = 100_000
  private static let kills = 30
  private static let handOvers = 10
  private static let timeout = Duration.seconds(60)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var largeSetting = setting.virtual(nodes: Self.nodes)
    largeSetting.cpus = "128"
    largeSetting.memory = "128GiB"
    largeSetting.runTime = "1h"
    try await BenchCluster.with(largeSetting) { cluster in
      try await start(Self.tasks, on: cluster.client)
      let accounts = ProcessCosts(cluster)
      try await accounts.during { try await measure(cluster, accounts, report) }
      accounts.reportFigures(name, Self.kills + Self.handOvers, of: "succession", report)
    }
  }

  private func measure(
    _ cluster: BenchCluster,
    _ accounts: ProcessCosts,
    _ report: @Sendable (Figure) -> Void
  ) async throws {
    try await measure("killed", Self.kills, on: cluster.client, report) { leader in
      accounts.noteMemory()
      guard kill(pid_t(leader.pid), SIGKILL) == 0 else {
        throw Refusal(.unavailable, "the master with PID \(leader.pid) has already exited")
      }
    }
    try await measure("promoted", Self.handOvers, on: cluster.client, report) { _ in
      _ = try await cluster.client.promote(nil)
    }
  }

  private func measure(
    _ name: String,
    _ count: Int,
    on client: ClusterClient,
    _ report: @Sendable (Figure) -> Void,
    end: (Reeve_Api_V1_Master) async throws -> Void
  ) async throws {
    var times: [Double] = []
    for _ in 0..<count {
      let leader = try await settled(client)
      let start = ContinuousClock.now
      try await end(leader)
      try await self.start(1, on: client)
      times.append((ContinuousClock.now - start).milliseconds)
    }
    let samples = Samples(times)
    report(Figure("failover.\(name)_p50", samples.median, "ms"))
    report(Figure("failover.\(name)_max", samples.maximum, "ms"))
  }

  /// Waits until all masters are up and have read the journal.
  /// - Returns: the leader.
  private func settled(_ client: ClusterClient) async throws -> Reeve_Api_V1_Master {
    let end = ContinuousClock.now + Self.timeout
    while ContinuousClock.now < end {
      let masters = try await client.masters()
      if masters.count == 3, masters.allSatisfy({ !$0.catchingUp && $0.lag <= 1 }), let leader = masters.first
      {
        return leader
      }
      try await Task.sleep(for: .milliseconds(50))
    }
    throw Refusal(.unavailable, "three masters weren't up within \(Self.timeout)")
  }

  /// Submits tasks, and waits until all of them have started.
  private func start(_ count: Int, on client: ClusterClient) async throws {
    let job = JobSpec.trues(count)
    _ = try await client.submit(job)
    let end = ContinuousClock.now + Self.timeout
    while try await client.job(job.id.text).taskCounts.running < count {
      guard ContinuousClock.now < end else {
        throw Refusal(.unavailable, "not all \(count) tasks started within \(Self.timeout)")
      }
      try await Task.sleep(for: .milliseconds(count > 1 ? 100 : 1))
    }
  }
}
