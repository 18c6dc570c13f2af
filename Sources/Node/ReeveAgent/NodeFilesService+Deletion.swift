import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension NodeFilesService {
  /// No transfer is expected to take longer.
  private static let deletionMemory = Duration.seconds(86_400)

  @concurrent func deleteFiles(
    request: Reeve_V1_DeleteFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_DeleteFilesReply {
    let job = JobID(request.job)
    try job.validate(field: "job")
    var reply = Reeve_V1_DeleteFilesReply()
    for (oldJob, time) in deletions.all where time + Self.deletionMemory < .now { deletions.remove(oldJob) }
    deletions.insert(.now, for: job)
    await sandboxes.keeping.forget(job)
    reply.found = cleaner.delete(job)
    return reply
  }
}
