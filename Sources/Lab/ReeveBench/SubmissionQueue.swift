import ReeveClient
import ReeveCommandClient
import ReeveModel
import Synchronization

/// The jobs of a client. Each is created when it is sent, and kept until it is accepted.
final class SubmissionQueue: Sendable {
  private struct State {
    var unsentJobs: Range<Int>
    var sent: [JobSpec] = []
    /// The number of sent jobs that must be sent again.
    var resendCount = 0
  }

  private let state: Mutex<State>
  private let tasksPerJob: Int

  /// The time before a failed stream is opened again.
  private static let reconnectDelay = Duration.milliseconds(8)

  init(_ jobs: Range<Int>, tasksPerJob: Int) {
    state = Mutex(State(unsentJobs: jobs))
    self.tasksPerJob = tasksPerJob
  }

  /// Submits all jobs. Like `reeve submit`, it waits while the master is gone or limits the user's rate.
  func submit(with client: ClusterClient, _ observations: ClientObservations) async throws {
    while state.withLock({ !$0.unsentJobs.isEmpty || !$0.sent.isEmpty }) {
      do {
        try await client.submissions {
          self.next()
        } onAnswer: { answer in
          if case .failure(let refusal) = answer, refusal.code == .rateLimited {
            try await Task.sleep(for: .milliseconds(refusal.retryMillis))
            throw Refusal(.unavailable, refusal.message)
          }
          observations.recordAnswer(try answer.get())
          // Answers come in the order of the jobs.
          self.state.withLock { _ = $0.sent.removeFirst() }
        }
      } catch let refusal as Refusal where refusal.code == .unavailable {
        state.withLock { $0.resendCount = $0.sent.count }
        try await Task.sleep(for: Self.reconnectDelay)
      }
    }
  }

  private func next() -> JobSpec? {
    state.withLock { state in
      if state.resendCount > 0 {
        state.resendCount -= 1
        return state.sent[state.sent.count - state.resendCount - 1]
      }
      guard let number = state.unsentJobs.popFirst() else { return nil }
      var job = JobSpec.distinct(tasksPerJob, from: number * tasksPerJob)
      job.key = "load-\(job.id)"
      state.sent.append(job)
      return job
    }
  }
}
