import GRPCCore
import ReeveModel
import ReeveWire

extension DirectoryService {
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
