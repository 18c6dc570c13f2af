import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveStorage
import ReeveWire
import Synchronization

// Fetches inputs from the object storage. An agent without access to it asks the master.
extension DataFetcher {
  /// The maximum number of names per question to the master.
  private static let namesMax = 1_000

  /// Searches the files for which no search is under way, and posts the result.
  func search(_ missingNames: [DataName]) {
    let names = activity.soughtNames.withLock { soughtNames in
      let newNames = Array(Set(missingNames).subtracting(soughtNames).prefix(Self.namesMax))
      soughtNames.formUnion(newNames)
      return newNames
    }
    guard !names.isEmpty else { return }
    Task(name: "search storage") {
      do { post(.foundInStorage(try await find(names))) } catch {
        // Without a master, it is unknown whether the cluster has a storage.
        if !MasterEndpoints.isGone(error) {
          post(.storageFailed(names, (error as? RPCError)?.message ?? "\(error)"))
        }
      }
      activity.soughtNames.withLock { $0.subtract(names) }
    }
  }

  @concurrent private func find(_ names: [DataName]) async throws -> [DataItem] {
    if let storage = saver?.storage { return try await storage.find(names) }
    var request = Reeve_V1_FindStoredRequest()
    request.names = names.map(\.description)
    var options = callOptions
    options.timeout = .seconds(60)
    return try await membership.directory.call { [request, options] in
      try [DataItem](wire: await $0.findStored(request, options: options).items)
    }
  }

  @concurrent func receiveFromStorage(_ item: DataItem) async throws {
    guard let storage = saver?.storage else {
      return try await membership.dialer.withChannel(to: nil) { channel in
        let master = Reeve_V1_Directory.Client(wrapping: channel)
        try await master.readStored(request(for: item), options: callOptions) {
          try await write($0, of: item)
        }
      }
    }
    var file = try IncomingFile(item, in: store)
    var isExecutable = false
    try await storage.read(item.name, item.checksum, from: file.offset) {
      try file.append($0, at: $1)
      isExecutable = $2
    }
    try file.finish(isExecutable: isExecutable)
  }
}
