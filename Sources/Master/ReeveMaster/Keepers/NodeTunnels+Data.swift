import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Lists and copies the outputs and uploads in the stores of nodes.
extension NodeTunnels {
  /// The number of nodes that are asked at the same time.
  static let listsMax = 64

  func listData(_ request: Reeve_V1_ListDataRequest, on node: String) async throws -> [HeldData] {
    var options = callOptions
    options.timeout = .seconds(60)
    return try await call(node) { [options] client -> [HeldData] in
      try await client.listData(request, options: options) { replies in
        var files: [HeldData] = []
        for try await reply in replies.messages {
          files += try [DataItem](wire: reply.originals).map { HeldData($0, isCopy: false) }
          files += try [DataItem](wire: reply.copies).map { HeldData($0, isCopy: true) }
        }
        return files
      }
    }
  }

  /// Lets a keeper fetch data from a node, and keep it like its own. Without names, the node hands over all its files.
  /// - Returns: The nodes that have the data now.
  /// - Throws: `RPCError` if some files have no copy.
  @discardableResult func copyData(_ names: [DataName] = [], from source: NodeStatus, to keeper: NodeStatus?)
    async throws -> [String]
  {
    var request = Reeve_V1_SaveFilesRequest()
    request.keeper = keeper?.address ?? ""
    request.names = names.map(\.description)
    let reply = try await call(source.name) { [request] in
      try await $0.saveFiles(request, options: callOptions)
    }
    guard reply.problem.isEmpty else { throw RPCError(code: .failedPrecondition, message: reply.problem) }
    return reply.keepers
  }
}
