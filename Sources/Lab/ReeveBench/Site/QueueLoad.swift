import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf
import Synchronization

/// The clients of a site with a long queue: users who submit jobs, and people who look at the queue.
final class QueueLoad: Sendable {
  let workload: QueueWorkload
  private let cluster: BenchCluster
  private let users: [ClusterClient]
  private let hasArrivals = Atomic(true)

  private var slurmDirectory: String { "\(cluster.directory)/bin" }
  /// The newest job of the first queue, which waits during the whole run.
  private var waitingJob: String { QueueWorkload.id(ofJob: workload.initialCount - 1).text }

  init(_ workload: QueueWorkload, on cluster: BenchCluster) async throws {
    self.workload = workload
    self.cluster = cluster
    var users: [ClusterClient] = []
    for name in workload.users { users.append(try await cluster.connect(as: name)) }
    self.users = users
    _ = try cluster.command(["slurm", "install", slurmDirectory])
  }

  func close() { for user in users { user.close() } }

  // MARK: Submissions

  /// All users submit their jobs at once.
  func fillQueue() async throws {
    let numbersByUser = Dictionary(grouping: 0..<workload.initialCount, by: workload.userIndex(ofJob:))
    try await withThrowingDiscardingTaskGroup { group in
      for (user, numbers) in numbersByUser { group.addTask { try await self.submit(numbers, as: user) } }
    }
  }

  private func submit(_ numbers: [Int], as user: Int) async throws {
    let unsent = Mutex(numbers[...])
    try await users[user].submissions {
      unsent.withLock { $0.popFirst() }.map(self.workload.job)
    } onAnswer: {
      self.cluster.observations.recordAnswer(try $0.get())
    }
  }

  /// Submits further jobs at the workload's interval, even if the master is slow, until `endArrivals`.
  func submitArrivals() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      var due = ContinuousClock.now
      for number in workload.initialCount... {
        guard hasArrivals.load(ordering: .relaxed) else { break }
        group.addTask {
          let client = self.users[self.workload.userIndex(ofJob: number)]
          self.cluster.observations.recordAnswer(try await client.submit(self.workload.job(number)))
        }
        due += .microseconds(workload.interval.microseconds)
        try await Task.sleep(until: due)
      }
    }
  }

  func endArrivals() { hasArrivals.store(false, ordering: .relaxed) }

  // MARK: Queries

  /// Asks for one job ten times a second.
  /// - Returns: the times of the answers, in milliseconds.
  func askForStatus(for time: Duration) async throws -> [Double] {
    try await Self.repeating(every: .milliseconds(100), for: time) {
      _ = try await self.cluster.client.job(self.waitingJob)
      return .now
    }
  }

  /// Keeps the overview page open, and runs the commands that show the queue.
  func runViewers(_ scenario: String, for time: Duration) async throws -> [Figure] {
    // The calls and the intervals of the page are those of overview.js and attention.js.
    let watch = Task { try await cluster.client.watchCluster { _ in } }
    defer { watch.cancel() }
    async let plots = Self.repeating(every: .seconds(10), for: time) { try await self.refreshPlots() }
    async let jobs = Self.repeating(every: .seconds(3), for: time) { try await self.refreshRunningJobs() }
    async let problems = Self.repeating(every: .seconds(5), for: time) { try await self.refreshProblems() }
    async let squeues = Self.repeating(every: .seconds(10), for: time) {
      try await self.run(["\(self.slurmDirectory)/squeue"], as: "squeue").end
    }
    async let lists = Self.repeating(every: .seconds(10), for: time) {
      try await self.run([self.cluster.executable, "ps"], as: "ps").end
    }
    async let reasons = Self.repeating(every: .seconds(10), for: time) {
      try await self.run([self.cluster.executable, "explain", self.waitingJob], as: "explain").firstOutput
    }
    let times = try await [
      ("overview.plots", plots), ("overview.running_jobs", jobs), ("overview.problems", problems),
      ("squeue", squeues), ("ps", lists), ("explain_first_line", reasons),
    ]
    return times.map { name, times in Figure("\(scenario).\(name)", Samples(times).median, "ms") }
  }

  /// Whether the forecast has a time for each of the first jobs of the queue.
  func hasForecasts(forFirst count: Int32) async throws -> [Bool] {
    let queue = try await cluster.client.call {
      try await $0.cluster.getQueue(.with { $0.limit = count }, options: $0.options)
    }
    let request = Reeve_Api_V1_ForecastJobsRequest.with { $0.jobIds = queue.tasks.map(\.jobID) }
    let response = try await cluster.client.call {
      try await $0.jobs.forecastJobs(request, options: $0.options)
    }
    return response.forecasts.map(\.start.hasLikelyTime)
  }

  private func refreshPlots() async throws -> ContinuousClock.Instant {
    _ = try await cluster.client.call { try await $0.cluster.getUsageHistory(.init(), options: $0.options) }
    return .now
  }

  private func refreshRunningJobs() async throws -> ContinuousClock.Instant {
    let request = Reeve_Api_V1_ListJobsRequest.with {
      $0.pageSize = 8
      $0.states = [.running]
      $0.recent = true
    }
    _ = try await cluster.client.call { try await $0.jobs.listJobs(request, options: $0.options) }
    return .now
  }

  /// The page lists further jobs only if a task has failed, and none does here.
  private func refreshProblems() async throws -> ContinuousClock.Instant {
    let client = cluster.client
    let broken = Reeve_Api_V1_ListNodesRequest.with { $0.states = [.lost, .suspect, .unhealthy, .failing] }
    let outdated = Reeve_Api_V1_ListNodesRequest.with { $0.outdatedOnly = true }
    let stuck = Reeve_Api_V1_ExplainJobsRequest.with {
      $0.stuckOnly = true
      $0.limit = 20
    }
    _ = try await client.overview()
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { _ = try await client.masters() }
      group.addTask { _ = try await client.racks() }
      group.addTask { _ = try await client.frameworks() }
      group.addTask {
        _ = try await client.call { try await $0.jobs.explainJobs(stuck, options: $0.options) }
      }
      for request in [broken, outdated] {
        group.addTask {
          _ = try await client.call { try await $0.nodes.listNodes(request, options: $0.options) }
        }
      }
    }
    return .now
  }

  /// Runs a command to its end, without blocking a thread.
  private func run(_ arguments: [String], as name: String) async throws
    -> (firstOutput: ContinuousClock.Instant, end: ContinuousClock.Instant)
  {
    let path = "\(cluster.directory)/\(name).out"
    let program = try Program(arguments, variables: cluster.variables, output: path)
    var firstOutput: ContinuousClock.Instant?
    while true {
      if firstOutput == nil, readSmallFile(path)?.isEmpty == false { firstOutput = .now }
      if let status = program.poll() {
        guard status == 0 else { throw Refusal(.unavailable, "`\(name)` exited with \(status)") }
        return (firstOutput ?? .now, .now)
      }
      try await Task.sleep(for: .milliseconds(5))
    }
  }

  /// Repeats a query, which returns the time of its answer.
  /// - Returns: the waits for the answers, in milliseconds.
  private static func repeating(
    every interval: Duration,
    for time: Duration,
    _ query: @Sendable () async throws -> ContinuousClock.Instant
  ) async throws -> [Double] {
    let end = ContinuousClock.now + time
    var waits: [Double] = []
    while case let start = ContinuousClock.now, start < end {
      waits.append((try await query() - start).milliseconds)
      try await Task.sleep(until: min(start + interval, end))
    }
    return waits
  }
}
