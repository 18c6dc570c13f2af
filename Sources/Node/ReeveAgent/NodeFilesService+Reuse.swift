import GRPCCore
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// Lets a job reuse the outputs of another one.
extension NodeFilesService {
  /// A message with this many files is below 4 MiB, even with the longest paths.
  private static let listedMax = 512

  @concurrent func listData(
    request: Reeve_V1_ListDataRequest,
    response: RPCWriter<Reeve_V1_ListDataReply>,
    context: ServerContext
  ) async throws {
    let names = try request.names.map { try DataName(parsing: $0) }
    let files = await onThread { store.intactFiles(named: names, and: request.condition) }
    for start in stride(from: 0, to: files.count, by: Self.listedMax) {
      let batch = files[start...].prefix(Self.listedMax)
      var reply = Reeve_V1_ListDataReply()
      reply.originals = Reeve_V1_DataColumns(batch.filter { !$0.isCopy }.map(\.item))
      reply.copies = Reeve_V1_DataColumns(batch.filter(\.isCopy).map(\.item))
      try await response.write(reply)
    }
  }

  @concurrent func linkData(
    request: Reeve_V1_LinkDataRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_LinkDataReply {
    let items = try [DataItem](wire: request.items)
    if let item = items.first {
      sandboxes.owners.record(sandboxes.owners[.data(item)], for: .job(JobID(request.job)))
    }
    let result: Result<[HeldData], any Error> = await onThread {
      Result {
        let links = try items.map { try store.link($0, into: JobID(request.job)) }
        try store.sync(links.map(\.item.name))
        return links
      }
    }
    do {
      let links = try result.get()
      if !request.stored { sandboxes.keeping.add(links.map(\.item.name)) }
      post(.stored(links))
    } catch let error as DataError { throw RPCError(error) }
    return Reeve_V1_LinkDataReply()
  }
}

extension Reeve_V1_ListDataRequest {
  /// Selects the files besides the named ones. `nil`: none, which saves a pass over the store.
  fileprivate var condition: ((HeldData) -> Bool)? {
    guard !job.isEmpty || originals || uploads else { return nil }
    return { held in
      let name = held.item.name
      return name.set == job && name.isWritten || originals && !held.isCopy || uploads && name.isUpload
    }
  }
}
