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

  /// Lets a keeper fetch files from a node, and keep them like its own. Without names, these are all originals.
  func copyData(_ names: [DataName] = [], from source: NodeStatus, to keeper: NodeStatus) async throws {
    var request = Reeve_V1_SaveFilesRequest()
    request.address = source.address
    request.keeper = keeper.address
    request.names = names.map(\.description)
    _ = try await call(source.name) { [request] in try await $0.saveFiles(request, options: callOptions) }
  }
}

extension [NodeView] {
  /// The nodes that can keep files of this size, the best first.
  ///
  /// Machines of pools don't count, because they stop when they are idle. A keeper needs twice the space, so
  /// that the files don't fill its disk.
  func keepers(ofBytes bytes: Int64) -> [NodeStatus] {
    func rank(_ node: NodeView) -> (Int, Int64) { (node.drain == nil ? 1 : 0, node.status.diskFree) }
    let suitable = filter { node in
      node.status.state == .up && node.status.health.isHealthy && bytes <= node.status.diskFree / 2
        && !node.status.attributes.contains { $0.name == MachinePool.attribute }
    }
    return suitable.sorted { rank($0) > rank($1) }.map(\.status)
  }
}

extension NodeStatus {
  fileprivate var diskFree: Int64 { usage?.diskFree ?? .max }
}
