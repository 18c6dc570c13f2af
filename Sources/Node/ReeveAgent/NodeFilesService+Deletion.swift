import GRPCCore
import ReeveModel
import ReeveWire

extension NodeFilesService {
  @concurrent func deleteFiles(
    request: Reeve_V1_DeleteFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_DeleteFilesReply {
    let job = JobID(request.job)
    try job.validate(field: "job")
    var reply = Reeve_V1_DeleteFilesReply()
    await sandboxes.keeping.forget(job)
    reply.found = cleaner.delete(job)
    return reply
  }
}
