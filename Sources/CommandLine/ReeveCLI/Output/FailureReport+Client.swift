import ReeveClient
import ReeveModel
import ReeveOutput

extension FailureReport {
  /// Finds the first failed tasks of ended jobs.
  @concurrent static func of(_ jobs: [JobProgress], _ client: ReeveClient) async throws -> FailureReport {
    var tasks: [TaskView] = []
    var longer: JobID?
    for job in jobs where job.counts[.failed] > 0 {
      // If all failures come from dependencies on other jobs, the first one explains the others.
      let count = max(1, job.ownFailures)
      let limit = min(count, Self.tasksMax - tasks.count)
      for name in try await Self.names(limit, of: job, client) {
        tasks.append(try await client.task(TaskSelector(job: job.id, task: name), details: true))
      }
      if count > limit, longer == nil { longer = job.id }
    }
    return FailureReport(tasks, longer: longer)
  }

  /// The names of the first tasks that failed by themselves, or of the first skipped ones if there are none.
  static func names(
    _ limit: Int,
    of job: JobProgress,
    _ client: ReeveClient
  ) async throws -> [String] {
    guard limit > 0 else { return [] }
    var filter = Query.TaskFilter(what: TaskSelector(job: job.id.text, state: "failed"))
    var names: [String] = []
    repeat {
      guard case .tasks(let tasks, let next) = try await client.ask(.tasks(filter)) else { break }
      names += tasks.filter { job.ownFailures == 0 || !$0.isSkipped }.map(\.name)
      filter.after = next
    } while names.count < limit && filter.after != 0
    return Array(names.prefix(limit))
  }
}
