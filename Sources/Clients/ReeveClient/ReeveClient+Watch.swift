import GRPCCore
package import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

extension ReeveClient {
  /// Reports the progress of jobs until all have ended, even if the master restarts.
  ///
  /// - Returns: the final progress, in the order of `jobs`.
  @concurrent package func watch(
    _ jobs: [JobID],
    outagePolicy: OutagePolicy = OutagePolicy(),
    onProgress: @escaping @Sendable (JobProgress) -> Void = { _ in }
  ) async throws -> [JobProgress] {
    let latest = Latest()
    return try await persist(outagePolicy, heard: { latest.heard }) { [self] outage in
      let open = latest.open(of: jobs)
      if open.isEmpty { return latest.jobs(jobs) }
      try await watchOnce(open, outage) { job in
        latest.note(job)
        onProgress(job)
      }
      if latest.open(of: jobs).isEmpty { return latest.jobs(jobs) }
      throw Refusal(.unavailable, "the master closed the stream")
    }
  }

  /// Reports the cluster's state now and after each change, even if the master restarts.
  ///
  /// - Throws: only if the task is cancelled or the cluster rejects the call.
  @concurrent package func watchCluster(
    outagePolicy: OutagePolicy = OutagePolicy(),
    onChange: @escaping @Sendable (ClusterOverview) -> Void
  ) async throws {
    var request = Reeve_V1_EventsRequest()
    request.cluster = true
    let heard = Mutex(0)
    try await persist(outagePolicy, heard: { heard.withLock { $0 } }) { [self] outage in
      try await callNow(outage) { [request] stub in
        try await stub.events(request, options: callOptions) { response in
          for try await event in response.messages {
            heard.withLock { $0 += 1 }
            onChange(try ClusterOverview(wire: event.cluster))
          }
        }
      }
      throw Refusal(.unavailable, "the master closed the stream")
    }
  }

  private func watchOnce(
    _ jobs: [JobID],
    _ outage: Outage,
    onProgress: @escaping @Sendable (JobProgress) -> Void
  ) async throws {
    var request = Reeve_V1_WatchRequest()
    request.jobs = jobs.map(\.text)
    try await callNow(outage) { [request] stub in
      try await stub.watch(request, options: callOptions) { response in
        for try await message in response.messages { onProgress(try JobProgress(wire: message)) }
      }
    }
  }
}

/// The last reported progress of each job.
private final class Latest: Sendable {
  private let state = Mutex<(jobs: [JobID: JobProgress], heard: Int)>(([:], 0))

  func note(_ job: JobProgress) {
    state.withLock {
      $0.jobs[job.id] = job
      $0.heard += 1
    }
  }

  var heard: Int { state.withLock { $0.heard } }

  func open(of ids: [JobID]) -> [JobID] {
    state.withLock { state in ids.filter { state.jobs[$0]?.hasEnded != true } }
  }

  func jobs(_ ids: [JobID]) -> [JobProgress] { state.withLock { state in ids.compactMap { state.jobs[$0] } } }
}

extension JobProgress {
  fileprivate var hasEnded: Bool { ended != .none }
}
