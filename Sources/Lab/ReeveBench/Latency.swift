import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Measures a single task on an idle cluster, and on a cluster with half of its maximum load.
struct LatencyScenario: Scenario {
  let name = "latency"
  let summary = "Time from submission to end of one task, idle and half busy"
  /// The peers get as many tasks before they are measured.
  private static let warmUpTries = 100
  private static let tries = 200
  private static let virtualTries = 1_000
  private static let commands = 50

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let directory = try TemporaryDirectory("trace")
    defer { directory.remove() }
    let path = directory.path + "/stages"
    guard let trace = StageTrace(path: path) else {
      throw Refusal(.unavailable, "can't create \(path.quoted)")
    }
    try await BenchCluster.with(setting, variables: [StageTrace.variable: path]) { cluster in
      try reportBaselines(report)
      for _ in 0..<Self.warmUpTries { _ = try await Self.runTask(on: cluster) }
      try await measure(cluster, "latency.api", tries: Self.tries, report)
      try await measureStages(cluster, trace, report)
      var times: [Double] = []
      for _ in 0..<Self.tries { times.append(try await cluster.run(.trues(1)).milliseconds) }
      reportFigures(times, "latency.two_calls", report)
      times = []
      for _ in 0..<Self.commands {
        times.append(try cluster.command(["run", "--", "true"]).milliseconds)
      }
      reportFigures(times, "latency.run", report)
    }
    try await BenchCluster.with(setting.virtual()) { cluster in
      _ = try await cluster.run(.array(20_000))
      let peakRate =
        Double(Self.burstTaskCount) / (try await cluster.run(.array(Self.burstTaskCount))).seconds
      try await measure(cluster, "latency.virtual", tries: Self.virtualTries, report)
      let load = Task { try await Self.load(cluster, tasksPerSecond: peakRate / 2) }
      defer { load.cancel() }
      // The load needs some time to build up.
      try await Task.sleep(for: .seconds(1))
      let rate = try await measure(cluster, "latency.half_busy", tries: Self.virtualTries, report)
      report(Figure("latency.half_busy_load", rate / peakRate, "ratio"))
    }
  }

  /// Runs one task with the public client.
  /// - Returns: the time until its result is known, in milliseconds.
  private static func runTask(on cluster: BenchCluster) async throws -> Double {
    let start = ContinuousClock.now
    let job = try await cluster.client.run(.with { $0.tasks = [.with { $0.command = ["/bin/true"] }] })
    guard job.taskCounts.completed == 1 else {
      throw Refusal(.unavailable, "job \(job.jobID) didn't complete")
    }
    return (ContinuousClock.now - start).milliseconds
  }

  /// Reports the median time of each stage, and the counts per task.
  private func measureStages(
    _ cluster: BenchCluster,
    _ trace: StageTrace,
    _ report: @Sendable (Figure) -> Void
  ) async throws {
    var times: [StageTrace.Stage: [Double]] = [:]
    let kernel = KernelCounts(cluster)
    let earlier = StageTrace.Counter.allCases.map { trace[$0] }
    for _ in 0..<Self.tries {
      trace.begin()
      // This process doesn't count its own request.
      trace.add(.messages)
      _ = try await Self.runTask(on: cluster)
      trace.end(.response)
      for stage in StageTrace.Stage.allCases {
        if let time = trace.duration(of: stage) {
          times[stage, default: []].append(Double(time.microseconds))
        }
      }
    }
    for (counter, count) in zip(StageTrace.Counter.allCases, earlier) {
      report(Figure("latency.\(counter)", Double(trace[counter] - count) / Double(Self.tries), "1/task"))
    }
    kernel.reportFigures(name, tasks: Self.tries, report)
    for stage in StageTrace.Stage.allCases {
      let label = "\(stage)".map { $0.isUppercase ? "_\($0.lowercased())" : "\($0)" }.joined()
      if let times = times[stage] { report(Figure("latency.stage.\(label)", Samples(times).median, "us")) }
    }
  }

  /// - Returns: the number of tasks per second that ended meanwhile, including those of other clients.
  @discardableResult
  private func measure(
    _ cluster: BenchCluster,
    _ name: String,
    tries: Int,
    _ report: @Sendable (Figure) -> Void
  ) async throws -> Double {
    let accounts = ProcessCosts(cluster)
    let start = ContinuousClock.now
    let endedBefore = try await cluster.client.overview().taskCounts.ended
    var times: [Double] = []
    try await accounts.during {
      for _ in 0..<tries { times.append(try await Self.runTask(on: cluster)) }
    }
    let endedCount = try await cluster.client.overview().taskCounts.ended - endedBefore
    let rate = Double(endedCount) / (ContinuousClock.now - start).seconds
    reportFigures(times, name, report)
    accounts.reportFigures(name, tasks: endedCount, report)
    return rate
  }

  private func reportFigures(_ times: [Double], _ name: String, _ report: @Sendable (Figure) -> Void) {
    let samples = Samples(times)
    for percent in [50, 90, 99] { report(Figure("\(name)_p\(percent)", samples.percentile(percent), "ms")) }
  }

  /// Reports the cost of a process and of a small durable write, without a cluster.
  private func reportBaselines(_ report: @Sendable (Figure) -> Void) throws {
    let spawns = try SpawnFloor.session.latencies(Self.tries)
    report(Figure("latency.floor_spawn_p50", spawns.percentile(50), "ms"))
    let syncs = try SyncFloor.latencies(Self.tries)
    report(Figure("latency.floor_sync_p50", syncs.percentile(50), "ms"))
  }

  /// The number of tasks for measuring the maximum load.
  private static let burstTaskCount = 200_000
  private static let submitInterval = Duration.milliseconds(10)

  /// Submits an array in each `submitInterval`, until this is cancelled.
  private static func load(_ cluster: BenchCluster, tasksPerSecond rate: Double) async throws {
    let client = try cluster.connect()
    defer { client.close() }
    let next = Mutex(ContinuousClock.now)
    try await client.submissions {
      let dueAt = next.withLock { next in
        next += submitInterval
        return next
      }
      try? await Task.sleep(until: dueAt, clock: .continuous)
      return Task.isCancelled ? nil : .array(max(1, Int(rate * submitInterval.seconds)))
    } onAnswer: {
      _ = try $0.get()
    }
  }
}
