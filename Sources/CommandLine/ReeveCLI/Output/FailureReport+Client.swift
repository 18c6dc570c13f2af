import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

extension FailureReport {
  /// Finds the first failed tasks of ended jobs.
  @concurrent static func of(_ jobs: [Reeve_Api_V1_Job], _ client: ClusterClient) async throws
    -> FailureReport
  {
    var tasks: [Reeve_Api_V1_Task] = []
    var longer: JobID?
    for job in jobs where job.taskCounts.failed > 0 && job.state != .completed {
      // If all failures come from dependencies on other jobs, the first one explains the others.
      let count = max(1, job.taskCounts.ownFailures)
      let limit = min(count, Self.tasksMax - tasks.count)
      for name in try await Self.names(limit, of: job, client) {
        tasks.append(try await client.task(name, in: job.jobID))
      }
      if count > limit, longer == nil { longer = JobID(job.jobID) }
    }
    return FailureReport(tasks, longer: longer)
  }

  /// The names of the first tasks that failed by themselves, or of the first skipped ones if there are none.
  static func names(
    _ limit: Int,
    of job: Reeve_Api_V1_Job,
    _ client: ClusterClient
  ) async throws -> [String] {
    guard limit > 0 else { return [] }
    let request = Reeve_Api_V1_ListTasksRequest.with {
      $0.jobID = job.jobID
      $0.states = [.failed]
    }
    var names: [String] = []
    try await client.readPages(request) { tasks in
      names += tasks.filter { job.taskCounts.ownFailures == 0 || !$0.isSkipped }.map(\.taskID)
      return names.count < limit
    }
    return Array(names.prefix(limit))
  }
}
