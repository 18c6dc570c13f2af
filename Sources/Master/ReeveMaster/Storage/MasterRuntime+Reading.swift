import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveCloud
import ReeveModel
import ReeveRuntime
import ReeveStorage
import ReeveWire

// Reads the output and the files of attempts, wherever they are.
extension MasterRuntime {
  typealias ChunkHandler = @concurrent @Sendable (Reeve_V1_LogChunk) async throws -> Void

  /// Reads from the node of an attempt. If that doesn't answer or lacks the files, the object storage answers,
  /// or a node with a copy.
  /// - Parameters:
  ///   - request: The request for the agent.
  ///   - node: The name of the node.
  ///   - handle: Gets each chunk.
  /// - Throws: `RPCError` with a `finalCode` if another try doesn't help.
  @concurrent func readLog(
    _ request: Reeve_V1_ReadLogRequest,
    on node: String,
    _ handle: @escaping ChunkHandler
  ) async throws {
    guard request.endedMicros != 0 else { return try await read(request, on: node, handle) }
    var first = request
    first.mayBeStored = true
    let hasAnswered = LatestValue<Bool>()
    let isUp: Bool
    do {
      return try await read(first, on: node) {
        hasAnswered.value = true
        try await handle($0)
      }
    } catch {
      isUp = (error as? RPCError)?.code == .notFound
      guard hasAnswered.value == nil else { throw error }
      if !isUp, await !isGone(node: node) {
        guard let keeper = await findCopy(for: request, except: node) else { throw error }
        return try await read(request, on: keeper, handle)
      }
    }
    var code = RPCError.Code.notFound
    var reason = "the object storage has no copy. It was deleted, has expired, or was never made"
    do {
      if let reader = try await storage?.finder.find(AttemptID(request.attempt), of: request.fileID, on: node)
      {
        var reply = StoredReply(reader, to: request) {
          hasAnswered.value = true
          try await handle($0)
        }
        return try await reply.send()
      }
    } catch let error as CloudError {
      code = .failedPrecondition
      reason = "the object storage can't be read: \(error)"
    }
    if hasAnswered.value == nil {
      if let keeper = await findCopy(for: request, except: node) {
        return try await read(request, on: keeper, handle)
      }
      if let outputs = await findOutputs(for: request) {
        do { return try await read(outputs.request, on: outputs.node, handle) } catch let error as RPCError
          where error.code == .notFound
        {
          let loss = "only the declared outputs are left of its sandbox on node \(node.quoted)"
          throw RPCError(code: .notFound, message: "\(error.message), and \(loss)")
        }
      }
    }
    // The agent knows best whether the attempt has left nothing, or why its files were removed.
    if isUp || storage == nil, hasAnswered.value == nil { return try await read(request, on: node, handle) }
    throw RPCError(code: code, message: "node \(node.quoted) is gone, and \(reason)")
  }

  private func read(_ request: Reeve_V1_ReadLogRequest, on node: String, _ handle: @escaping ChunkHandler)
    async throws
  {
    var request = request
    // Otherwise each slow reader would hold a whole window of the tunnel, and `reeve logs` follows up to a hundred.
    if ConnectionBudget.current != nil { request.limit = UInt32((request.follow ? 1 : 4) * chunkBytesMax) }
    while true {
      let (count, end) = try await nodes.withChannel(to: node, awaitsRestart: true) { [request] channel in
        try await Reeve_V1_NodeFiles.Client(wrapping: channel).readLog(request, options: callOptions) {
          answer in
          var count = 0
          var end = request.offset
          for try await chunk in answer.messages {
            try await handle(chunk)
            count = count + chunk.data.count
            end = chunk.offset + UInt64(chunk.data.count)
          }
          return (count, end)
        }
      }
      guard request.limit > 0, count >= request.limit else { return }
      request.offset = end
      request.last = 0
      request.lastLines = 0
    }
  }
}

extension RPCError {
  /// The code for users of an error of `readLog`. `nil`: another try may help.
  var finalCode: Refusal.Code? {
    code == .notFound ? .notFound : code == .failedPrecondition ? .unavailable : nil
  }
}
