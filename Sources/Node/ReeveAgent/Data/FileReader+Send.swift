import Foundation
import GRPCCore
import ReeveNode
import ReeveRuntime
import ReeveWire

extension FileReader {
  /// Sends a file to another agent, from `offset` to its end.
  /// - Parameters:
  ///   - name: The name of the file for users.
  ///   - first: A message with the fields that each chunk repeats.
  ///   - response: The stream to the other agent.
  ///   - offset: The start, which moves on with each chunk.
  ///   - onProgress: Called after each chunk.
  /// - Throws: `.damaged` if the file has become shorter, `.system` if the other agent has disconnected.
  @concurrent func send(
    as name: String,
    in first: Reeve_V1_DataChunk,
    to response: RPCWriter<Reeve_V1_DataChunk>,
    from offset: inout Int64,
    onProgress: @Sendable () -> Void = {}
  ) async throws(DataError) {
    var chunk = first
    // At least one chunk is sent, because it also contains the other fields.
    repeat {
      let bytes = try read(from: offset, atMost: chunkBytesMax)
      guard !bytes.isEmpty || offset >= size else {
        throw DataError(.damaged, "\(name) ends after \(offset) bytes")
      }
      chunk.offset = UInt64(offset)
      chunk.data = Data(bytes)
      do { try await response.write(chunk) } catch {
        throw DataError(.system, "the receiver disconnected: \(error)")
      }
      offset += Int64(bytes.count)
      onProgress()
    } while offset < size
  }
}

extension RPCError {
  init(_ error: DataError) {
    self.init(code: error.kind == .missing ? .notFound : .dataLoss, message: "\(error)")
  }
}
