import GRPCCore
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The methods of `JobService` for several jobs.
enum BatchJobMethods {
  private typealias Method = Reeve_Api_V1_JobService.Method
  private typealias Request = Reeve_Api_V1_BatchJobsRequest

  static let all: [PublicMethod] = [
    .unary(Method.BatchGetJobs.descriptor, .view) { try await getJobs($0, $1) },
    .serverStream(Method.WatchJobs.descriptor, .view) { try await watchJobs($0, $1, $2) },
    .unary(Method.BatchCloseJobs.descriptor, .manageJob) { try await apply(.close, $0, $1) },
    .unary(Method.BatchDeleteJobs.descriptor, .manageJob) {
      (request: Reeve_Api_V1_BatchDeleteJobsRequest, call) in
      try await apply(request.forget ? .forget : .deleteFiles, .with { $0.jobIds = request.jobIds }, call)
    },
  ]

  /// The core resolves all jobs of a request in one turn.
  private static let jobsMax = 100_000
  /// The memory of the states of one job that wait for a slow client, roughly.
  private static let watchedJobBytes = 2 << 10

  private static func getJobs(_ request: Request, _ call: UserCall) async throws
    -> Reeve_Api_V1_BatchGetJobsResponse
  {
    let requestedIDs = try ids(of: request, limit: ListLimits.defaultPageSize)
    return try await call.tryOwnJobsFirst(requestedIDs) { ids async throws in
      try await getJobs(resolved: call.cluster.resolve(ids), call)
    }
  }

  private static func getJobs(resolved ids: [JobID], _ call: UserCall) async throws
    -> Reeve_Api_V1_BatchGetJobsResponse
  {
    // Jobs have no private data.
    let answers = call.runtime.queryCore(ids.map { id in { .asked($0, .jobs(Query.JobFilter(job: id))) } })
    var found: [JobProgress] = []
    for answer in answers {
      switch await answer.value {
      case .jobs(let jobs, _): found += jobs
      case .refused(let refusal): throw withRequestField(refusal)
      default: throw Refusal.unexpectedAnswer
      }
    }
    var response = Reeve_Api_V1_BatchGetJobsResponse()
    response.jobs = await call.cluster.shown(found).map { Reeve_Api_V1_Job($0) }
    return response
  }

  static func watchJobs(
    _ request: Reeve_Api_V1_BatchJobsRequest,
    _ call: UserCall,
    _ writer: ResponseWriter<Reeve_Api_V1_Job>
  )
    async throws
  {
    let held = ConnectionBudget.current?.holdAnswer(request.jobIds.count * watchedJobBytes)
    defer { withExtendedLifetime(held) {} }
    var seenJobs: Set<JobID> = []
    do {
      try await call.watch(try ids(of: request).filter { seenJobs.insert($0).inserted }) { progress in
        try await writer.write(Reeve_Api_V1_Job(progress))
        return true
      }
    } catch let refusal as Refusal { throw withRequestField(refusal) }
  }

  private static func apply(_ command: OperatorCommand, _ request: Request, _ call: UserCall) async throws
    -> Reeve_Api_V1_ChangeJobsResponse
  {
    let selectors = try ids(of: request).map { TaskSelector(job: $0) }
    do throws(Refusal) {
      let count = try await call.execute(command, selectors)
      var response = Reeve_Api_V1_ChangeJobsResponse()
      response.taskCount = Int64(count)
      for id in request.jobIds where command == .deleteFiles {
        guard let reuser = await call.cluster.copies(.job(JobID(id))).first?.reusers.last else { continue }
        response.warnings.append(
          "the files of job \(id) stay as long as those of job \(reuser), which reuses them"
        )
      }
      return response
    } catch { throw withRequestField(error) }
  }

  static func ids(of request: Reeve_Api_V1_BatchJobsRequest, limit: Int = jobsMax) throws -> [JobID] {
    let ids = request.jobIds.map { JobID($0) }
    guard !ids.isEmpty else { throw Refusal.missing("job_ids") }
    guard ids.count <= limit else {
      throw Refusal(
        .tooLarge,
        field: "job_ids",
        "the request has \(ids.count) jobs",
        hint: "send at most \(limit)"
      )
    }
    for id in ids { try id.validateReference(field: "job_ids") }
    return ids
  }

  static func withRequestField(_ refusal: Refusal) -> Refusal {
    ["job", "job_id"].contains(refusal.field) ? refusal.at("job_ids") : refusal
  }
}
