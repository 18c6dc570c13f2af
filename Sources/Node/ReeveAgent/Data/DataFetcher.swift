import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Fetches files from other agents and from the object storage.
struct DataFetcher: Sendable {
  let store: DataStore
  let membership: AgentMembership
  let keeping: any FileKeeping
  let log: Logger
  let post: @Sendable (AgentEvent) -> Void
  let activity = FetchActivity()

  /// `nil`: the agent has no object storage.
  var saver: FileSaver? { keeping as? FileSaver }

  /// - Returns: the result for the core.
  @concurrent func fetch(_ item: DataItem, from address: String, for user: String) async -> AgentEvent {
    do {
      if address == DataLocation.storage {
        try await receiveFromStorage(item)
      } else {
        try await membership.dialer.withChannel(to: NodeAddress(parsing: address)) {
          try await receive(item, on: $0, for: user)
        }
      }
      return .fetched(item)
    } catch {
      let call = error as? RPCError
      let problem = call?.message ?? "\(error)"
      let isBusy = call?.code == .resourceExhausted
      log.log(
        level: isBusy || Task.isCancelled ? .debug : .warning,
        "data fetch failed",
        metadata: ["name": "\(item.name)", "from": "\(address)", "reason": "\(problem)"]
      )
      return .fetchFailed(item, from: address, problem, isBusy: isBusy)
    }
  }

  /// Keeps files of another node like its own.
  @concurrent func adoptOriginals(_ items: [DataItem], from address: NodeAddress) async throws {
    // A repeated request must not write to the same incomplete file.
    let pass = await activity.keeping.pass()
    defer { pass.release() }
    try await membership.dialer.withChannel(to: address) { channel in
      for item in items {
        if try store.keepAsOriginal(item) == nil { try await receive(item, on: channel, isKept: true) }
        post(.stored([try store.keepAsOriginal(item) ?? HeldData(item, isCopy: false)]))
      }
    }
    try await withTaskExecutorPreference(FileThreads.shared) { try store.sync(items.map(\.name)) }
  }

  @concurrent private func receive(
    _ item: DataItem,
    on channel: GRPCClient<NodeTransport>,
    for user: String = "",
    isKept: Bool = false
  ) async throws {
    var request = request(for: item, isKept: isKept)
    request.user = user
    try await Reeve_V1_NodeFiles.Client(wrapping: channel).readData(request, options: callOptions) {
      try await write($0, of: item, isKept: isKept)
    }
  }

  /// Requests the missing part of a file.
  func request(for item: DataItem, isKept: Bool = false) -> Reeve_V1_ReadDataRequest {
    var request = Reeve_V1_ReadDataRequest()
    request.name = item.name.description
    request.checksum = Data(item.checksum.bytes)
    request.offset = UInt64(store.partBytes(of: item, isKept: isKept))
    return request
  }

  /// Writes the answer to the store.
  @concurrent func write(
    _ answer: StreamingClientResponse<Reeve_V1_DataChunk>,
    of item: DataItem,
    isKept: Bool = false
  )
    async throws
  {
    try await FetchTimeouts.withoutSilence { onProgress in
      var file = try IncomingFile(item, in: store, isKept: isKept)
      var isExecutable = false
      var modified = WallTime.none
      for try await chunk in answer.messages {
        onProgress.value = BootClock.boot()
        try file.append([UInt8](chunk.data), at: Int64(clamping: chunk.offset))
        isExecutable = chunk.executable
        modified = WallTime(microseconds: chunk.savedMicros)
      }
      // `reeve get` knows a file that it has fetched before by its size and time.
      if isKept { file.setModified(modified) }
      try file.finish(isExecutable: isExecutable, isCopy: !isKept)
    }
  }
}

/// The transfers of a `DataFetcher` that are under way.
final class FetchActivity: Sendable {
  /// The files that are being searched in the object storage.
  let soughtNames = Mutex<Set<DataName>>([])
  let keeping = AsyncSemaphore(1)
}
