import GRPCCore
import ReeveModel
import ReeveWire

extension NodeFilesService {
  @concurrent func writeInput(
    request: Reeve_V1_WriteInputRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_WriteInputReply {
    if request.hasUpload { return await storeUploadPart(request) }
    do {
      let piece = try InputPiece(wire: request)
      return Reeve_V1_WriteInputReply(await live.inputs.write(piece))
    } catch {
      return Reeve_V1_WriteInputReply(problem: Refusal(ofRequest: error))
    }
  }
}
