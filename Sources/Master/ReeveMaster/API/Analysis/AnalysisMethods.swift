import GRPCCore
import ReeveAPI
import ReeveModel
import SwiftProtobuf

/// The methods of JobService that summarize a job, or say why it waits.
enum AnalysisMethods {
  private typealias Method = Reeve_Api_V1_JobService.Method

  static let all: [PublicMethod] = [
    .unary(Method.GetJobFailures.descriptor, .view) { (request: Reeve_Api_V1_GetJobRequest, call) in
      try await JobAnalysis(request.jobID, for: call).failures()
    },
    .unary(Method.GetJobTimeline.descriptor, .view) { (request: Reeve_Api_V1_GetJobTimelineRequest, call) in
      try await JobAnalysis(request.jobID, for: call).timeline(request)
    },
    .unary(Method.GetJobUsage.descriptor, .view) { (request: Reeve_Api_V1_GetJobRequest, call) in
      try await JobAnalysis(request.jobID, for: call).usage()
    },
    .unary(Method.GetJobSpec.descriptor, .readJob) { (request: Reeve_Api_V1_GetJobRequest, call) in
      try await call.spec(ofJob: request.jobID)
    },
    .unary(Method.ExplainJobs.descriptor, .view) { try await explainJobs($0, $1) },
    .unary(Method.ForecastJobs.descriptor, .view) { (request: Reeve_Api_V1_ForecastJobsRequest, call) in
      do { return try await call.forecastJobs(request) } catch let refusal as Refusal {
        throw refusal.field == "task_id" ? refusal.at("task_ids") : BatchJobMethods.withRequestField(refusal)
      }
    },
    .unary(Method.ForecastNewJob.descriptor, .submit) { try await $1.forecastNewJob($0) },
  ]

  /// Each explanation examines all nodes.
  private static let explainedMax: Int32 = 200
  private static let defaultLimit = 50

  private static func explainJobs(_ request: Reeve_Api_V1_ExplainJobsRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ExplainJobsResponse
  {
    let limit = Int(try Refusal.check(request.limit, in: 0...explainedMax, field: "limit"))
    let id = request.jobID.isEmpty ? nil : JobID(request.jobID)
    let query = Query.waitingJobs(id, limit: limit == 0 ? defaultLimit : limit, onlyStuck: request.stuckOnly)
    guard case .waitingJobs(let jobs, let omitted) = try await call.result(of: query) else {
      throw Refusal.unexpectedAnswer
    }
    var response = Reeve_Api_V1_ExplainJobsResponse()
    response.omittedCount = Int32(clamping: omitted)
    for waiting in jobs {
      guard case .explained(var explanation) = try await call.result(of: .explainTask(waiting.task)) else {
        continue
      }
      if explanation.code == .running || explanation.code == .ended {
        // The task has started since the first query.
        explanation.code = .starting
        explanation.sentence = "The job's tasks are starting."
      }
      explanation.racks = []
      explanation.task.inputs = []
      explanation.task.outputs = []
      var message = Reeve_Api_V1_WaitingJob()
      message.job = Reeve_Api_V1_Job(waiting.job)
      message.stuck = waiting.isStuck
      message.explanation = Reeve_Api_V1_Explanation(explanation)
      response.jobs.append(message)
    }
    return response
  }
}
