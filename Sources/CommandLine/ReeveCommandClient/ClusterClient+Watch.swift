import Foundation
import GRPCCore
package import ReeveAPI
package import ReeveClient
package import ReeveModel
import SwiftProtobuf
import Synchronization

extension ClusterClient {
  /// Reports the progress of jobs until all have ended, even if the master restarts.
  ///
  /// - Returns: the ended jobs, in the order of `jobs`.
  @concurrent package func watch(
    _ jobs: [JobID],
    after updates: JobUpdates? = nil,
    outagePolicy: OutagePolicy = OutagePolicy(),
    onProgress: @escaping @Sendable (Reeve_Api_V1_Job) -> Void = { _ in }
  ) async throws -> [Reeve_Api_V1_Job] {
    let ids = jobs.map(\.text)
    let ended = Mutex<[String: Reeve_Api_V1_Job]>([:])
    @Sendable func receive(_ job: Reeve_Api_V1_Job) {
      ended.withLock { $0[job.jobID] = job.hasEndTime ? job : nil }
      onProgress(job)
    }
    await updates? { receive(try .init(serializedBytes: $0)) }
    return try await stream(outagePolicy: outagePolicy) { services, onResponse -> [Reeve_Api_V1_Job]? in
      let openIDs = ended.withLock { ended in ids.filter { ended[$0] == nil } }
      if !openIDs.isEmpty {
        try await services.jobs.watchJobs(.with { $0.jobIds = openIDs }, options: services.options) {
          response in
          for try await job in response.messages {
            onResponse()
            receive(job)
          }
        }
      }
      let endedJobs = ended.withLock { ended in ids.compactMap { ended[$0] } }
      return endedJobs.count == ids.count ? endedJobs : nil
    }
  }

  /// Reports the cluster's state now and after each change, even if the master restarts.
  ///
  /// - Throws: only if the task is cancelled or the cluster rejects the call.
  @concurrent package func watchCluster(
    outagePolicy: OutagePolicy = OutagePolicy(),
    onChange: @escaping @Sendable (Reeve_Api_V1_Overview) -> Void
  ) async throws {
    _ = try await stream(outagePolicy: outagePolicy) { services, onResponse -> Bool? in
      try await services.cluster.watchTopics(.with { $0.overview = true }, options: services.options) {
        response in
        for try await event in response.messages {
          onResponse()
          if case .overview(let overview) = event.state { onChange(overview) }
        }
      }
      return nil
    }
  }
}
