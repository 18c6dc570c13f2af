import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

extension DirectoryService {
  @concurrent func recordFiles(request: Reeve_V1_RecordFilesRequest, context: ServerContext) async throws
    -> Reeve_V1_RecordFilesReply
  {
    try context.peer.check(isNode: request.node)
    let files = request.files.map { WrittenFile(wire: $0) }
    _ = try await runtime.access(
      .publishFiles(TaskNumber(request.task), AttemptID(request.attempt), files, node: request.node)
    )
    return Reeve_V1_RecordFilesReply()
  }

  @concurrent func findFileNeeds(request: Reeve_V1_FindFileNeedsRequest, context: ServerContext) async throws
    -> Reeve_V1_FileNeeds
  {
    switch await runtime.answer(.fileNeeds(request.jobs.map { JobID($0) }, withInputs: request.inputs)) {
    case .fileNeeds(let needs): return Reeve_V1_FileNeeds(needs)
    case .refused(let refusal): throw refusal
    default: throw Refusal.unexpectedAnswer
    }
  }
}
