import Foundation
import GRPCCore
import ReeveCloud
import ReeveModel
import ReeveStorage
import ReeveWire

// Passes inputs from the object storage on to agents that have no access to it.
extension DirectoryService {
  private static let chunkBytes = 1 << 20

  @concurrent func findStored(request: Reeve_V1_FindStoredRequest, context: ServerContext) async throws
    -> Reeve_V1_FindStoredReply
  {
    let names = try request.names.map { try DataName(parsing: $0) }
    var reply = Reeve_V1_FindStoredReply()
    do { reply.items = Reeve_V1_DataColumns(try await runtime.storage?.files.find(names) ?? []) } catch let
      error as CloudError
    {
      throw RPCError(error)
    }
    return reply
  }

  @concurrent func readStored(
    request: Reeve_V1_ReadDataRequest,
    response: RPCWriter<Reeve_V1_DataChunk>,
    context: ServerContext
  ) async throws {
    let name = try DataName(parsing: request.name)
    guard let storage = runtime.storage, let checksum = DataChecksum(bytes: request.checksum) else {
      throw RPCError(code: .notFound, message: "\(name) not found")
    }
    do {
      try await storage.files.read(name, checksum, from: Int64(clamping: request.offset)) {
        bytes,
        offset,
        isExecutable in
        // At least one chunk is sent, because it also says whether the file is a program.
        for start in stride(from: 0, to: max(1, bytes.count), by: Self.chunkBytes) {
          var chunk = Reeve_V1_DataChunk()
          chunk.offset = UInt64(offset) + UInt64(start)
          chunk.executable = isExecutable
          chunk.data = Data(bytes[start...].prefix(Self.chunkBytes))
          try await response.write(chunk)
        }
      }
    } catch let error as CloudError { throw RPCError(error) }
  }
}

extension RPCError {
  /// The code isn't `unavailable`, because the agent would then ask the next master.
  fileprivate init(_ error: CloudError) { self.init(code: .failedPrecondition, message: "\(error)") }
}
