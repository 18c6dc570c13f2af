import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Simulates many clients at once, each with its own connection.
///
/// Some clients submit tasks that are all different, and the others query their progress. They continue if a
/// master fails.
struct ClientLoad: Sendable {
  /// The result of a run.
  struct Result: Sendable {
    /// The time until the last task was accepted, and the time until all had ended.
    var accepting, ending: Duration
    /// The time of the query for each job, in milliseconds.
    var questions: [Double]
  }

  let cluster: BenchCluster
  let tasks: Int

  private static let submitters = 100
  static let askers = 20
  static let jobSize = 100
  static let jobsPerQuery = 10
  /// The time between two queries of a client. All clients together ask for 2,500 jobs per second.
  private static let queryInterval = Duration.milliseconds(80)

  /// Runs the load until all tasks have ended.
  func run() async throws -> Result {
    let start = ContinuousClock.now
    return try await withThrowingTaskGroup(of: [Double].self) { group in
      // Real clients would be other programs, which don't wait for the threads of this one.
      for _ in 0..<Self.askers {
        group.addTask(priority: .high) { try await Self.ask(cluster, with: cluster.connect()) }
      }
      try await submitAll()
      let accepting = ContinuousClock.now - start
      try await cluster.waitUntilIdle()
      cluster.observations.recordAnswer(try await cluster.client.jobs())
      let ending = ContinuousClock.now - start
      group.cancelAll()
      return Result(accepting: accepting, ending: ending, questions: try await group.reduce([], +))
    }
  }

  private func submitAll() async throws {
    let jobs = tasks / Self.jobSize
    try await withThrowingTaskGroup(of: Void.self) { group in
      for client in 0..<Self.submitters {
        let clientJobs = client * jobs / Self.submitters..<(client + 1) * jobs / Self.submitters
        group.addTask { try await submit(clientJobs) }
      }
      try await group.waitForAll()
    }
  }

  private func submit(_ jobs: Range<Int>) async throws {
    let client = try cluster.connect()
    defer { client.close() }
    try await SubmissionQueue(jobs, tasksPerJob: Self.jobSize).submit(with: client, cluster.observations)
  }

  /// Queries the counts of the last acknowledged jobs, until this is cancelled. Then it closes `client`.
  /// - Returns: the time of the answer for each job, in milliseconds.
  static func ask(_ cluster: BenchCluster, with client: ClusterClient) async throws -> [Double] {
    defer { client.close() }
    var times: [Double] = []
    while !Task.isCancelled {
      let start = ContinuousClock.now
      if case let jobs = cluster.observations.latest, !jobs.isEmpty {
        do {
          _ = try await client.jobs(withIDs: jobs)
          times += repeatElement((ContinuousClock.now - start).milliseconds, count: jobs.count)
        } catch let refusal as Refusal where refusal.code == .unavailable {
          // There is no leader at the moment.
        } catch is CancellationError { break }
      }
      try? await Task.sleep(until: start + Self.queryInterval, clock: .continuous)
    }
    return times
  }
}
