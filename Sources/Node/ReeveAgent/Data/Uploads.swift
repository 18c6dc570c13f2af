import ReeveRuntime
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveWire

// Keeps files that users have sent for their tasks.
extension NodeFilesService {
  /// Takes a part of an archive.
  @concurrent func storeUploadPart(_ request: Reeve_V1_WriteInputRequest) async -> Reeve_V1_WriteInputReply {
    do {
      let archive = try UploadedArchive(wire: request.upload)
      let offset = Int64(clamping: request.offset)
      if store.item(archive.item.name) == nil {
        // Otherwise the node would remove the incomplete file again and again.
        guard cleaner.hasRoom(for: archive.size - store.partBytes(of: archive.item)) else {
          throw DataError(.system, "its disk has no room for \(Quantity.text(bytes: archive.size))")
        }
        sandboxes.owners.record(request.owner, for: .data(archive.item))
      }
      // Hashing a whole file must not block the few threads that serve streams.
      let (acceptedBytes, newData) = try await withTaskExecutorPreference(FileThreads.shared) {
        let result = try store.upload([UInt8](request.data), at: offset, of: archive.item)
        if result.taken == archive.size { try store.sync([archive.item.name]) }
        return result
      }
      if acceptedBytes == archive.size { sandboxes.keeping.add([archive.item.name]) }
      if let newData { post(.stored([newData])) }
      var reply = Reeve_V1_WriteInputReply()
      reply.taken = UInt64(acceptedBytes)
      reply.stored = acceptedBytes == archive.size
      return reply
    } catch let error as DataError {
      let code: Refusal.Code = error.kind == .damaged ? .invalid : .unavailable
      return Reeve_V1_WriteInputReply(problem: Refusal(code, field: "upload", "\(error)"))
    } catch {
      return Reeve_V1_WriteInputReply(problem: Refusal(ofRequest: error))
    }
  }
}
