import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveCloud
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// Copies files away before the machine stops, and takes the data of other machines.
extension NodeFilesService {
  /// The longest wait for the object storage. After it, the master hears why the machine must stay.
  private static let storageWait = Duration.seconds(5)
  /// The number of files per call to the node that takes them.
  private static let itemsMax = 256

  @concurrent func saveFiles(
    request: Reeve_V1_SaveFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_SaveFilesReply {
    var reply = Reeve_V1_SaveFilesReply()
    if request.storage.isEmpty {
      let keeper = try NodeAddress(parsing: request.keeper)
      let names = try request.names.map { try DataName(parsing: $0) }
      let items = names.isEmpty ? store.originals : names.compactMap(store.item)
      try await live.interruptions.delayExit { try await handOver(items, at: request.address, to: keeper) }
    } else {
      reply.problem = try await save(to: S3Location(request.storage))
    }
    return reply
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

  /// Lets another agent fetch files from this one, which it reaches at `address`.
  private func handOver(_ items: [DataItem], at address: String, to keeper: NodeAddress) async throws {
    try await fetcher.membership.dialer.withChannel(to: keeper) { channel in
      for start in stride(from: 0, to: items.count, by: Self.itemsMax) {
        let batch = Array(items[start...].prefix(Self.itemsMax))
        var request = Reeve_V1_KeepDataRequest()
        request.items = Reeve_V1_DataColumns(batch)
        request.address = address
        request.owners = batch.map { sandboxes.owners[.data($0)] }
        var options = callOptions
        options.timeout = FetchTimeouts.time(for: batch.reduce(0) { $0 + $1.size }) + .seconds(batch.count)
        _ = try await Reeve_V1_NodeFiles.Client(wrapping: channel).keepData(request, options: options)
      }
    }
  }

  @concurrent func keepData(
    request: Reeve_V1_KeepDataRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_KeepDataReply {
    let items = try [DataItem](wire: request.items)
    let source = try NodeAddress(parsing: request.address)
    for (item, user) in zip(items, request.owners) { sandboxes.owners.record(user, for: .data(item)) }
    do {
      // Writing whole files must not block the few threads that serve streams.
      try await withTaskExecutorPreference(FileThreads.shared) {
        try await fetcher.adoptOriginals(items, from: source)
      }
    } catch let error as DataError { throw RPCError(error) }
    return Reeve_V1_KeepDataReply()
  }
}
