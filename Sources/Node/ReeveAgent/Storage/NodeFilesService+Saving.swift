import GRPCCore
import ReeveCloud
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// Copies files away before the machine stops.
extension NodeFilesService {
  /// The longest wait for the object storage. After it, the master hears why the machine must stay.
  private static let storageWait = Duration.seconds(5)

  @concurrent func saveFiles(
    request: Reeve_V1_SaveFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_SaveFilesReply {
    var reply = Reeve_V1_SaveFilesReply()
    guard request.storage.isEmpty else {
      reply.problem = try await save(to: S3Location(request.storage))
      return reply
    }
    let keeper = request.keeper.isEmpty ? nil : try NodeAddress(parsing: request.keeper)
    let chosenItems = try request.names.map { KeptItem.data(try DataName(parsing: $0)) }
    let outcome = await withTaskExecutorPreference(FileThreads.shared) {
      if chosenItems.isEmpty { return await handOverAll(preferring: keeper) }
      return await live.copier.calls.offer(chosenItems, to: keeper.map { [$0] } ?? [])
    }
    reply.problem = outcome.problem
    reply.keepers = outcome.dataKeepers.sorted()
    return reply
  }

  private func handOverAll(preferring keeper: NodeAddress?) async -> KeeperCalls.Outcome {
    var outcome = await live.copier.evacuate(preferring: keeper)
    guard outcome.problem.isEmpty, let checkpoints = live.secondCopies?.nodes else { return outcome }
    // The nodes of an earlier hand-over may be gone.
    _ = checkpoints.handedOver.removeAll()
    if await !checkpoints.handOver(except: []) { outcome.problem = "no other node has taken its checkpoints" }
    return outcome
  }

  /// - Returns: why some files aren't stored. Empty: all are.
  private func save(to storage: S3Location) async -> String {
    guard let saver = sandboxes.saver, saver.location.appending("x") == storage.appending("x") else {
      return "its agent doesn't run with --storage \(storage)"
    }
    let isSaved = await withTaskGroup { group in
      group.addTask { await saver.flush() }
      group.addTask {
        try? await Task.sleep(for: Self.storageWait)
        return false
      }
      defer { group.cancelAll() }
      return await group.next() == true
    }
    return isSaved ? "" : saver.problem
  }
}
