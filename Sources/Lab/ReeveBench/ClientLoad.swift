import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import Synchronization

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
  /// The time before a failed stream is opened again.
  private static let reconnectDelay = Duration.milliseconds(8)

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

  /// Submits the jobs of a client. Jobs without an answer are submitted again on the next stream.
  private func submit(_ jobs: Range<Int>) async throws {
    let client = try cluster.connect()
    defer { client.close() }
    let outbox = SubmissionQueue(jobs)
    while !outbox.isEmpty {
      do {
        try await client.submissions {
          outbox.next()
        } onAnswer: {
          cluster.observations.recordAnswer(try $0.get())
          outbox.noteAnswer()
        }
      } catch let refusal as Refusal where refusal.code == .unavailable {
        outbox.rewind()
        try await Task.sleep(for: Self.reconnectDelay)
      }
    }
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

/// The jobs of a client. Each is created when it is sent, and kept until it is answered.
private final class SubmissionQueue: Sendable {
  private struct State {
    var unsentJobs: Range<Int>
    var sent: [JobSpec] = []
    /// The number of sent jobs that must be sent again.
    var resendCount = 0
  }

  private let state: Mutex<State>

  init(_ jobs: Range<Int>) { state = Mutex(State(unsentJobs: jobs)) }

  var isEmpty: Bool { state.withLock { $0.unsentJobs.isEmpty && $0.sent.isEmpty } }

  func next() -> JobSpec? {
    state.withLock { state in
      if state.resendCount > 0 {
        state.resendCount -= 1
        return state.sent[state.sent.count - state.resendCount - 1]
      }
      guard let number = state.unsentJobs.popFirst() else { return nil }
      var job = JobSpec.distinct(ClientLoad.jobSize, from: number * ClientLoad.jobSize)
      job.key = "load-\(job.id)"
      state.sent.append(job)
      return job
    }
  }

  /// Removes the oldest job, because answers come in the order of the jobs.
  func noteAnswer() { state.withLock { _ = $0.sent.removeFirst() } }
  func rewind() { state.withLock { $0.resendCount = $0.sent.count } }
}
