import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Runs many small jobs, and compares the time of lists after the first ones and after all.
struct LongJobsScenario: Scenario {
  let name = "long-jobs"
  let summary = "Time of lists before and after a user's --tasks in jobs of ten"

  private static let tasksPerJob = 10
  /// The default of `reeve ps --limit`. The first lists follow this number of jobs, so that they are full, too.
  private static let listedJobs = 1_000
  private static let listRepeats = 15

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let run = LongRun(name, setting)
    try await run.perform(report) { cluster, userVariables in
      let client = try cluster.connect(with: userVariables)
      defer { client.close() }
      let jobs = setting.tasks / Self.tasksPerJob
      let batchSize = min(Self.listedJobs, jobs / 20)
      try await Self.submit(0..<batchSize, with: client, on: cluster)
      try await cluster.waitUntilIdle()
      let firstTimes = try await Self.timeLists(of: batchSize, with: client)
      for first in stride(from: batchSize, to: jobs, by: batchSize) {
        let batch = first..<min(first + batchSize, jobs)
        try await Self.submit(batch, with: client, on: cluster)
        // The user's limits allow only some thousand unfinished jobs.
        while true {
          if let unfinished = try? await cluster.client.overview().taskCounts.unfinished {
            run.record(ended: batch.upperBound * Self.tasksPerJob - Int(unfinished))
            if unfinished <= 2 * batchSize * Self.tasksPerJob { break }
          }
          try await Task.sleep(for: .milliseconds(50))
        }
      }
      try await cluster.waitUntilIdle()
      let lastTimes = try await Self.timeLists(of: batchSize, with: client)
      for (first, last) in zip(firstTimes, lastTimes) {
        report(Figure("\(name).\(first.name)_first", first.millis, "ms"))
        report(Figure("\(name).\(first.name)_last", last.millis, "ms"))
      }
    }
  }

  private static func submit(_ jobs: Range<Int>, with client: ClusterClient, on cluster: BenchCluster)
    async throws
  {
    try await SubmissionQueue(jobs, tasksPerJob: tasksPerJob).submit(with: client, cluster.observations)
  }

  /// The median times of the calls of `reeve ps`, `reeve ps --all` and `reeve ps --state running`.
  private static func timeLists(of limit: Int, with client: ClusterClient) async throws
    -> [(name: String, millis: Double)]
  {
    let all = Reeve_Api_V1_ListJobsRequest.with { $0.user = LongRun.user }
    var recent = all
    recent.recent = true
    var running = recent
    running.states = [.running]
    var medians: [(name: String, millis: Double)] = []
    for (name, filter) in [("ps", recent), ("ps_all", all), ("ps_running", running)] {
      var times: [Double] = []
      for _ in 0..<listRepeats {
        let start = ContinuousClock.now
        _ = try await client.jobs(filter, limit: limit)
        times.append((ContinuousClock.now - start).milliseconds)
      }
      medians.append((name, Samples(times).median))
    }
    return medians
  }
}
