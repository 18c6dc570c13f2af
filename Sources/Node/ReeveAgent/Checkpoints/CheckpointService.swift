import ReeveRuntime
import GRPCCore
import ReeveNode
import ReeveModel
import ReeveWire

/// Serves the checkpoints on this node to other agents, and takes copies of theirs.
struct CheckpointService: Reeve_V1_NodeCheckpoints.SimpleServiceProtocol {
  let secondCopies: SecondCopies
  private var copies: CheckpointCopies { secondCopies.nodes }

  @concurrent func list(
    request: Reeve_V1_ListCheckpointsRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_ListCheckpointsReply {
    var reply = Reeve_V1_ListCheckpointsReply()
    let task = TaskNumber(request.task)
    reply.checkpoints = try copies.store.list("\(task)").map { Reeve_V1_Checkpoint($0, of: task) }
    return reply
  }

  @concurrent func read(
    request: Reeve_V1_Checkpoint,
    response: RPCWriter<Reeve_V1_DataChunk>,
    context: ServerContext
  ) async throws {
    let checkpoint = Checkpoint(request)
    do throws(DataError) {
      let reader = try copies.store.reader(of: checkpoint, task: "\(TaskNumber(request.task))")
      var chunk = Reeve_V1_DataChunk()
      chunk.savedMicros = reader.modified.microseconds
      var offset: Int64 = 0
      try await reader.send(as: "checkpoint \(checkpoint)", in: chunk, to: response, from: &offset) {
        secondCopies.noteProgress(of: checkpoint)
      }
    } catch { throw RPCError(error) }
  }

  @concurrent func copy(
    request: Reeve_V1_CopyCheckpointRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_CopyCheckpointReply {
    let task = TaskNumber(request.checkpoint.task)
    copies.owners.record(request.owner, for: .checkpoints(of: "\(task)"))
    do {
      // The call reads and syncs a whole file. The few threads that serve streams must not wait for that.
      try await withTaskExecutorPreference(FileThreads.shared) {
        try await copies.accept(Checkpoint(request.checkpoint), of: task, from: request.address)
      }
    } catch let error as DataError { throw RPCError(error) }
    return Reeve_V1_CopyCheckpointReply()
  }

  @concurrent func drop(
    request: Reeve_V1_DropCheckpointsRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_DropCheckpointsReply {
    try copies.store.drop("\(TaskNumber(request.task))", upTo: AttemptID(request.upTo))
    return Reeve_V1_DropCheckpointsReply()
  }
}
