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
    async let pages = Self.repeating(every: .seconds(5), for: time) { try await self.refreshOverview() }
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
      ("overview", pages), ("squeue", squeues), ("ps", lists), ("explain_first_line", reasons),
    ]
    return times.map { name, times in Figure("\(scenario).\(name)", Samples(times).median, "ms") }
  }

  /// Whether the forecast has a time for the waiting job at a position, in the order of submission.
  func hasForecast(atPosition position: Int) async throws -> Bool {
    let pending = Reeve_Api_V1_ListJobsRequest.with { $0.states = [.pending] }
    guard let job = try await cluster.client.jobs(pending, limit: position).last else { return false }
    return try await cluster.client.forecast(of: job.jobID).start.hasLikelyTime
  }

  /// The calls of the overview page that concern jobs.
  private func refreshOverview() async throws -> ContinuousClock.Instant {
    _ = try await cluster.client.overview()
    let running = Reeve_Api_V1_ListJobsRequest.with { $0.states = [.running] }
    _ = try await cluster.client.jobs(running, limit: 8)
    let stuck = Reeve_Api_V1_ExplainJobsRequest.with {
      $0.stuckOnly = true
      $0.limit = 20
    }
    _ = try await cluster.client.call { try await $0.jobs.explainJobs(stuck, options: $0.options) }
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
