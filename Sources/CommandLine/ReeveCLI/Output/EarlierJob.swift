import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

/// An unfinished job that a submission found under its ID, so that nothing was submitted.
struct EarlierJob: Sendable {
  fileprivate let job: Reeve_Api_V1_Job

  var line: String { "nothing submitted: job \(job.jobID) already exists (\(job.state.shown))" }

  /// The error if the job has ended, with the way to run it again. `nil`: it hasn't ended.
  fileprivate var refusal: Refusal? {
    let advice: String
    switch job.state.shown {
    case "completed": advice = "to run it again, submit it with another ID or without one"
    case "failed": advice = "run its failed tasks again with `reeve retry \(job.jobID)`"
    case "cancelled": advice = "run it again with `reeve retry --cancelled \(job.jobID)`"
    default: return nil
    }
    return Refusal(.conflict, line, hint: advice)
  }
}

extension ClusterClient {
  /// Finds the job that a submission found under its ID.
  ///
  /// `nil`: the submission created a job or extended an open one. That is also true if this client has
  /// repeated its call, because the answer was lost.
  /// - Throws: `conflict` if the job has ended, because nothing runs then.
  @concurrent func earlierJob(_ submitted: Submitted, _ spec: JobSpec) async throws -> EarlierJob? {
    guard submitted.isDuplicate, spec.addition.isEmpty else { return nil }
    let earlierJob = EarlierJob(job: try await job(submitted.id.text))
    if let refusal = earlierJob.refusal { throw refusal }
    return earlierJob
  }
}
